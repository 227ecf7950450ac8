package serving

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/syn"
)

// The log dates the loss of a node by its last heartbeat, but a service outlives a daemon that hangs. So a peer
// keeps probing the address of a silent holder, and states for how long its clients may still have been served.

// holder is the peer that has last accepted a probe of a virtual IP.
type holder struct {
	node, service string
	target        syn.Target
	// The first and the last probe that it has accepted while it was silent.
	first, last time.Time
	wasLost     bool
}

// noteHolder follows a regular probe that was accepted. A backup takes a VRRP address over without the log.
func (p *probing) noteHolder(e *cluster.Endpoint, node string, target syn.Target) {
	hasOneHolder := target.To.Addr() == e.Address && !e.Balanced && !e.Own.VRRP
	if known := p.holders[e.ID]; hasOneHolder && (known == nil || known.first.IsZero()) {
		p.holders[e.ID] = &holder{node: node, service: e.Own.ID, target: target}
	}
}

// followHolders probes the holders that are silent.
func (p *probing) followHolders() {
	_, local := p.sv.Daemon.State()
	var addresses []string
	var targets []syn.Target
	for address, h := range p.holders {
		isSilent := func(peer event.PeerView) bool { return peer.Node == h.node && (peer.Late || !peer.Heard) }
		if slices.ContainsFunc(local.Peers, isSilent) {
			addresses, targets = append(addresses, address), append(targets, h.target)
		} else if h.wasLost {
			p.endHolder(address, time.Now())
		} else {
			h.first = time.Time{} // Its silence was too short to begin an outage.
		}
	}
	if targets == nil {
		return
	}
	sent := time.Now()
	replies, err := p.scanner.Scan(targets, scanTime)
	state, _ := p.sv.Daemon.State()
	for i, address := range addresses {
		h := p.holders[address]
		if m := state.Member(h.node); m != nil && m.State == cluster.NodeLost {
			h.wasLost = true
		}
		hasSuccessor := slices.ContainsFunc(state.Grants, func(g cluster.Grant) bool { return g.Resource == address && !g.HeldBy(h.node) })
		if err != nil || replies[i] != syn.Accepted || hasSuccessor {
			p.endHolder(address, sent)
			continue
		}
		if h.last = sent; h.first.IsZero() {
			h.first = sent
		}
	}
}

// endHolder states what a holder has accepted during its silence.
func (p *probing) endHolder(address string, end time.Time) {
	h := p.holders[address]
	delete(p.holders, address)
	if h.first.IsZero() {
		return
	}
	p.sv.journal.note(cluster.Statement{
		ID: fmt.Sprint("outlived/", h.first.UnixMicro()), Node: p.sv.Node, Resource: h.service, Serves: true, InDoubt: true,
		From: h.first, To: h.last, Latest: end, Why: h.node + " was lost, but still accepted connections",
	})
}
