// Package esp encrypts the TCP connections of one port between two hosts, by the kernel's IPsec in
// transport mode. The kernel keeps the rules and the keys, so they outlast the daemon but not the boot.
//
// Each direction has its own key, which the sender makes and the receiver accepts first. While a rule
// has no key, the kernel drops the packets.
package esp

import (
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Path stands for the connections that either host opens to the port on the other one.
type Path struct {
	Own  netip.Addr `json:"own"`
	Peer netip.Addr `json:"peer"`
	Port uint16     `json:"port"`
	// IsTrial gives the path keys of its own, so that a probe leaves those of the port's connections alone.
	IsTrial bool `json:"is_trial,omitempty"`
}

// Reversed returns the path as the peer sees it.
func (p Path) Reversed() Path {
	p.Own, p.Peer = p.Peer, p.Own
	return p
}

// requestID ties the rules of a port to its keys, and tells both from those of other IPsec software,
// which counts from 1 or 16384. The upper bytes spell "ha", or "ht" for a trial.
func (p Path) requestID() int {
	if p.IsTrial {
		return 0x6874<<16 | int(p.Port)
	}
	return 0x6861<<16 | int(p.Port)
}

// isUnsupported reports whether an error shows that the kernel has no IPsec, and so no rule or key.
func isUnsupported(err error) bool { return errors.Is(err, unix.EPROTONOSUPPORT) }

// Remove deletes the rules and the keys of a port.
func Remove(port uint16) error {
	p := Path{Port: port}
	if _, err := p.Enforce(Rules{}); err != nil {
		return err
	}
	states, err := p.states()
	if isUnsupported(err) {
		return nil
	}
	return errors.Join(err, deleteStates(states))
}
