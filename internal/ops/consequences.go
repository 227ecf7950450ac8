package ops

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// applied returns the state after commands.
func (c *Change) applied(commands ...cluster.Command) (*cluster.State, error) {
	next, no := c.env.State.Suppose(c.env.Now, commands...)
	if no != nil {
		return nil, rejected(no)
	}
	return next, nil
}

// outcome returns the state after the order, and what the scheduler would do in it.
func (c *Change) outcome() (next *cluster.State, plan *cluster.Plan, err error) {
	if c.plan != nil {
		return c.next, c.plan, nil
	}
	if suppose := c.operation.suppose; suppose != nil {
		next, err = suppose(c)
	} else {
		next, err = c.applied(c.Request.Commands...)
	}
	if err != nil {
		return nil, nil, err
	}
	next = c.env.withNewSuccessors(next.AfterRollouts(&c.env.State.Config))
	if plan, err = c.env.Schedule(next); err != nil {
		return nil, nil, refusal(cluster.RefusedInvalid, "%v", err)
	}
	c.next, c.plan = next, plan
	return next, plan, nil
}

// baseline returns the plan without the order.
func (c *Change) baseline() (plan *cluster.Plan, err error) {
	if c.base == nil {
		c.base, err = c.env.Schedule(c.env.State)
	}
	return c.base, err
}

// Restarts reports whether the order is a restart, whose next state is only its first step.
func (c *Change) Restarts() bool {
	return slices.ContainsFunc(c.Request.Commands, func(x cluster.Command) bool { return x.Restart != nil && x.Restart.ID == 0 })
}

// Rebuilds reports whether the order replaces a copy, which the next state lacks only until it has caught up.
func (c *Change) Rebuilds() bool { return c.order.Do == "rebuild" }

// Consequences returns what the scheduler would do after the order, and what that means for the services.
func (c *Change) Consequences() (*client.Consequences, error) {
	s := c.env.State
	before, after, err := c.futures()
	if err != nil {
		return nil, err
	}
	// The state after a restart's command is only its first step.
	if !c.Restarts() {
		if err := c.noteOutages(); err != nil {
			return nil, err
		}
	}
	next, scheduled := c.next, c.plan
	plan := NewPlan(s, &next.Config, scheduled)
	v := &client.Consequences{Moves: plan.Moves, Removes: Removals(s, &next.Config), Result: c.Result}
	if change := c.configChange(); c.Document != nil || change != nil && change.Trial != nil {
		v.Config = plan.Config
	}
	if t := s.Trial; c.order.Do == "confirm" && t.Before != nil { // A client is not given the former one.
		v.Config = NewPlan(s.WithConfig(*beforeTrial(s)), &s.Config, &cluster.Plan{}).Config
	}
	if c.Restarts() {
		asRestarts(v.Moves, c.order.Resource)
	}
	v.Result.Interrupts = c.interrupted(before, after)
	if c.Elects() {
		v.Moves = c.asElections(v.Moves)
	}
	v.Fences = fenced(plan)
	c.markPending(v)
	turn := map[string]int{} // of each instance's last action
	for i, a := range plan.Actions {
		turn[a.Resource] = i
	}
	slices.SortStableFunc(v.Moves, func(a, b client.PlanMove) int { return turn[a.Instance] - turn[b.Instance] })
	if c.env.Forecast != nil {
		if err := c.env.Forecast(c, next, v); err != nil {
			return nil, err
		}
	}
	v.Consent = consentTo(v)
	return v, nil
}

// consentTo stands for all that a preview shows, except for times, warnings and the order of its lines.
func consentTo(v *client.Consequences) string {
	r := &v.Result
	shown := []string{fmt.Sprint(v.Config, v.Removes, v.Fences, r.Loss, r.Down, r.Interrupts, r.Gap)}
	for _, m := range v.Moves {
		shown = append(shown, fmt.Sprintln(m.What, m.Instance, m.From, m.To))
	}
	for _, e := range v.Effects {
		shown = append(shown, fmt.Sprintln(e.Service, e.Outcome, e.Unfit))
	}
	for _, risk := range v.Risks {
		shown = append(shown, fmt.Sprintln(risk.Code, risk.Text))
	}
	slices.Sort(shown)
	return hashOf(fmt.Append(nil, shown))[:16]
}

// PlanOf returns what the cluster would do with another configuration, and which services that
// would take down although it neither stops nor removes them.
func PlanOf(env Env, cfg *cluster.Config) (*cluster.Plan, client.Result, error) {
	suppose := func(*Change) (*cluster.State, error) { return env.State.WithConfig(*cfg), nil }
	c := &Change{env: env, operation: &operation{suppose: suppose}}
	err := c.noteOutages()
	return c.plan, c.Result, err
}

func fenced(plan *client.Plan) (nodes []string) {
	for _, a := range plan.Actions {
		if a.Kind == string(cluster.ActionFence) && a.Detail != string(cluster.FenceOn) {
			nodes = append(nodes, a.Node)
		}
	}
	return nodes
}

// markPending marks what the cluster would do without the order too.
func (c *Change) markPending(v *client.Consequences) {
	if len(v.Moves)+len(v.Fences) == 0 {
		return
	}
	s := c.env.State
	scheduled, err := c.baseline()
	if err != nil { // then nothing is pending; the order may be the repair
		return
	}
	without := NewPlan(s, &s.Config, scheduled)
	pending := map[[3]string]bool{}
	for _, m := range without.Moves {
		pending[[3]string{m.Instance, m.What, m.To}] = true
	}
	for i, m := range v.Moves {
		v.Moves[i].Pending = pending[[3]string{m.Instance, m.What, m.To}]
	}
	v.PendingFences = slices.DeleteFunc(fenced(without), func(node string) bool { return !slices.Contains(v.Fences, node) })
}

func (c *Change) checkConsent() error {
	v, err := c.Consequences()
	if err == nil && v.Consent != c.order.Consent {
		return refusal(client.RefusedChanged, "nothing was done: the cluster has changed since the preview, and the effects would now differ")
	}
	return err
}
