package cluster

import "slices"

// The commands that record the decisions about planned stops (FormatGuard). fitness.MayStop makes
// those decisions outside Apply, so a better rule needs no new format.

// Guard makes an entry depend on the state in which its stop was found to be safe. Two stops that
// are decided at the same moment would otherwise each count on the other's instance.
type Guard struct {
	Index uint64 `json:"index"` // of that state
	Node  string `json:"node"`  // whose instances stop
}

// Turn is the leader's decision on a rolling restart that waits at a node.
type Turn struct {
	Restart  uint64 `json:"restart"`
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Waits    string `json:"waits,omitempty"` // why it keeps waiting; "": the instance stops
}

// RolloutStep is the leader's decision on the rollouts of a service. With neither Waits nor Restart
// they end, which leaves any remaining restart to the scheduler.
type RolloutStep struct {
	Service string   `json:"service"`
	Waits   string   `json:"waits,omitempty"`
	Restart *Restart `json:"restart,omitempty"` // to begin
}

func (a *applier) guard(g *Guard) *Rejection {
	newest := a.s.Revision
	// An entry that stops instances on several nodes has a guard for each, and is no rival of itself.
	if a.s.LastGuard != a.s.Index {
		newest = max(newest, a.s.LastGuard)
	}
	if x := a.s.Reboot; x.Active() {
		newest = max(newest, x.Serial)
	}
	if d := a.s.OpenDrill(); d != nil {
		newest = max(newest, d.ID)
	}
	for _, x := range a.s.Restarts {
		if x.Rolling != nil && x.Node != g.Node {
			newest = max(newest, x.ID, x.Turn)
		}
	}
	if newest > g.Index {
		return reject(RefusedConflict, "another change has begun meanwhile: repeat the command")
	}
	// A move or a rebuild leaves no other index in the state.
	if a.s.FormatInUse() >= FormatLastGuard {
		a.s.LastGuard = a.s.Index
	}
	return nil
}

func (a *applier) turn(c *Turn) *Rejection {
	i := slices.IndexFunc(a.s.Restarts, Restart{ID: c.Restart, Resource: c.Resource}.is)
	if i < 0 || a.s.Restarts[i].Step != RestartWaiting || a.s.Restarts[i].Node != c.Node {
		return reject(RefusedNotFound, "restart %d does not wait at %s any more", c.Restart, c.Node)
	}
	x := a.s.Restarts[i]
	x.Waits = Shortened(c.Waits)
	if x.Waits != "" {
		a.putRestart(x)
		return nil
	}
	x.Turn = a.s.Index
	a.setStep(x, RestartStopping, x.Limit)
	return nil
}

func (a *applier) rolloutStep(c *RolloutStep) *Rejection {
	v := a.s.Agreed().ServiceOf(c.Service)
	isOwn := func(x Rollout) bool { return a.s.Agreed().ServiceOf(x.Resource) == v }
	rollsService := func(x *Restart) bool {
		return x.Resource == v.ID && len(x.Parts) > 0 && slices.Contains(x.Rolling, x.Node)
	}
	switch x := c.Restart; {
	case !slices.ContainsFunc(DueRollouts(a.s), isOwn):
		return reject(RefusedConflict, "no update of %s is due", c.Service)
	case x != nil && !rollsService(x):
		return reject(RefusedInvalid, "that is no rolling restart of %s", v.ID)
	case x != nil:
		a.beginUpdate(*x)
	case c.Waits == "":
		a.s.Rollouts = slices.DeleteFunc(slices.Clone(a.s.Rollouts), isOwn)
	}
	a.changeRollouts(Restart{Resource: v.ID}, func(x *Rollout) { x.Waits = Shortened(c.Waits) })
	return nil
}
