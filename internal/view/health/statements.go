package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/status"
)

// A service is up only while the node that receives its clients says that it serves them. While that node
// can commit, its statement is what it has reported to the log. While it cannot, the statement travels in
// its heartbeats. Either counts only for as long as those arrive. No failover reads a statement.

// Statements returns what a node that cannot commit says of the services whose clients it receives. It reads
// no other node's statement, or two holders could keep each other's alive.
func Statements(v *status.View) (flags []heartbeat.Address) {
	r := Of(v, nil)
	for _, s := range r.facts.services() {
		lastKnown := v.State.Facts.Service(s.Front()).On
		if !slices.Contains(slices.Concat(s.receivers(), lastKnown), v.Node) {
			continue
		}
		switch x := r.derive(s); {
		case x.State == client.StateDown:
			flags = append(flags, heartbeat.Fails(s.Name))
		case x.State == client.StateUnknown:
			flags = append(flags, heartbeat.CannotTell(s.Name))
		case x.NeedsAction:
			flags = append(flags, heartbeat.FailsSome(s.Name))
		}
	}
	return append(flags, heartbeat.ServesTheRest) // It comes last, so that a full packet loses it first.
}

// receivers returns the nodes that hold an address of a service, or else those that run it.
func (s *service) receivers() []string {
	var nodes []string
	for _, address := range s.addresses {
		nodes = append(nodes, address.On...)
	}
	if nodes == nil {
		return s.main.On
	}
	return nodes
}

// objection is why a node's statement, or the lack of one, keeps a service from being up.
type objection struct {
	state client.ClientState
	diagnosis
}

// objection returns nil if the statements confirm that a service is served. Each address needs one from
// its holder. Without an address, one instance that serves is enough.
func (r *Report) objection(s *service) *objection {
	var worst *objection
	for _, node := range s.receivers() {
		o := r.objectionOf(s, node)
		if o == nil && len(s.addresses) == 0 {
			return nil
		}
		if o.weight() > worst.weight() {
			worst = o
		}
	}
	return worst
}

func (o *objection) weight() int {
	if o == nil {
		return 0
	}
	return 1 + slices.Index([]client.ClientState{client.StateAtRisk, client.StateUnknown, client.StateDown}, o.state)
}

func (r *Report) objectionOf(s *service, node string) *objection {
	f := r.facts
	askThere := diagnosis{remedy: "run 'ha status' on " + node, needsAction: true}
	states := func(flag heartbeat.Address) bool { return node != f.Node && f.Names(node, flag) }
	switch {
	case !s.Main.Stateless && f.hasBootedUnrecorded(node):
		return &objection{client.StateDown, diagnosis{reason: node + " has booted"}}
	case status.IsSilent(f.Peer(node)):
		return &objection{client.StateUnknown, diagnosis{reason: node + " has stopped sending heartbeats"}}
	case states(heartbeat.Fails(s.Name)):
		askThere.reason = node + " reports that it does not serve it"
		return &objection{client.StateDown, askThere}
	case r.hasLostGateway(s, node):
		return &objection{client.StateAtRisk, r.lackOfGateway(node)}
	case states(heartbeat.FailsSome(s.Name)):
		askThere.reason = node + " reports that it fails some of its clients"
		return &objection{client.StateAtRisk, askThere}
	case states(heartbeat.CannotTell(s.Name)) && !f.followsLogWith(node), f.lacksStatement(node):
		return &objection{client.StateUnknown, f.lackOfEvidence(node)}
	}
	return nil
}

// hasBootedUnrecorded reports whether a node runs in another boot than the one whose instances the log has.
func (f *facts) hasBootedUnrecorded(node string) bool {
	boot := f.Peer(node).Boot
	if node == f.Node {
		boot = f.Local.Incarnation.Boot
	}
	return boot != "" && boot != f.State.Member(node).Incarnation.Boot
}

// followsLogWith reports whether this node has quorum together with a peer. A doubt in that peer's heartbeats is
// then left from an election, and the log knows better.
func (f *facts) followsLogWith(node string) bool {
	peer := f.Peer(node)
	isOnline := f.State.Member(node).State == cluster.NodeOnline && peer.Reachable
	return f.Current() && isOnline && !peer.Disk.Stalled()
}

// lacksStatement reports whether a peer reports to a log that this node no longer gets. A node of an older
// version makes no statements, and the advertisements of one that is not heard stand in for them.
func (f *facts) lacksStatement(node string) bool {
	if node == f.Node || !status.Outdated(f.State, f.Local) {
		return false
	}
	makesStatements := f.Peer(node).Heard && f.State.Member(node).Format >= cluster.FormatStatements
	return makesStatements && !f.Names(node, heartbeat.ServesTheRest)
}

func (f *facts) lackOfEvidence(node string) diagnosis {
	if !f.Current() {
		return f.lackOfQuorum()
	}
	return diagnosis{reason: node + " cannot tell whether it serves it"}
}

func (r *Report) hasLostGateway(s *service, node string) bool {
	for _, v := range s.Resources() {
		if slices.ContainsFunc(v.Parts, func(id string) bool { return r.facts.Names(node, heartbeat.NoGatewayFor(id)) }) {
			return true
		}
	}
	return false
}

// lackOfGateway prefers the node's own problem, which has the gateway's address or names the lost route.
func (r *Report) lackOfGateway(node string) diagnosis {
	d := diagnosis{reason: node + " gets no answer from its gateway, and knows no node that does", remedy: "check that router", needsAction: true}
	for _, p := range r.problems {
		switch {
		case p.object != node:
		case p.code == gatewayDown:
			d.reason = p.text
		case p.code == noDefaultRoute:
			return p.diagnosis()
		}
	}
	return d
}

// apply overrides the state of a service that seems to be served. A known harm to its clients says more than
// a report of one.
func (o *objection) apply(x *client.NamedService) {
	if o == nil || o.state == client.StateAtRisk && x.NeedsAction {
		return
	}
	if o.state != client.StateAtRisk {
		x.On, x.Partial, x.SitesDown = nil, false, nil
	}
	x.State = o.state
	o.fill(x)
}
