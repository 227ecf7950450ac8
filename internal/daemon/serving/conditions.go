package serving

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/gateway"
)

// This file has the evidence for the availability history that comes from no check.

const (
	// shortestCondition keeps the moments of an election, or of a question to the peers, from counting as a failure.
	shortestCondition = 2 * time.Second
	// inspectionPause is how long a fault of a database can precede the first of its agent's tests that meets it.
	inspectionPause = 3 * time.Second
	// replyPause is how often an idle replica replies, and how often its primary looks for that.
	replyPause = time.Second
	// shortestStarvation is for how long a primary has had no confirmation at least, when it reports that.
	shortestStarvation = time.Second
)

// condition is the newest time in which this node has had some fault.
type condition struct {
	check.Lapse
	noticed time.Time
}

// follow takes one sample. fault is nil if there is none, and otherwise the lapse that begins if it is new.
func (c *condition) follow(fault *check.Lapse, now time.Time) {
	switch {
	case fault != nil && !c.IsOpen():
		fault.Passed, fault.First = cluster.Later(fault.Passed, c.Recovered), cluster.Later(fault.First, c.Recovered)
		c.Lapse, c.noticed = *fault, now
	case fault != nil:
		c.Confirmed = c.Confirmed || now.Sub(c.noticed) >= shortestCondition
	case c.IsOpen():
		c.Last, c.Recovered, c.Interrupted = now, now, true
	}
}

// conditions are those of one entrance.
type conditions struct {
	halt, silentGateway, lostGateway, heldCommits, usedUpConnections condition
}

func (c *conditions) lapses() []check.Lapse {
	return []check.Lapse{
		c.halt.Lapse, c.silentGateway.Lapse, c.lostGateway.Lapse, c.heldCommits.Lapse, c.usedUpConnections.Lapse,
	}
}

// findings are what this node knows at one moment.
type findings struct {
	at    time.Time
	state *cluster.State
	local *event.Local
	flags []heartbeat.Address // of its heartbeats
	// lostGateways has the virtual IPs whose gateway another node reaches, so that the cluster moves them.
	lostGateways []string
}

// follow takes one sample of the entrance v of a service.
func (c *conditions) follow(f findings, n *cluster.NamedService, v *cluster.Service) {
	routed := []*cluster.Service{v} // Another address may have another gateway.
	if v == n.Main {
		routed = n.Resources()
	}
	c.halt.follow(f.halt(n), f.at)
	c.silentGateway.follow(f.silentGateway(routed), f.at)
	c.lostGateway.follow(f.lostGateway(routed), f.at)
	own := f.ownCopy(n)
	c.heldCommits.follow(f.heldCommits(own), f.at)
	c.usedUpConnections.follow(f.usedUpConnections(own), f.at)
}

// halt finds that this node, without quorum, tells its peers that the service fails.
func (f findings) halt(n *cluster.NamedService) *check.Lapse {
	if n.Main.Stateless || len(f.flags) == 0 || !slices.Contains(f.flags, heartbeat.Fails(n.Name)) {
		return nil
	}
	return &check.Lapse{Key: "halt", Reason: f.local.Node + " had no quorum", Passed: f.at, First: f.at}
}

// silentGateway finds a gateway that no node reaches. Nobody knows whether any client needs it.
func (f findings) silentGateway(routed []*cluster.Service) *check.Lapse {
	isSilent := func(id string) bool { return slices.Contains(f.flags, heartbeat.NoGatewayFor(id)) }
	if len(f.flags) == 0 || !hasPart(routed, isSilent) {
		return nil
	}
	l := f.gatewayLapse("silent gateway")
	l.InDoubt = true
	return l
}

func (f findings) lostGateway(routed []*cluster.Service) *check.Lapse {
	isLost := func(id string) bool { return slices.Contains(f.lostGateways, id) }
	if len(f.lostGateways) == 0 || !hasPart(routed, isLost) {
		return nil
	}
	l := f.gatewayLapse("lost gateway")
	l.Confirmed = true
	return l
}

func (f findings) gatewayLapse(key string) *check.Lapse {
	reason := f.local.Node + " did not reach its gateway"
	return &check.Lapse{Key: key, Reason: reason, Passed: f.at.Add(-gateway.DetectionTime), First: f.at}
}

func hasPart(resources []*cluster.Service, matches func(id string) bool) bool {
	return slices.ContainsFunc(resources, func(v *cluster.Service) bool { return slices.ContainsFunc(v.Parts, matches) })
}

// ownCopy returns the report of this node's copy of a database, or an empty one.
func (f findings) ownCopy(n *cluster.NamedService) event.Replica {
	for _, r := range f.local.Replicas {
		if r.Node == f.local.Node && slices.Contains(n.Main.Parts, r.Resource) {
			return r
		}
	}
	return event.Replica{}
}

// heldCommits finds that commits wait. A primary reports that only after some seconds, but knows when it began.
func (f findings) heldCommits(own event.Replica) *check.Lapse {
	since := own.Report.HeldUpSince
	passed := since.Add(-inspectionPause)
	isStarved := own.Report.Stalled && len(own.Report.Streams) > 0
	// If the clients cancel their commits, or do not get through, only the replicas show that commits wait.
	switch reply := own.Report.LastReply; {
	case !since.IsZero():
	case !reply.IsZero():
		since, passed = reply.Add(replyPause), reply.Add(-replyPause)
	case isStarved:
		since, passed = f.at.Add(-shortestStarvation), f.at.Add(-inspectionPause)
	default:
		return nil
	}
	_, why := replication.ReportedWrites(f.state.Replicated(own.Resource), f.state.ReplicationContext(own.Resource).Policy, own.Report)
	why = cmp.Or(why, "no replica was able to confirm commits")
	return &check.Lapse{Key: "commits", Reason: why, Passed: passed, First: since, Confirmed: true}
}

// usedUpConnections finds a server that refuses new clients. Those that have a session are still served.
func (f findings) usedUpConnections(own event.Replica) *check.Lapse {
	found := own.Report.Found(replication.NoConnections)
	if found == nil {
		return nil
	}
	return &check.Lapse{Key: "connections", Reason: found.Text, Passed: f.at.Add(-inspectionPause), First: f.at, InDoubt: true}
}
