package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
)

// PacemakerState returns Pacemaker's term for the state of a member.
func PacemakerState(st cluster.NodeState) string {
	switch st {
	case cluster.NodeOnline, cluster.NodeLeaving:
		return "online"
	case cluster.NodeJoining:
		return "pending"
	case cluster.NodeLost:
		return "unclean"
	default:
		return "offline"
	}
}

// Member returns the node called name, or nil.
func (v *View) Member(name string) *client.Node {
	if i := slices.IndexFunc(v.Nodes, func(n client.Node) bool { return n.Name == name }); i >= 0 {
		return &v.Nodes[i]
	}
	return nil
}

// Peer returns how the answering node sees a member. One that it does not watch counts as healthy.
func (v *View) Peer(node string) event.PeerView {
	if node == v.Node {
		return event.PeerView{Reachable: true, Disk: v.Local.Disk}
	}
	if p := peer(v.Local, node); p != nil {
		return *p
	}
	return event.PeerView{Reachable: true}
}

// StandbyByFailure reports whether a node is in standby only because an operation with
// on_fail = "standby" has failed there.
func (v *View) StandbyByFailure(node string) bool { return v.survey.standbyByFailure[node] }

// NeedsFencing reports whether a failed operation calls for the fencing of a node. The scheduler
// manages nothing there meanwhile.
func (v *View) NeedsFencing(node string) bool { return v.survey.unclean[node] }

// Usable reports whether the cluster can start services on a node, if need be after a daemon restart.
func Usable(n *client.Node) bool {
	return (n.State == "online" || RestartsAsUsual(n)) && !n.Standby && !n.Maintenance && !n.Witness
}

// Voters returns the voters, and those of them that the answering node does not reach.
func (v *View) Voters() (all, silent []string) {
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.Voter {
			if all = append(all, n.Name); !n.Reachable {
				silent = append(silent, n.Name)
			}
		}
	}
	return all, silent
}

// HearsMajority reports whether the answering node reaches enough voters for a quorum.
func (v *View) HearsMajority() bool {
	all, silent := v.Voters()
	return cluster.IsMajority(len(all)-len(silent), len(all))
}

// StalledDisks returns the members whose state disk is stalled or has failed.
func (v *View) StalledDisks() (nodes []string) {
	for i := range v.State.Members {
		// A stalled disk can be what keeps a node that is up from rejoining.
		m := &v.State.Members[i]
		if p := v.Peer(m.Name); p.Disk.Stalled() && (!m.Off() || p.Heard || p.Reachable) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// peer returns nil if the answering node has never heard the other.
func peer(l *event.Local, node string) *event.PeerView {
	if i := slices.IndexFunc(l.Peers, func(p event.PeerView) bool { return p.Node == node }); i >= 0 {
		return &l.Peers[i]
	}
	return nil
}

func (v *View) node(m *cluster.Member) client.Node {
	s, l := v.State, v.Local
	n := client.Node{
		Name: m.Name, State: PacemakerState(m.State), Since: m.Since, Reason: m.Reason, Leader: m.Name == l.Leader,
		Voter: m.Voter, NoVote: !s.Config.MayVote(m.Name), Witness: s.IsWitness(m), Version: m.Version, Addresses: m.Links, Detached: m.Detached, Leaving: m.State == cluster.NodeLeaving,
		Suspect: s.Suspect(m) && s.Agreed().Fencing && len(fencing.Configured(s, m.Name)) > 0,
		Standby: v.survey.standby[m.Name], Maintenance: v.survey.maintenance[m.Name],
		Reachable: m.Name == l.Node, Unwatched: l.Unwatched(s, m), Starting: v.starting(m), Bypassed: s.Bypassed(m), Revoked: v.revoked(m),
	}
	if v.neverInContact() && m.Name != l.Node { // the log may be of any age
		n.Since = time.Time{}
	}
	for _, h := range m.History {
		if service := s.Agreed().ServiceOf(h.ID); service != nil && service.VRRP && !slices.Contains(v.Holders(service.ID), m.Name) {
			continue
		}
		if v.whereIs(&h, m.Name) == m.Name {
			n.Running = append(n.Running, h.ID)
		}
	}
	p := peer(l, m.Name)
	if n.Unwatched {
		n.Reachable, p = l.Quorate && !m.Off() && m.State != cluster.NodeLost && !v.expected(m.Name), nil
	} else if p != nil {
		n.Reachable, n.Links = p.Reachable, v.links(m, p)
	}
	switch unreached := outOfReach(s, m, l); {
	case m.State == cluster.NodeLost:
	case m.Name == l.Node && n.State != "online" && v.outdated() && l.Own != nil && (s.Agreed().OnlyStateless() || slices.ContainsFunc(n.Running, s.Agreed().Stateless)):
		n.State, n.Since, n.Reason = "online", time.Time{}, "it runs the stateless services without quorum"
	case unreached && m.Off():
		n.Stale = v.outdated()
	case unreached:
		v.markUnclean(&n, p)
	case v.expected(m.Name):
		n.State, n.Since, n.Reason = "pending", time.Time{}, l.Node+" cannot reach it, but it is not declared lost yet"
	case m.Off() && n.Reachable && !l.Quorate:
		n.State, n.Since, n.Reason = "pending", time.Time{}, "it is up, and cannot join without quorum"
	case !m.Off() && p != nil && p.Restarting:
		n.State, n.Restarting, n.Reason = "pending", true, "its daemon is restarting"
		if m.State != cluster.NodeJoining {
			n.Since = v.Time.Add(-silence(n.Links))
		}
	case n.State == "online" && p != nil && IsSilent(*p):
		n.State, n.Silent, n.Reason = "pending", true, "it has stopped sending heartbeats"
		n.Since = v.Time.Add(-silence(n.Links))
	}
	return n
}

// IsPunctual reports whether a peer's latest heartbeats have arrived.
func IsPunctual(p event.PeerView) bool { return p.Heard && !p.Late }

// IsSilent reports whether a peer that still counts as reachable has sent no heartbeat for a while. One that has
// announced a restart keeps serving meanwhile.
func IsSilent(p event.PeerView) bool {
	isRecent := func(link event.LinkView) bool { return link.Age < StatementLife }
	return p.Late && !p.Restarting && !slices.ContainsFunc(p.Links, isRecent)
}

// expected reports whether only the log, which may be from before a power loss, says that a node is up.
// The local view may be older than the state.
func (v *View) expected(node string) bool {
	return slices.Contains(v.Local.Expected, node) && !v.State.Member(node).Off()
}

// markUnclean describes a member that a node without quorum does not reach. p may be nil.
func (v *View) markUnclean(n *client.Node, p *event.PeerView) {
	n.State, n.Reason = "unclean", fmt.Sprintf("%s has no quorum and cannot reach it", v.Node)
	if !v.neverInContact() {
		n.Since = v.AsOf
	}
	if n.Unwatched {
		n.Reason = fmt.Sprintf("%s has no quorum, and only voters monitor it", v.Node)
	}
	if p != nil && p.Reason != "" {
		n.Reason += ": " + p.Reason
	}
	if p != nil && !p.Heard && len(n.Links) > 0 {
		n.Since = v.Time.Add(-silence(n.Links))
	}
}

// silence returns the time since the last heartbeat on any link.
func silence(links []client.Link) time.Duration {
	if len(links) == 0 {
		return 0
	}
	return slices.MinFunc(links, func(a, b client.Link) int { return cmp.Compare(a.Age, b.Age) }).Age
}

// starting returns the instances that a member was granted and is not known to run.
func (v *View) starting(m *cluster.Member) (instances []string) {
	if m.Name == v.Node && (v.Local.Own != nil || v.Local.Incarnation.Boot != "" && v.Local.Incarnation.Boot != m.Incarnation.Boot) {
		return nil // it starts nothing without quorum, or by the grants of its previous boot
	}
	// A restarted daemon takes over the grants of its predecessor only when it has reported.
	sameBoot := func(h cluster.Incarnation) bool { return h.Node == m.Name && h.Boot == m.Incarnation.Boot }
	for i := range v.State.Grants {
		g := &v.State.Grants[i]
		if slices.ContainsFunc(g.Holders, sameBoot) && !v.State.Bypasses(m, g.Resource) && (!m.MayRun(g.Instance) || awaitsProbe(m, g.Instance) || m.MayReceive(g.Instance)) {
			instances = append(instances, g.Instance)
		}
	}
	return instances
}

// awaitsProbe reports whether the history of an instance was erased while it may have been active.
// The instances of an anonymous clone share one history.
func awaitsProbe(m *cluster.Member, instance string) bool {
	return slices.Contains(m.Unsure, instance) || slices.Contains(m.Unsure, cluster.ConfiguredID(instance))
}

func (v *View) links(m *cluster.Member, p *event.PeerView) (links []client.Link) {
	for _, k := range p.Links {
		// A node that misses our TCP stream stops confirming our heartbeats, though they arrive.
		blocked := p.Blocked && k.Age < v.State.Config.Detection.Resolve().DeadTime
		links = append(links, client.Link{Link: k.Link, Up: k.Up || blocked, Blocked: blocked, Age: k.Age, Loss: k.Loss})
	}
	self := v.State.Member(v.Node)
	if self == nil || len(links) == 0 {
		return links
	}
	// The failure detector lists only the links on which it has ever heard the peer.
	for k := range min(len(self.Links), len(m.Links)) {
		if k >= len(links) || links[k].Link != k {
			links = slices.Insert(links, k, client.Link{Link: k, Loss: 1})
		}
	}
	return links
}

// RestartsAsUsual reports whether a node's daemon is restarting, and has not yet taken longer than usual.
func RestartsAsUsual(n *client.Node) bool {
	return n.Restarting && silence(n.Links) <= event.UsualRestart
}

// firstAnswer is how long a new daemon takes the silence of others for a result of its own start.
// They answer its first heartbeat at once, whatever their interval.
const firstAnswer = time.Second

// JustRestarted reports whether the answering daemon has replaced another one of the same boot a
// moment ago, and is still on its way back into the cluster.
func (v *View) JustRestarted() bool {
	l, m := v.Local, v.State.Member(v.Node)
	if m == nil || m.State != cluster.NodeOnline && m.State != cluster.NodeJoining ||
		l.Age > event.UsualRestart || l.Incarnation.Boot != m.Incarnation.Boot || !l.Restarted {
		return false
	}
	// The log entry of the new daemon, its first lease and the leader's heartbeat arrive in any order.
	return l.Contact < 0 && l.Incarnation.Counter > m.Incarnation.Counter && l.Age <= firstAnswer || v.HearsMajority()
}

// Rejoining reports whether a daemon that has just restarted still lacks quorum, or is not yet online
// in the log. Until then its status describes its own start, and not the cluster.
func (v *View) Rejoining() bool {
	m := v.State.Member(v.Node)
	return v.JustRestarted() && !(v.Local.Quorate && m.State == cluster.NodeOnline && m.Incarnation == v.Local.Incarnation)
}

// uncertain returns the nodes of which the answering node cannot know what they run.
func (v *View) uncertain() map[string]bool {
	nodes := map[string]bool{}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		overdue := n.Restarting && !RestartsAsUsual(n)
		unreported := v.State.Members[i].State == cluster.NodeJoining && len(n.Starting) > 0 // its previous daemon may have started those
		if n.State == "unclean" || v.expected(n.Name) || n.Detached || overdue || unreported || v.State.Members[i].Cut || v.outdated() && n.Name != v.Node {
			nodes[n.Name] = true
		}
	}
	return nodes
}

// mayRunElsewhere reports whether other nodes may have started resources without the answering node's knowledge.
func (v *View) mayRunElsewhere() bool {
	return v.outdated() && slices.ContainsFunc(v.Nodes, func(n client.Node) bool { return n.Name != v.Node && !n.Witness })
}
