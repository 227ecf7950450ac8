package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// eachNode collects the problems of the members, and makes the member their object.
func (f *facts) eachNode(find func(*cluster.Member, *client.Node) []problem) (out []problem) {
	for i := range f.State.Members {
		for _, p := range find(&f.State.Members[i], &f.Nodes[i]) {
			p.object = f.Nodes[i].Name
			out = append(out, p)
		}
	}
	return out
}

func findNodesOff(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		why := f.unplannedOff(m)
		p := problem{
			text: fmt.Sprintf("%s is off and has not come back: %s", m.Name, why),
			hint: "if it is running, check the links to it; otherwise power it on and start ha; if it is gone permanently: ha node remove " + m.Name,
		}
		if f.mayBeUp(m) {
			p.text = fmt.Sprintf("%s is offline and has not rejoined: %s", m.Name, why)
			if m.Reason != cluster.StoppedWithAll {
				p.hint = "it may be running but partitioned: check the links to it ('ha link list'), then its power; if it is gone permanently: ha node remove " + m.Name
			}
		}
		if f.rebooting(m) {
			p.text, p.hint = fmt.Sprintf("%s should be rebooting: %s", m.Name, why), "it rejoins automatically; check it if it is not back within a few minutes"
		}
		if m.State == cluster.NodeFenced && f.Peer(m.Name).Heard {
			p.text = fmt.Sprintf("%s is up and has not rejoined yet: %s", m.Name, why)
			p.hint = "check that the cause of the fencing is gone, and see its log; it also waits until every call of its fence device has ended, and a late call may reset it again"
		}
		if why == "" || !f.active() || f.leftBehind(m.Name) {
			return nil
		}
		if f.servesWithSpare() {
			p.severity = warning
		}
		return []problem{p}
	})
}

// servesWithSpare reports whether every service that should run is served, and fits on a second node.
func (f *facts) servesWithSpare() bool {
	lacksSpare := func(s *service) bool {
		return !f.isStopped(s) && (f.firstUnserved(s) != nil || f.spares.lackOfSpare(s) != nil)
	}
	return len(f.places().usable) > 1 && !slices.ContainsFunc(f.services(), lacksSpare)
}

// mayBeUp reports whether an absent member may run behind a broken link, since no device has cut its power.
func (f *facts) mayBeUp(m *cluster.Member) bool {
	return m.State == cluster.NodeLost || m.State == cluster.NodeOffline || m.Cut || f.State.Facts.Node(m.Name).WatchdogWaited
}

// usualBoot is how long a server may take to come back after a fencing.
const usualBoot = 5 * time.Minute

// rebooting reports whether a fence device has power-cycled a node a short time ago.
func (f *facts) rebooting(m *cluster.Member) bool {
	return m.State == cluster.NodeFenced && !m.Cut && f.Time.Sub(m.Since) < usualBoot && slices.ContainsFunc(f.State.Fencings, func(x cluster.Fencing) bool {
		return x.Target == m.Incarnation && x.Action == cluster.FenceReboot && x.Result == cluster.FencingOK
	})
}

// unplannedOff returns why a node is off, "" if it is not or if an administrator wanted that.
// A fencing with a reboot is meant to bring the node back.
func (f *facts) unplannedOff(m *cluster.Member) string {
	if !m.Off() || m.Detached || m.Incarnation.Counter == 0 || m.State == cluster.NodeOffline && m.Reason == cluster.HasLeft { // 0: it has just joined
		return ""
	}
	why := m.Reason
	if why == cluster.StoppedWithAll {
		why = "it was stopped with the others, which have started again"
	}
	for i := range f.State.Fencings {
		x := &f.State.Fencings[i]
		switch {
		case m.State != cluster.NodeFenced || x.Target.Node != m.Name || x.Target.Boot != m.Incarnation.Boot || x.Action == cluster.FenceOn:
		case x.Action == cluster.FenceOff && x.Requested != "" && x.Result != cluster.FencingConfirmed: // a confirmation reports a loss
			return ""
		case x.Result == cluster.FencingOK && !m.Cut:
			why = "it was fenced: " + x.Reason
		}
	}
	return why
}

// leftBehind reports whether quorum was forced without a node that has a newer log. That node is
// up, and never rejoins by itself.
func (f *facts) leftBehind(node string) bool {
	return f.Quorate && f.Local.Forked == "" && f.Peer(node).Ahead
}

func findLeftBehind(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		return when(f.leftBehind(m.Name), problem{
			text: m.Name + " is up and cannot join: quorum was forced without it, and it has committed changes that this cluster lacks",
			hint: fmt.Sprintf("on %s: save what you need of 'ha config show', systemctl stop ha, empty %s and /etc/ha, then ha join with a new token (ha token here)", m.Name, stateDirectory),
		})
	})
}

func findCannotLeave(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		if m.State != cluster.NodeLeaving || f.State.MayDetach(m) {
			return nil
		}
		alone := f.State.LeftAlone(m.Name, f.Time)
		if alone.Why() == "" {
			return nil
		}
		return []problem{{text: alone.Why(), hint: alone.Remedy()}}
	})
}

// places are the nodes that could run services.
type places struct {
	usable    []string
	missing   []string // "b is in standby"
	remedies  []string
	fix       *client.Mend
	unplanned bool // a node is missing because of a failure
	forReboot int  // how many are missing for a rolling reboot
	joining   bool // a missing node is about to be usable
}

func (f *facts) places() (p places) {
	var inMaintenance []string
	for i := range f.State.Members {
		switch m, n := &f.State.Members[i], &f.Nodes[i]; {
		case status.Usable(n):
			p.usable = append(p.usable, n.Name)
		case n.Witness:
		case f.outForReboot(n.Name):
			p.forReboot++
			p.missing = append(p.missing, n.Name+" is being rebooted")
			p.remedies = append(p.remedies, "wait for the rolling reboot")
		case n.State != "online" && !status.RestartsAsUsual(n):
			p.missing = append(p.missing, n.Name+" is "+status.NodePhrase(&f.Status, n))
			p.remedies = append(p.remedies, f.toBringBack(n))
			p.joining = p.joining || m.State == cluster.NodeJoining && n.Reachable && !n.Standby && f.Time.Sub(m.Since).Abs() <= event.UsualRestart
			failed := m.State == cluster.NodeLost || f.unplannedOff(m) != ""
			p.unplanned = p.unplanned || failed && !f.State.Standby(n.Name) // else it was no spare anyway
		case n.Standby:
			standby := f.standby(n.Name)
			p.missing, p.remedies = append(p.missing, standby.text), append(p.remedies, standby.fix.Command)
			p.fix, p.unplanned = cmp.Or(p.fix, standby.fix), p.unplanned || f.StandbyByFailure(n.Name)
		default:
			inMaintenance = append(inMaintenance, n.Name)
		}
	}
	if p.usable == nil { // services keep running on nodes in maintenance, so that is no outage
		p.usable = inMaintenance
		return p
	}
	for _, node := range inMaintenance {
		fix := readiness.MendHold(cluster.Hold{Kind: cluster.HoldMaintenance, Node: node})
		p.missing, p.remedies, p.fix = append(p.missing, node+" is in maintenance"), append(p.remedies, fix.Command), cmp.Or(p.fix, fix)
	}
	return p
}

// toBringBack says what makes a node that is not online join.
func (f *facts) toBringBack(n *client.Node) string {
	m := f.State.Member(n.Name)
	wasShutDown := m.Reason == cluster.HasLeft || m.Reason == cluster.StoppedWithAll
	switch {
	case n.Silent:
		return "wait until " + n.Name + " is heard again, or is declared lost"
	case n.Reachable:
		return "wait until " + n.Name + " has joined"
	case n.State == "unclean" || f.mayBeUp(m) && !wasShutDown:
		return "reconnect or start " + n.Name
	}
	return "start " + n.Name
}

func (p places) problem(text string) problem {
	return problem{text: text + ": " + strings.Join(p.missing, ", "), hint: "to change that: " + strings.Join(p.remedies, ", or "), fix: p.fix}
}

func findNoPlace(f *facts) []problem {
	p := f.places()
	none := p.problem("no node may run services")
	if p.joining { // a reload of all daemons must not page anybody; a service that is down has its own problem
		none.severity = warning
	}
	return when(f.active() && len(p.missing) > 0 && len(p.usable) == 0, none)
}

func findLastNode(f *facts) []problem {
	p := f.places()
	if !f.active() || len(p.missing) == p.forReboot || len(p.usable) != 1 {
		return nil
	}
	last := p.problem(fmt.Sprintf("only %s may run services, so there is no failover if it is lost", p.usable[0]))
	if !p.unplanned { // routine maintenance of two nodes must not page anybody
		last.severity = warning
	}
	return []problem{last}
}

func findStalledDisks(f *facts) (out []problem) {
	nodes := f.StalledDisks()
	if len(f.State.Members) == 0 && f.Local.Disk.Stalled() {
		nodes = []string{f.Node}
	}
	for _, node := range nodes {
		p := problem{object: node, hint: "check the disk that holds " + stateDirectory + " there; "}
		if f.Peer(node).Disk.Failed {
			p.severity, p.text = critical, fmt.Sprintf("the state disk of %s has failed: a write returned an error", node)
			p.hint += "if it is full, free space, and the write is repeated; after another error the daemon restarts, and the node is lost if that fails"
		} else {
			p.text = fmt.Sprintf("the state disk of %s is stalled: a write has been waiting for more than %v", node, event.DiskStall)
			p.hint += f.ifStallLasts(node)
		}
		if node == f.Node && f.Behind {
			p.hint += "; this node does not see the cluster's latest decisions, so run 'ha status' on another one"
		}
		out = append(out, p)
	}
	return out
}

// ifStallLasts describes what the cluster does about a state disk that stays stalled (SAFETY.md#stalled-disks).
func (f *facts) ifStallLasts(node string) string {
	all, _ := f.Voters()
	voters := len(all)
	writing := slices.DeleteFunc(all, func(name string) bool { peer := f.Peer(name); return !peer.Reachable || peer.Disk.Stalled() })
	switch {
	case cluster.IsMajority(len(writing), voters) && f.Member(node).Witness:
		return "it runs no services, but its vote is missing while the stall lasts"
	case cluster.IsMajority(len(writing), voters):
		return "if the stall lasts, the services of " + node + " move to other nodes that can run them"
	case voters == 2 && len(writing) == 1 && f.Member(node).Voter && fencing.TakesOverFromStalled(f.State, writing[0], node):
		return fmt.Sprintf("if the stall lasts, %s fences %s and takes over its services", writing[0], node)
	}
	return "while the stall lasts, the cluster cannot commit decisions, so no failure is recovered"
}

func findAvoidedNodes(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		why := m.Attribute(cluster.AvoidAttribute)
		if m.State != cluster.NodeOnline || why == "" {
			return nil
		}
		return []problem{{
			text: fmt.Sprintf("%s gets no services while another node can run them: %s", m.Name, why),
			hint: f.endOfAvoidance(m.Name) + "; 'ha resource move' overrides it; clones and VRRP addresses stay",
		}}
	})
}

// endOfAvoidance words the causes that hold now. There is none if this node does not watch the
// other's disk, or if the leader has yet to notice the end.
func (f *facts) endOfAvoidance(node string) string {
	var ends []string
	if f.Peer(node).Disk.Stalled() {
		ends = append(ends, "when its state disk works again")
	}
	if slices.Contains(f.State.Quarantined(f.Time), node) {
		ends = append(ends, "when the first of its last three fencings is an hour old (see 'ha fence history')")
	}
	return "this ends automatically " + cmp.Or(strings.Join(ends, ", and "), "when the cause has passed")
}

func findDetached(f *facts) []problem {
	return f.eachNode(func(_ *cluster.Member, n *client.Node) []problem {
		if !n.Detached || n.Name == f.Node {
			return nil
		}
		p := problem{
			text: fmt.Sprintf("ha was stopped on %s and has left %s running there: there is no monitoring and no failover", n.Name, strings.Join(n.Running, ", ")),
			hint: fmt.Sprintf("start it there: systemctl start ha; to continue without that host: ha fence %[1]s, or if it is off: ha fence confirm %[1]s", n.Name),
		}
		if len(f.State.LeftAlone(n.Name, f.Time).Instances) == 0 { // the cluster is expected to manage them again
			p.severity = critical
		}
		return []problem{p}
	})
}

func findOffline(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, n *client.Node) []problem {
		text := n.Name + " is " + status.NodePhrase(&f.Status, n)
		return when(n.State != "online" && m.State != cluster.NodeLost && f.unplannedOff(m) == "" && !f.outForReboot(n.Name), problem{text: text})
	})
}

func findStandby(f *facts) []problem {
	return f.eachNode(func(_ *cluster.Member, n *client.Node) []problem {
		return when(n.Standby && !n.Witness && !f.outForReboot(n.Name), f.standby(n.Name))
	})
}

// standby says why a node is in standby, and what ends that.
func (f *facts) standby(node string) problem {
	if !f.StandbyByFailure(node) {
		return problem{text: node + " is in standby", fix: readiness.MendHold(cluster.Hold{Kind: cluster.HoldStandby, Node: node})}
	}
	return problem{
		text: node + ` is in standby because a resource with on_fail = "standby" has failed there`,
		fix:  &client.Mend{Command: "ha resource cleanup --node " + node, Order: "cleanup", Node: node},
	}
}

func findNodeMaintenance(f *facts) []problem {
	return f.eachNode(func(_ *cluster.Member, n *client.Node) []problem {
		return when(n.Maintenance, problem{text: n.Name + " is in maintenance", fix: readiness.MendHold(cluster.Hold{Kind: cluster.HoldMaintenance, Node: n.Name})})
	})
}
