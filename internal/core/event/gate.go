package event

import (
	"net/netip"
	"time"
)

// Gate is a packet filter for a database's port and virtual IPs (SAFETY.md#revocation). It outlasts the daemon.
type Gate struct {
	Resource  string
	Port      uint16
	Addresses []netip.Addr
	Until     time.Duration // on Time.Boot: when it closes; 0: it is closed
}

// GateState says that a gate is in force, or why it is not. It follows each addition to Ready.Gates,
// and each later change.
type GateState struct {
	Resource  string
	Port      uint16
	Addresses []netip.Addr
	Err       error
}

func (GateState) isEvent() {}
