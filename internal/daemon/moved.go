package daemon

import (
	"context"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/link"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
)

// The log gets a node's new addresses from its report, for which the others must reach it first. A
// node that has kept none of its old ones therefore announces them to each member.

// moveHolds is how long an announcement counts. It is repeated until the log has the addresses.
const moveHolds = 15 * time.Second

// memberQuestion is what one daemon asks another.
type memberQuestion struct {
	client.HostQuestion
	MovedTo []string `json:"moved_to,omitempty"` // the links of the node that asks
}

// moves are the announced addresses of members.
type moves struct {
	mu     sync.Mutex
	byNode map[string]move
	news   bool
}

type move struct {
	links []string
	at    time.Time
}

// note takes an announcement, unless the node is reachable where the log has it.
func (m *moves) note(node string, links []string, local *event.Local) {
	if _, err := link.ParseAddresses(links); err != nil || len(links) == 0 || len(links) > heartbeat.MaxLinks {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	news := !slices.Equal(m.byNode[node].links, links)
	if news && slices.ContainsFunc(local.Peers, func(p event.PeerView) bool { return p.Node == node && p.Reachable }) {
		return
	}
	if m.byNode == nil {
		m.byNode = map[string]move{}
	}
	m.byNode[node], m.news = move{links, time.Now()}, m.news || news
}

// review drops the announcements that have expired or that the log has, and reports whether any
// has come or gone since the last call.
func (m *moves) review(members []cluster.Member) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed, m.news = m.news, false
	for node, x := range m.byNode {
		logged := func(p cluster.Member) bool { return p.Name == node && slices.Equal(p.Links, x.links) }
		if time.Since(x.at) > moveHolds || slices.ContainsFunc(members, logged) {
			delete(m.byNode, node)
			changed = true
		}
	}
	return changed
}

// linksOf returns where a member is to be reached.
func (m *moves) linksOf(member *cluster.Member) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if x, moved := m.byNode[member.Name]; moved {
		return x.links
	}
	return member.Links
}

// announceMove tells the members of this node's links until the log has them.
func (l *coreRun) announceMove() {
	ctx, cancel := l.context()
	defer cancel()
	for own := l.d.settings; ; {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(plugin.ReportPause):
		}
		state, _ := l.d.State()
		if self := state.Member(own.Node); self == nil || slices.Equal(self.Links, own.Links) {
			continue
		}
		limited, done := context.WithTimeout(ctx, plugin.CommitTime)
		var telling sync.WaitGroup
		for _, m := range state.Members {
			if m.Name != own.Node {
				telling.Go(func() {
					_ = plugin.Ask(limited, l.d, &m, stream.ProtocolHost, memberQuestion{MovedTo: own.Links}, &client.HostView{}) // it is repeated
				})
			}
		}
		telling.Wait()
		done()
	}
}

// lostLinks returns the links, counted from 0, whose address this host no longer has. With quorum
// there are none: another link works, and the usual way to change one does too.
func (d *Daemon) lostLinks(local *event.Local) (lost []int) {
	for k, address := range d.local {
		if !local.Quorate && !isOwnAddress(address.Addr()) {
			lost = append(lost, k)
		}
	}
	return lost
}

// replacesLost reports whether links differ from this node's only in lost addresses. Such a change
// cannot cut off any node.
func (d *Daemon) replacesLost(links []string) bool {
	if len(links) != len(d.settings.Links) {
		return false
	}
	_, local := d.State()
	lost := d.lostLinks(local)
	for k, address := range links {
		if address != d.settings.Links[k] && !slices.Contains(lost, k) {
			return false
		}
	}
	return true
}
