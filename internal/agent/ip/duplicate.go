package ip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
)

// The check asks twice, and waits this long in all. A neighbour on a LAN answers
// within a millisecond; the specifications' seconds are for sleeping hosts. The last
// millisecond is for answers that wait already: a busy host may not have come to read them.
const (
	duplicateWait   = 20 * time.Millisecond
	duplicateSecond = 8 * time.Millisecond
	duplicateLast   = time.Millisecond
)

// applyLag bounds the wait for this node to apply the grant of a start that it has carried out.
const applyLag = 5 * time.Second

// checkFirst returns why the address must not be taken over: somebody else answers for
// it. It returns false if the limit has no room for the question: then a take-over does
// not wait, and checkLater asks.
func (a *Agent) checkFirst(ctx context.Context, resource string, p *place, c config) (problem string, asked bool) {
	if _, is := a.revoked(resource); is {
		return "", true
	}
	if c.addr.Is4() && a.limit.take(time.Now(), forQuestions(c.rate)) > 0 {
		return "", false
	}
	owner, err := a.duplicate(ctx, p, c)
	if err != nil {
		a.o.Log.Warn("an address is taken over without a check for duplicates", "address", c.addr, "error", err)
	}
	return inUse(owner, p, c), true
}

// checkLater asks when there is room, and makes an address that somebody else answers
// for a failed one.
func (a *Agent) checkLater(op event.Operation) {
	resource := op.Name
	if granted := a.o.Host.Granted; granted != nil { // a revocation precedes the grant in the log
		settle(context.Background(), applyLag, func() bool { return granted(op) })
	}
	if _, is := a.revoked(resource); is {
		return
	}
	a.mu.Lock()
	h := a.held[resource]
	a.mu.Unlock()
	for h != nil {
		a.mu.Lock()
		p, c, still := h.place, h.config, a.held[resource] == h
		a.mu.Unlock()
		if !still {
			return
		}
		if wait := a.limit.take(time.Now(), forRepeats(c.rate)); wait > 0 {
			time.Sleep(wait)
			continue
		}
		owner, err := a.duplicate(context.Background(), &p, c)
		if err != nil {
			a.o.Log.Warn("an address was taken over without a check for duplicates", "address", c.addr, "error", err)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		if owner != nil && a.held[resource] == h { // else it may be the next owner who has answered
			h.contested = inUse(owner, &p, c)
			a.o.Notices(event.ResourceNotice{Name: resource, Reason: h.contested})
		}
		return
	}
}

func inUse(owner net.HardwareAddr, p *place, c config) string {
	if owner == nil {
		return ""
	}
	return fmt.Sprintf("address %v is in use by %v on %s", c.addr, owner, p.name)
}

// duplicate returns who else answers for the address, or nil. An error means that
// nobody could be asked.
func (a *Agent) duplicate(ctx context.Context, p *place, c config) (net.HardwareAddr, error) {
	addr := c.addr
	protocol, question, answer := unix.ETH_P_ARP, probeARP(p.mac, addr), arpOwner
	to := broadcast
	if addr.Is6() {
		protocol, question, answer = unix.ETH_P_IPV6, solicitation(p.mac, addr), advertiser
		to = net.HardwareAddr(question[:6])
	}
	conn, err := packet.Listen(p.inter(), packet.Raw, protocol, nil)
	if err != nil {
		return nil, fmt.Errorf("check whether %v is in use: %w", addr, err)
	}
	defer closeLater(conn)

	end := time.Now().Add(duplicateWait)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	buffer := make([]byte, 1514)
	for i, until := range []time.Time{end.Add(duplicateSecond - duplicateWait), end.Add(-duplicateLast), end} {
		if i == 0 || i == 1 && (addr.Is6() || a.limit.take(time.Now(), forRepeats(c.rate)) == 0) {
			if _, err := conn.WriteTo(question, &packet.Addr{HardwareAddr: to}); err != nil {
				return nil, fmt.Errorf("check whether %v is in use: %w", addr, err)
			}
		}
		if soon := time.Now().Add(duplicateLast); until.Before(soon) {
			until = soon
		}
		if err := conn.SetReadDeadline(until); err != nil {
			return nil, fmt.Errorf("check whether %v is in use: %w", addr, err)
		}
		for {
			n, _, err := conn.ReadFrom(buffer)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				break
			}
			if err != nil {
				return nil, fmt.Errorf("check whether %v is in use: %w", addr, err)
			}
			if owner := answer(buffer[:n], p.mac, addr); owner != nil && !isLocal(owner) {
				return owner, nil
			}
		}
	}
	return nil, nil
}

// isLocal reports whether an interface of this host has that hardware address. Linux answers for
// an address on every interface that the question reaches.
func isLocal(mac net.HardwareAddr) bool {
	interfaces, _ := net.Interfaces() // without the list, the answer counts as another host's
	return slices.ContainsFunc(interfaces, func(i net.Interface) bool {
		return i.Flags&net.FlagUp != 0 && bytes.Equal(i.HardwareAddr, mac)
	})
}

// closeLater closes a packet socket in the background: the kernel waits for all
// processors then, ten milliseconds and more.
func closeLater(conn *packet.Conn) { go conn.Close() }
