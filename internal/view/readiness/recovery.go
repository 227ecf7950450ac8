package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
)

// damage is what a cluster with quorum has to recover from.
type damage struct {
	survivors []string
	lost      []loss
	dead      []death
	unplugged []unplugged
	parted    []Place                   // the spares of volumes that lose the link to their primaries
	missed    []*cluster.Service        // that are away already
	detect    time.Duration             // until the lost nodes are missed
	fence     report.Stage              // until all of them are off that can be
	revoked   map[string][]report.Stage // see Model.revocations
	apart     bool                      // the deaths stand for scenarios of their own, and do not wait for each other
}

type loss struct {
	node    string
	unknown string // why nobody will know that it is off
	cut     bool   // it loses its storage or network, and not its power

	escalation *way // follows that cut for the services that it does not free; nil if none works
}

type death struct {
	Place
	name             string // in the history
	interval, detect time.Duration
	unnoticed        string // why nothing will notice it
}

type unplugged struct {
	Place
	link int
}

// recovery plays what the cluster does about a damage. Its clock begins when the lost nodes are off.
type recovery struct {
	*damage
	m      *Model
	config *cluster.Config
	status *cluster.Status // that plan was made from
	plan   *cluster.Plan   // the last one, without what cannot be carried out
	clock  moment
	up     map[Place]cluster.Presence
	fates  map[*cluster.Service]*fate
	fences bool   // a plan has a node fenced that the damage has left alive
	stuck  string // why a fencing does not end

	reserved []reservation
}

// fate is what happens to one service in a recovery.
type fate struct {
	detect      time.Duration
	interrupted bool
	away        bool
	since, back moment
	waits       string // why the cluster cannot act
	catchesUp   bool   // that wait ends by itself
	mend        *report.Mend
	elected     []string // takes a VRRP address whose service has died on its holder
	escalation  *way     // the second fencing that it waits for
}

// rounds is how many plans a recovery may take: some steps are planned only when others are done.
const rounds = 3

func (m *Model) recover(d *damage) *recovery {
	config, status := *m.config, *m.status
	config.Locations, status.Nodes = slices.Clip(config.Locations), slices.Clone(status.Nodes)
	r := &recovery{damage: d, m: m, config: &config, status: &status, up: maps.Clone(m.up), fates: map[*cluster.Service]*fate{}}
	for _, v := range d.missed {
		r.fates[v] = &fate{away: true, interrupted: true}
	}
	for _, l := range d.lost {
		r.lose(l)
	}
	r.revoke()
	r.loseDatabases()
	r.excludeCopies()
	r.reserveMirrors()
	for _, u := range d.unplugged {
		status.Migrations = nil // holding a guest would lift this ban
		config.Locations = append(config.Locations, ban(fmt.Sprintf("the loss of link %d", u.link), u.Place))
	}
	for _, x := range d.dead {
		if m.Unable[x.Place] != "" { // it runs there, and would not start again
			config.Locations = append(config.Locations, ban(unable, x.Place))
		}
		r.die(x)
	}
	r.followAddresses()
	for round := range rounds {
		if m.runs++; m.Pause != nil {
			m.Pause()
		}
		r.status = r.statusAfter()
		plan, err := scheduler.Schedule(r.config, r.status, m.Now, scheduler.Options{Reasons: round > 0})
		if r.plan = plan; err != nil {
			r.stuck = "no plan can be made: " + err.Error()
			break
		}
		acted := r.walk()
		if !acted && round > 0 || !slices.ContainsFunc(slices.Collect(maps.Values(r.fates)), func(f *fate) bool { return f.away && f.waits == "" }) {
			break
		}
	}
	r.stallDatabases()
	return r
}

// statusAfter returns the status once the last plan is carried out.
func (r *recovery) statusAfter() *cluster.Status {
	if r.plan == nil {
		return r.status
	}
	status := rehearsal.Run(r.status, r.plan, r.m.Now, nil).Status
	status.Untold = nil
	return status
}

// lose takes a node away: as it is after its fencing, or for ever unclean.
func (r *recovery) lose(l loss) {
	for at, presence := range r.m.up {
		if at.Node != l.node || presence == cluster.Absent {
			continue
		}
		block := r.m.agreed.BlockOf(r.m.agreed.ServiceOf(at.Resource))
		switch f := r.hit(at, r.detect); {
		case !f.away, r.m.agreed.Stateless(at.Resource), r.revoked[block] != nil:
		case l.unknown != "" && r.m.awaitsReplica(block, l.node):
			f.waits, f.mend = "no replica is certain to have all commits of "+l.node+" yet; wait until 'ha status' shows one that confirms them", nil
		case l.unknown != "":
			f.waits, f.mend = l.unknown+r.whyNotRevoked(block), mendFencing
		case !l.cut, r.m.State.CutBy(at.Resource):
		case l.escalation != nil:
			f.escalation = l.escalation
		default:
			f.waits, f.mend = fmt.Sprintf("%s may keep running: its fence device cuts only storage or network", l.node), mendFencing
		}
	}
	for _, g := range r.m.State.Grants { // the other instances of clones are told of it
		if l.unknown == "" && g.Instance != g.Resource && g.Holders[0].Node == l.node {
			if g.Role == cluster.GrantPromoted {
				r.status.Untold = append(r.status.Untold, cluster.End{Action: "demote", Instance: g.Instance, Node: l.node})
			}
			r.status.Untold = append(r.status.Untold, cluster.End{Action: "stop", Instance: g.Instance, Node: l.node})
		}
	}
	for i, n := range r.status.Nodes {
		switch {
		case n.Name != l.node:
		case l.unknown == "":
			r.status.Nodes[i] = placement.NodeStatus(r.m.State, &cluster.Member{Name: n.Name, State: cluster.NodeFenced})
		default:
			r.stuck = l.unknown
			r.status.Nodes[i] = placement.NodeStatus(r.m.State, &cluster.Member{Name: n.Name, State: cluster.NodeLost})
			r.status.Nodes[i].History, r.status.Nodes[i].Attributes = n.History, n.Attributes
		}
	}
}

// die lets the monitor of a primitive find it stopped.
func (r *recovery) die(x death) {
	f := r.hit(x.Place, x.detect)
	if x.unnoticed != "" {
		if f.away {
			f.waits = x.unnoticed
		}
		return
	}
	r.crashPrimary(x.Place)
	found := rehearsal.Result{Resource: x.name, Operation: "monitor", Interval: x.interval, Node: x.Node, RC: cluster.CodeNotRunning}
	if status, err := rehearsal.AddResult(r.config, r.status, found, r.m.Now); err == nil { // else the cluster does not act on it
		r.status = status
	}
}

func (r *recovery) hit(at Place, detect time.Duration) *fate {
	f := r.set(at, cluster.Absent, moment{})
	if f.away {
		f.detect = max(f.detect, detect)
	}
	return f
}

// set changes how far a primitive is up, and follows what that does to its service.
func (r *recovery) set(at Place, presence cluster.Presence, when moment) *fate {
	r.up[at] = presence
	v := r.m.agreed.ServiceOf(at.Resource)
	if v == nil {
		return &fate{}
	}
	f := cmp.Or(r.fates[v], &fate{})
	r.fates[v] = f
	switch on, _ := r.m.where(v, r.up); {
	case len(on) == 0 && !f.interrupted:
		f.away, f.interrupted, f.since = true, true, when
	case len(on) == 0:
		f.away = true
	case f.away:
		f.away, f.back = false, when
	}
	return f
}

// effects compares the end of the recovery with how it was before.
func (r *recovery) effects() (out []report.Effect) {
	for _, v := range r.m.agreed.Services() {
		f := r.fates[v]
		if f == nil {
			continue
		}
		on, copies := r.m.where(v, r.m.up)
		to, copiesLeft := r.m.where(v, r.up)
		e := report.Effect{Service: v.ID, Outcome: report.Moves, To: to}
		switch {
		case len(on) == 0:
			continue
		case f.away, f.waits != "":
			e = r.explain(v, f)
		case v.VRRP && !slices.Equal(on, to):
			e = r.m.takeover(v, to)
		case f.elected != nil && slices.Equal(on, to):
			e = r.m.takeover(v, f.elected)
		case f.interrupted:
			if slices.Equal(on, to) {
				e.Outcome = report.Restarts
			}
			setStages(&e, r.stages(v, f))
		case len(to)+len(copiesLeft) < len(on)+len(copies):
			e.Outcome, e.Why = report.Fewer, r.pauseOfWrites(v)
		case v.VRRP && r.m.Proposed && len(r.m.instances(v, r.up)) < len(r.m.instances(v, r.m.up)):
			e.Outcome = report.Fewer // a preview warns of each stop that no effect explains
		case len(without(on, to...)) == 0:
			continue
		}
		r.m.markUnfit(&e)
		out = append(out, e)
	}
	return out
}

func (r *recovery) stages(v *cluster.Service, f *fate) (stages []report.Stage) {
	revocation := r.revoked[r.m.agreed.BlockOf(v)]
	if f.detect > 0 && revocation != nil {
		stages = slices.Clone(revocation)
	} else if f.detect > 0 {
		stages = append(stages, report.Stage{Name: "detect", Takes: f.detect, Basis: report.Configured})
	}
	if r.fence.Name != "" && !v.Stateless && revocation == nil { // what depends on a lost node's services stops before that is fenced
		stages = append(stages, escalated(r.fence, f.escalation))
	}
	start := report.Stage{Name: "start", Takes: f.back.after - f.since.after, Basis: report.Measured}
	if f.back.guessed > start.Takes/10 && f.back.guessed > smallGuess {
		start.Basis = report.Guessed
	}
	return append(stages, start)
}

// escalated adds a second fencing, if there is one, to the stage of the first.
func escalated(fence report.Stage, second *way) report.Stage {
	if second == nil {
		return fence
	}
	fence.Takes += second.expected()
	if second.basis == report.Guessed {
		fence.Basis = report.Guessed
	}
	return fence
}

// setStages gives an effect its stages, and what follows from them.
func setStages(e *report.Effect, stages []report.Stage) {
	e.Stages, e.Outage, e.Guess = stages, 0, false
	for _, s := range stages {
		e.Outage, e.Guess = e.Outage+s.Takes, e.Guess || s.Basis == report.Guessed
	}
}
