package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

func explain(resource string) *client.Mend { return command("ha explain " + resource) }

func cleanup(resource string) *client.Mend {
	return &client.Mend{Command: "ha resource cleanup " + resource, Order: "cleanup", Resource: resource}
}

func (f *facts) down(p status.Primitive) bool {
	isServed := p.Up() || p.Presumed != nil
	return f.active() && p.Wanted && !isServed
}

// isDownInMaintenance reports whether a primitive has failed on a node in maintenance, where nothing
// recovers it, and is not known to serve elsewhere. A lost node is no evidence that it does.
func (f *facts) isDownInMaintenance(p *status.Primitive) bool {
	if !f.active() || !p.Maintenance || p.Service == "" {
		return false
	}
	service := f.Service(p.ID)
	isUnserved := service.State == client.ServiceDown || service.State == client.ServiceUnknown
	return isUnserved && service.Wanted && !service.Unmanaged
}

// findServicesDown reports each primitive, because alerts and 'ha check' have always named those.
// The verdict has one line for their service.
func findServicesDown(f *facts) (out []problem) {
	out = append(f.downWithoutQuorum(), f.undelivered()...)
	for _, p := range f.Primitives {
		if !f.down(p) || f.elects(p) {
			continue
		}
		causes := f.causes()
		why := causes.of(p.Service)
		x := problem{object: p.ID, resource: p.ID, headline: why, hint: "to see why: ha explain " + p.ID, fix: cmp.Or(why.fix, explain(p.ID))}
		if d := f.databaseBehind(p); causes.planned(p) || d != nil && d.State == client.DatabaseCreating {
			x.severity = warning
		}
		if causes.held[p.Service] != "" {
			x.causedBy = nodeLost
			if why.fix != nil { // only an administrator can confirm that the node is off
				x.causedBy = failedFencing
			}
		}
		if why.detail != "" {
			x.hint = why.detail + "; " + x.hint
		}
		state := p.State
		if x.severity == warning && state == "failed" { // an earlier failure, which it has recovered from
			state = "stopped"
		}
		switch state {
		case "stopped":
			x.text = p.ID + " should be running but is not" + causes.missingNodes
		case "starting":
			x.text = p.ID + causes.startingText(x.severity == warning) + strings.Join(p.Starting, ", ")
		case "demoting":
			x.text = p.ID + " is being demoted on " + readiness.List(p.PromotedOn())
		case "stopping":
			x.text = p.ID + " is stopping" + onNodes(p.On)
		case "failed", "blocked", "unknown":
			x.text, x.checkCode = p.ID+" should be running but is "+p.State+onNodes(p.On), instanceFails
			if failsOnlyChecks(p) {
				x.text, x.causedBy = p.ID+" fails its health check"+onNodes(p.On), Unhealthy
				x.cause = f.diagnoseChecks(p, x.text)
			}
		case "partial":
			x.checkCode = instanceFails
			fallthrough
		default:
			if x.text = p.ID + " has no working instance"; p.WantsPrimary {
				x.text = p.ID + " has no working promoted instance"
			}
		}
		out = append(out, x)
	}
	return out
}

// diagnoseChecks explains a primitive whose instances all run and fail a check.
func (f *facts) diagnoseChecks(p status.Primitive, symptom string) *diagnosis {
	first := p.On[0]
	if project := f.State.Member(first.Node).Condition(p.ID).Project; project != nil && project.Mending != "" {
		return &diagnosis{reason: project.Mending + " on " + first.Node}
	}
	logs := command("ha resource logs " + cluster.ServiceName(f.State, p.ID))
	return &diagnosis{reason: symptom + ": " + first.Unhealthy, fix: logs, needsAction: true}
}

// failsOnlyChecks reports whether a primitive has instances, and all of them run and fail a check.
func failsOnlyChecks(p status.Primitive) bool {
	hasOtherFault := func(i client.Instance) bool { return i.Unknown || i.Failed != client.FailedCheck }
	return len(p.On) > 0 && !slices.ContainsFunc(p.On, hasOtherFault)
}

func findMisplacedAddresses(f *facts) (out []problem) {
	for _, x := range f.Misplaced {
		p := problem{object: x.Address, resource: x.Address, hint: "to see why: ha explain " + x.Address, fix: explain(x.Address),
			text: fmt.Sprintf("%s is on %s, where %s is not ready to serve its clients", x.Address, x.Node, cluster.ServiceName(f.State, x.Clone))}
		if f.Service(x.Address).Unmanaged || f.Service(x.Clone).Unmanaged {
			p.severity = warning
		}
		out = append(out, p)
	}
	return out
}

func onNodes(instances []client.Instance) string {
	var nodes []string
	for _, i := range instances {
		nodes = append(nodes, i.Node)
	}
	if nodes == nil {
		return ""
	}
	return " on " + readiness.List(nodes)
}

func findBlocked(f *facts) (out []problem) {
	for i := range f.State.Culprits {
		if c := &f.State.Culprits[i]; c.Blocked != "" {
			remedy := BlockedRemedy(f.State, c.Resource, c.Blocked)
			hint := "fix the cause of the failure, " + remedy + ", then run: ha resource cleanup " + c.Resource
			out = append(out, problem{object: c.Resource, resource: c.Resource, text: c.Text(), hint: hint, fix: cleanup(c.Resource)})
		}
	}
	for _, p := range f.Primitives {
		if c := f.State.Culprit(p.ID); c != nil && c.Blocked != "" {
			continue
		}
		for _, i := range p.On {
			if i.Failed != "stop" || i.Unknown {
				continue
			}
			text := fmt.Sprintf("%s is blocked: its stop has failed on %s, so it may still run there", p.ID, i.Node)
			if f.NeedsFencing(i.Node) {
				text += fmt.Sprintf("; no resource on %s is managed until it is fenced, or %s is cleaned up", i.Node, p.ID)
			}
			hint := BlockedRemedy(f.State, p.ID, i.Node) + ", then run: ha resource cleanup " + p.ID
			out = append(out, problem{object: p.ID, resource: p.ID, text: text, hint: hint, fix: cleanup(p.ID)})
		}
	}
	return out
}

// BlockedRemedy returns what to do on a node where a resource has failed to stop, before its cleanup.
func BlockedRemedy(s *cluster.State, id, node string) string {
	if m := s.Member(node); m != nil {
		if h := m.HistoryOf(id); h != nil && h.Newest() != nil && h.Newest().RC == cluster.CodeHalfStarted {
			return h.Newest().ExitReason
		}
	}
	// A cleanup that finds a unit still failed takes that for another failed stop.
	if r := s.Config.FindResource(id); r != nil {
		if agent, _ := s.Config.ParamsOf(r); agent.MayBeUnit() {
			return "end its processes yourself (a failed unit ignores 'systemctl stop'), and run 'systemctl reset-failed UNIT'"
		}
	}
	return "stop it manually"
}

func findFailedInstances(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if p.Service == "" || f.down(p) {
			continue
		}
		var faults []string
		for _, i := range p.On {
			if m := f.State.Member(i.Node); m != nil && m.State == cluster.NodeLost {
				continue // the node is the one problem
			}
			if i.Failed != "" && i.Failed != client.FailedCheck { // that is a problem of its own
				faults = append(faults, fmt.Sprintf("has failed on %s (%s)", i.Node, i.Failed))
			} else if i.Unknown && !f.Member(i.Node).Detached {
				faults = append(faults, "is unknown on "+i.Node)
			}
		}
		if len(p.On) == 0 && p.State == "failed" && !p.Wanted { // unmanaged, so nothing will start it
			faults = append(faults, "has failed and is not running")
		}
		if faults == nil {
			continue
		}
		x := problem{object: p.ID, resource: p.ID, text: p.ID + " " + readiness.List(faults), fix: explain(p.ID)}
		if f.isDownInMaintenance(&p) {
			x.severity = outage
		}
		out = append(out, x)
	}
	return out
}

func findUnpromoted(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if !f.active() || !p.WantsPrimary || !p.Managed || len(p.On) == 0 || slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.Role == "promoted" }) ||
			slices.ContainsFunc(f.State.Grants, func(g cluster.Grant) bool { return g.Resource == p.ID && g.Role == cluster.GrantPromoted }) {
			continue
		}
		if f.Database(p.ID) != nil || f.blockedVolumeBelow(p.Service) != nil { // these have problems that say more
			continue
		}
		if f.causes().planned(p) { // between the demotion and the promotion of a switchover
			continue
		}
		why := "its agent finds no instance eligible"
		var scores []string
		for _, i := range p.On {
			score := f.State.PromotionScore(p.ID, i.Node)
			if score != "" && !strings.HasPrefix(score, "-") {
				why = "its agent finds an instance eligible, but a constraint or another operation prevents the promotion"
			}
			scores = append(scores, cmp.Or(score, "none")+" on "+i.Node)
		}
		x := problem{
			object: p.Service, resource: p.ID, fix: explain(p.Service),
			text: fmt.Sprintf("no instance of %s is promoted: %s (promotion scores: %s)", p.ID, why, strings.Join(scores, ", ")),
			hint: "the agent may need several monitors to choose; if this persists: ha explain " + p.Service +
				"; the agent's own reasons are in its node attributes (/run/ha/sbin/crm_mon -1A) and in the system log of each node",
		}
		if owner := f.awaitedDRBDCopy(p.Service); owner != "" {
			x.text = fmt.Sprintf("no instance of %s is promoted: only %s is sure to have the newest data", p.ID, owner)
			x.hint = fmt.Sprintf("start %s; to give up its last writes instead: ha resource promote %s --accept-loss", owner, p.Service)
		}
		out = append(out, x)
	}
	return out
}

func findCrashLoops(f *facts) (out []problem) {
	clock := func(t time.Time) string { return t.UTC().Format("15:04:05 MST") }
	loops := f.State.CrashLoops(f.Time)
	for _, l := range loops {
		id := cluster.ConfiguredID(l.Resource)
		p := problem{
			object: id, resource: id, text: fmt.Sprintf("%s has crashed repeatedly on %s (%d times, last at %s)", l.Resource, l.Node, l.Failures, clock(l.Last)),
			hint: "fix the cause (see 'ha events'), then run: ha resource cleanup " + id, fix: cleanup(id),
		}
		if v := f.State.Agreed().ServiceOf(id); v != nil && v.Kind != cluster.Clone {
			p.text += fmt.Sprintf("; until %s it is started there only if no other node can run it", clock(l.BannedUntil))
		}
		if f.Time.Before(l.RestartAt) {
			p.text += fmt.Sprintf("; restarts there back off until %s", clock(l.RestartAt))
		}
		if f.Database(id) != nil { // a stopped copy reports nothing, not even a full disk
			p.text += "; " + l.Text
		}
		if f.stillCrashing(id, loops) {
			p.severity = critical
		}
		out = append(out, p)
	}
	return out
}

// stillCrashing reports whether a wanted primitive is in a crash loop that has not ended, and has
// no instance outside such a loop. It may be up at this moment.
func (f *facts) stillCrashing(id string, loops []cluster.CrashLoop) bool {
	crashing := map[string]bool{} // by node
	for _, l := range loops {
		if cluster.ConfiguredID(l.Resource) == id && l.Ongoing(f.Time) {
			crashing[l.Node] = true
		}
	}
	return len(crashing) > 0 && slices.ContainsFunc(f.Primitives, func(p status.Primitive) bool {
		return p.ID == id && p.Wanted && !slices.ContainsFunc(p.On, func(i client.Instance) bool { return !crashing[i.Node] })
	})
}

func findUnmanaged(f *facts) (out []problem) {
	var walk func(r *client.Resource)
	walk = func(r *client.Resource) {
		if !r.Maintenance && (r.Managed || len(r.Members) > 0) {
			for i := range r.Members {
				walk(&r.Members[i])
			}
			return
		}
		p := problem{object: r.ID, resource: r.ID, text: r.ID + " is unmanaged", fix: &client.Mend{Command: "ha resource manage " + r.ID, Order: "manage", Resource: r.ID}}
		service := f.State.Agreed().ServiceOf(r.ID)
		if r.Maintenance {
			if service == nil { // a fence device works in maintenance, too
				return
			}
			on, _ := f.State.Serving(service)
			p.text, p.checkCode, p.fix = r.ID+" is in maintenance", maintenance, f.endOfMaintenance(service, on)
		}
		if service != nil {
			p.headline = &headline{one: "is", many: "are", after: " unmanaged, and will not be recovered after a failure.", detail: "the cluster does not manage resources in maintenance either", fix: p.fix}
		}
		out = append(out, p)
	}
	for i := range f.Resources {
		walk(&f.Resources[i])
	}
	return out
}

func findRemovedButRunning(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		ids := f.State.RemovedInMaintenance(m, f.Time)
		return when(ids != nil && f.Quorate && m.State != cluster.NodeLost, problem{
			text: fmt.Sprintf("%s removed from the configuration, but not stopped on %s", subject(ids, "was", "were"), m.Name),
			hint: "the cluster stops nothing during maintenance",
		})
	})
}

func findPartlyStopped(f *facts) (out []problem) {
	for _, x := range f.Services {
		if f.active() && len(x.On) > 0 && len(x.StoppedMembers) > 0 {
			first := x.StoppedMembers[0]
			out = append(out, problem{
				object: x.ID, resource: x.ID, text: fmt.Sprintf("%s is partly running: %s stopped on request", x.ID, subject(x.StoppedMembers, "is", "are")),
				hint: "a stopped member stops those after it; to start it: ha resource start " + first, fix: command("ha resource start " + first),
			})
		}
	}
	return out
}

func findDegraded(f *facts) (out []problem) {
	for _, m := range f.State.Members {
		for i := range m.History {
			if h := &m.History[i]; h.Newest() != nil && h.Newest().Degraded() {
				id := cluster.ConfiguredID(h.ID)
				out = append(out, problem{object: id, resource: id, text: fmt.Sprintf("%s on %s is degraded: %s", h.ID, m.Name, h.Newest().Outcome())})
			}
		}
	}
	return out
}

func findFailures(f *facts) (out []problem) {
	for _, x := range f.Failures {
		id := cluster.ConfiguredID(x.Resource)
		p := problem{object: x.Resource, resource: id, text: fmt.Sprintf("%s of %s failed on %s", x.Operation, x.Resource, x.Node), fix: cleanup(id)}
		if cluster.IsVolume(f.State, id) { // single-copy or volume-blocked has the remedy
			p.fix = nil
		}
		if x.Operation == "start" {
			p.causedBy = failedStart
		}
		if x.Bars {
			p.text += ", so it may not run there"
		} else if x.Operation == "start" && f.State.Agreed().RetriesStart(id) {
			p.hint = "a failed start is retried; to retry now and clear this: ha resource cleanup " + id
		}
		out = append(out, p)
	}
	return out
}
