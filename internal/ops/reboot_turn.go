package ops

import (
	"cmp"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/portprobe"
)

// RebootHost is what the node whose turn it is knows of its own host.
type RebootHost struct {
	Problem      string           // why it cannot be updated or rebooted
	Updating     bool             // an update hook is running
	Needed       bool             // it asks for a reboot
	Validating   bool             // the state lacks a result of validate from this step
	AwaitsVerify bool             // the verify command of a virtual IP has not run yet, or has failed
	Problems     []client.Warning // of the cluster, as this node sees them
}

// RebootDecision is a report to commit once the same decision has held for a time.
type RebootDecision struct {
	cluster.RebootChange
	After time.Duration
}

const (
	// reportTime lets the nodes' reports of a change reach the log.
	reportTime = 2 * time.Second
	// handoverTime lets a stateless service outlast the switchover of a database behind it.
	handoverTime = 10 * time.Second
	// electionTime is how long a plan may lack a primary while the replicas report their positions.
	electionTime = 30 * time.Second
	// balancerTime lets an external load balancer take a node back. It may need five probes, 30 s apart.
	balancerTime = 3 * time.Minute
	// unsafeTime is how long a turn waits for a cluster that should be safe already.
	unsafeTime = time.Minute
)

// DecideReboot returns how the turn of State.Reboot goes on.
func DecideReboot(env Env, host RebootHost) RebootDecision {
	d := turn{env, env.State.Reboot, host}.decide()
	d.Serial = env.State.Reboot.Serial
	return d
}

type turn struct {
	Env
	*cluster.Reboot
	host RebootHost
}

func (t turn) decide() RebootDecision {
	rebooted := t.State.Member(t.Node).Incarnation.Boot != t.Boot
	switch {
	case t.AwaitsHook() && t.host.Updating:
		return haltAfter(0, firstOutage(t.Env)) // no report unless a service is down
	case t.AwaitsHook():
		return haltAfter(0, "the update hook has ended after its time limit")
	case t.host.Problem != "":
		return haltAfter(0, t.host.Problem)
	case t.Step == cluster.RebootChecking:
		return t.check()
	case t.Step == cluster.RebootVerifying:
		return t.verify()
	case t.Step == cluster.RebootRebooting && rebooted:
		return stepAfter(0, cluster.RebootVerifying)
	case t.Step == cluster.RebootDraining:
		return t.drain()
	}
	if down := firstOutage(t.Env); down != "" { // the drained node may be able to serve it
		return haltAfter(reportTime, down)
	}
	switch {
	case t.host.Updating:
		return waitBecause("the update hook is running")
	case t.Step == cluster.RebootUpdating:
		return stepAfter(0, cluster.RebootRechecking)
	case t.host.Validating:
		return waitBecause("validate is running")
	}
	if why := invalidOn(t.State, t.Node); why != "" {
		return haltAfter(0, why)
	}
	if why := t.stillNeeded(); why != "" {
		return haltAfter(unsafeTime, why)
	}
	return stepAfter(0, t.rebootIfNeeded())
}

func (t turn) check() RebootDecision {
	switch {
	case t.host.Updating:
		return waitBecause("an earlier update hook is still running")
	case t.IfNeeded && !t.Update && !t.host.Needed:
		if t.Boot != "" { // it was drained before a halt, and probably rebooted by hand
			return stepAfter(0, cluster.RebootVerifying)
		}
		return stepAfter(0, cluster.RebootDone)
	case t.host.Validating:
		return waitBecause("validate is running")
	}
	if why := t.unsafe(); why != "" {
		return haltAfter(unsafeTime, why)
	}
	d, table := stepAfter(0, cluster.RebootDraining), fitness.In(t.State)
	for _, v := range t.State.Agreed().Services() {
		if !table.Faults(v, t.Node).Unfit() {
			d.Fit = append(d.Fit, v.ID)
		}
	}
	if t.State.FormatInUse() >= cluster.FormatGuard {
		d.Critical = []string{}
		for _, p := range t.criticalProblems() {
			d.Critical = append(d.Critical, problemKey(p))
		}
	}
	return d
}

// criticalProblems omits those of the nodes that the reboot leaves out, which no turn can have caused.
func (t turn) criticalProblems() []client.Warning {
	leftOut := leftOutOfReboot(t.State)
	return slices.DeleteFunc(slices.Clone(t.host.Problems), func(p client.Warning) bool {
		return p.Severity != client.SeverityError || slices.Contains(leftOut, p.Object)
	})
}

func problemKey(p client.Warning) string { return p.Code + ":" + p.Object }

// newProblem describes a critical problem that the cluster did not have before the drain, or returns "".
func (t turn) newProblem() string {
	for _, p := range t.criticalProblems() {
		if t.Critical != nil && !slices.Contains(t.Critical, problemKey(p)) {
			return p.Text
		}
	}
	return ""
}

func (t turn) drain() RebootDecision {
	if id := t.failedTakeover(); id != "" {
		return haltAfter(0, id+" did not start on another node")
	}
	down := outages(t.State, t.Now)
	if i := slices.IndexFunc(down, t.failedPromotion); i >= 0 {
		return haltAfter(0, down[i]+" could not be promoted on another node")
	}
	for _, id := range down {
		if t.State.Agreed().Stateless(id) { // it has no start to wait for
			return haltAfter(handoverTime, id+" is down")
		}
	}
	if i := slices.IndexFunc(down, t.lacksTarget); i >= 0 {
		return haltAfter(electionTime, down[i]+" is down, and no other node takes it over")
	}
	if why := t.stillNeeded(); why != "" {
		return waitBecause(why)
	}
	if t.Update {
		return stepAfter(reportTime, cluster.RebootUpdating)
	}
	return stepAfter(reportTime, t.rebootIfNeeded())
}

func (t turn) rebootIfNeeded() cluster.RebootStep {
	if t.IfNeeded && !t.host.Needed {
		return cluster.RebootVerifying
	}
	return cluster.RebootRebooting
}

func (t turn) verify() RebootDecision {
	if t.host.Validating {
		return waitBecause("validate is running")
	}
	if why := cmp.Or(t.unfit(), unsettled(t.Env), t.unprobed()); why != "" {
		return waitBecause(why)
	}
	if t.host.AwaitsVerify {
		return waitBecause("the verify command of a virtual IP has not succeeded on " + t.Node)
	}
	// The count alone would wait for a lost witness, which loses its vote when a node leaves.
	if !t.State.Member(t.Node).Voter && t.State.VoterCount() < t.Voters {
		return waitBecause(t.Node + " does not vote yet")
	}
	if why := t.newProblem(); why != "" {
		return haltAfter(unsafeTime, why)
	}
	var parts []string
	for _, v := range t.State.Agreed().Services() {
		parts = append(parts, v.Parts...)
	}
	d := stepAfter(max(reportTime, t.State.SettleTime(parts, t.Limit/2)), cluster.RebootDone)
	if len(t.State.Config.HealthPorts()) > 0 && t.Node != t.Nodes[len(t.Nodes)-1] {
		d.After = max(d.After, min(balancerTime, t.Limit/2))
		d.Waits = "load balancers get " + d.After.String() + " to take " + t.Node + " back"
	}
	return d
}

// unprobed names a port of the node that has no result yet. A reboot may have changed its firewall.
func (t turn) unprobed() string {
	m := t.State.Member(t.Node)
	for _, e := range t.State.Agreed().Endpoints() {
		if r := portprobe.At(t.State, e, m); r.Verdict == portprobe.Pending && t.State.ServesAll(m, e.Served.Parts) {
			return r.Text
		}
	}
	return ""
}

// unsafe returns why the node must not be drained now, or "".
func (t turn) unsafe() string {
	why := unsettled(t.Env)
	if why == "" {
		_, why = tryDrain(t.Env, t.Node)
	}
	return why
}

// stillNeeded returns why the drained node must not go down now, or "".
func (t turn) stillNeeded() string {
	for _, v := range t.State.Agreed().Services() {
		if slices.Contains(t.State.ActiveOn(t.State.Config.FindResource(v.ID)), t.Node) {
			return v.ID + " still runs on " + t.Node
		}
	}
	return t.unsafe()
}

// unfit names a fault that the node did not have before its turn.
func (t turn) unfit() string {
	table := fitness.In(t.State)
	for _, id := range t.Fit {
		v := t.State.Agreed().ServiceOf(id)
		f := table.Faults(v, t.Node)
		if f.Unfit() && !v.Stopped {
			return t.Node + " is unfit: " + f.Reason()
		}
	}
	return ""
}

// failedTakeover returns a primitive that is down after a failed start, and has no better node to try.
func (t turn) failedTakeover() string {
	down := outages(t.State, t.Now)
	if len(down) == 0 {
		return ""
	}
	plan, err := t.Schedule(t.State)
	if err != nil {
		return "" // unsettled reports it
	}
	table := fitness.In(t.State)
	for _, service := range down {
		for _, id := range t.State.Agreed().ServiceOf(service).Parts {
			fails := func(node string) bool { return !table.CanStart(id, node) }
			if slices.ContainsFunc(t.Nodes, fails) && len(slices.DeleteFunc(plannedOn(plan, id), fails)) == 0 {
				return id
			}
		}
	}
	return ""
}

// failedPromotion reports whether a promotion of a service has failed during this step.
func (t turn) failedPromotion(service string) bool {
	began := t.Until.Add(-t.Limit).Truncate(time.Second) // a failure's time is in whole seconds
	return slices.ContainsFunc(t.State.Agreed().ServiceOf(service).Parts, func(id string) bool {
		return slices.ContainsFunc(t.State.Members, func(m cluster.Member) bool {
			return !m.LastFailure(cluster.Counter{Instance: id, Operation: "promote"}).Before(began)
		})
	})
}

// lacksTarget reports whether the plan has no node, or no primary, for a part of a service.
func (t turn) lacksTarget(service string) bool {
	v := t.State.Agreed().ServiceOf(service)
	plan, err := t.Schedule(t.State)
	return err != nil || slices.ContainsFunc(v.Parts, func(id string) bool {
		return !slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool { return p.Resource == id && placed(p, v.Promotable) })
	})
}

func stepAfter(d time.Duration, step cluster.RebootStep) RebootDecision {
	return RebootDecision{cluster.RebootChange{Step: step}, d}
}

func haltAfter(d time.Duration, why string) RebootDecision {
	return RebootDecision{cluster.RebootChange{Halt: why, Waits: why}, d}
}

func waitBecause(why string) RebootDecision {
	return RebootDecision{RebootChange: cluster.RebootChange{Waits: why}}
}
