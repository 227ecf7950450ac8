package serving

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/syn"
	"linuxha/internal/policy/portprobe"
	"linuxha/internal/view/status"
)

// The log dates the loss of a node by its last heartbeat, but a service outlives a daemon that hangs. So the peers
// probe the virtual IPs of a silent node, and state for how long its clients may still have been served.

// holder is a silent peer with one of its virtual IPs.
type holder struct {
	node, address, service       string
	target                       syn.Target
	hasPort                      bool      // Otherwise a reset is a sign of life too.
	first, last                  time.Time // the probes that it has answered
	wasLost, wasReplaced, isOver bool
}

func (h *holder) answers(reply syn.Reply) bool {
	return reply == syn.Accepted || reply == syn.Reset && !h.hasPort
}

// followHolders sends nothing while all peers are heard.
func (p *probing) followHolders() {
	state, local := p.sv.Daemon.State()
	isSilent := map[string]bool{}
	for _, peer := range local.Peers {
		isSilent[peer.Node] = !status.IsPunctual(peer)
	}
	for address, h := range p.holders {
		hasMoved := h.isOver && state.GrantFor(address, h.node) == nil
		if isSilent[h.node] && !hasMoved {
			continue
		}
		if h.wasLost { // A shorter silence has begun no outage.
			p.endHolder(h, time.Now())
		}
		delete(p.holders, address)
	}
	for _, peer := range local.Peers {
		if isSilent[peer.Node] {
			p.addHolders(state, peer.Node)
		}
	}
	p.probeHolders()
}

// addHolders leaves out the addresses that change hands without the log, or that several nodes have.
func (p *probing) addHolders(state *cluster.State, node string) {
	if m := state.Member(node); m == nil || m.Off() {
		return
	}
	for _, ip := range state.Config.VirtualIPs() {
		isNew := p.holders[ip.ID] == nil && len(p.holders) < portprobe.MaxAddresses
		if isNew && !ip.VRRP && ip.Balance == "" && state.GrantFor(ip.ID, node) != nil {
			p.holders[ip.ID] = p.newHolder(state, node, ip)
		}
	}
}

func (p *probing) newHolder(state *cluster.State, node string, ip cluster.VirtualIP) *holder {
	prefix, invalid := cluster.ParseAddress(ip.Address)
	withoutPort := &cluster.Endpoint{Link: ip.Link, Address: prefix.Addr(), Ports: []uint16{cluster.DefaultLinkPort}}
	e := cmp.Or(portprobe.EndpointOf(state, ip.ID), withoutPort)
	source, err := p.sv.SourceFor(e)
	return &holder{
		node: node, address: ip.ID, service: state.Agreed().ServiceOf(ip.ID).ID, hasPort: e != withoutPort,
		target: syn.Target{From: source, To: netip.AddrPortFrom(e.Address, e.Ports[0]), Via: e.Address},
		isOver: invalid != nil || err != nil || !source.Address.IsValid(),
	}
}

func (p *probing) probeHolders() {
	var probed []*holder
	var targets []syn.Target
	for _, h := range p.holders {
		if !h.isOver {
			probed, targets = append(probed, h), append(targets, h.target)
		}
	}
	if targets == nil {
		return
	}
	sent := time.Now()
	replies, err := p.scanner.Scan(targets, scanTime)
	state, _ := p.sv.Daemon.State()
	for i, h := range probed {
		hasSuccessor := slices.ContainsFunc(state.Grants, func(g cluster.Grant) bool { return g.Resource == h.address && !g.HeldBy(h.node) })
		// A holder that has answered so far gets one more probe, because a revocation takes a moment.
		mayBeSuccessor := h.wasReplaced || hasSuccessor && h.first.IsZero()
		if err != nil || !h.answers(replies[i]) || mayBeSuccessor {
			p.endHolder(h, sent)
			continue
		}
		h.first, h.last, h.wasReplaced = cmp.Or(h.first, sent), sent, hasSuccessor
		if m := state.Member(h.node); m != nil && m.State == cluster.NodeLost {
			h.wasLost = true
		}
	}
}

// endHolder states for how long a holder has answered during its silence.
func (p *probing) endHolder(h *holder, end time.Time) {
	if !h.isOver && !h.first.IsZero() {
		p.sv.journal.note(cluster.Statement{
			ID: fmt.Sprint("outlived/", h.first.UnixMicro()), Node: p.sv.Node, Resource: h.service, Serves: true, InDoubt: true,
			From: h.first, To: h.last, Latest: end, Why: h.node + " was silent, but its address still answered",
		})
	}
	h.isOver = true
}
