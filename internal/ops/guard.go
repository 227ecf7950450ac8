package ops

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// This file puts the stops of requests and workflows to fitness.MayStop.

// objections asks about the stops of the order on a node, if its plan is after.
func (c *Change) objections(x fitness.Stop, after *cluster.Plan) (fitness.Objections, error) {
	before, err := c.baseline()
	if err != nil {
		return nil, err
	}
	x.Before, x.After = before, after
	return fitness.In(c.env.State).MayStop(x), nil
}

// leaving is the stop of an order that takes services off a node.
func (c *Change) leaving(node string) fitness.Stop {
	if c.env.forReboot {
		return fitness.Stop{Purpose: fitness.ToReboot, Node: node}
	}
	return fitness.Stop{Purpose: fitness.ToLeave, Node: node}
}

// guardStop refuses the order unless its stop is safe. override ends the refusal's text.
func (c *Change) guardStop(x fitness.Stop, override string) error {
	_, after, err := c.outcome()
	if err != nil {
		return err
	}
	all, err := c.objections(x, after)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		c.Request.Commands = Guarded(c.env.State, x.Node, c.Request.Commands...)
		return nil
	}
	switch all[0].Ground {
	case fitness.Busy:
		return unchanged(cluster.RefusedConflict, "%s; wait for its end with 'ha wait'%s", all.Reason(), override)
	case fitness.DataStaysBehind: // the usual overrides would lose it
		return unchanged(cluster.RefusedConflict, "%s; stop the service and move that data to the shared storage, "+
			`or if it is dispensable, list it as "!DIRECTORY" in the meta attribute data`, all.Reason())
	case fitness.SpareFailed, fitness.DiskHeld:
		return unchanged(cluster.RefusedConflict, "%s%s", all.Reason(), override)
	}
	return unchanged(cluster.RefusedUnsafe, "%s; see 'ha status', and run 'ha wait' if a start is pending%s", all.Reason(), override)
}

// Guarded returns commands that stop instances on a node, so that they are rejected if another planned
// stop has begun since s.
func Guarded(s *cluster.State, node string, commands ...cluster.Command) []cluster.Command {
	if s.FormatInUse() < cluster.FormatGuard {
		return commands
	}
	return slices.Insert(commands, 0, cluster.Command{Guard: &cluster.Guard{Index: s.Index, Node: node}})
}

// guardMove leaves a move for which no plan can be made to the log, as wouldMove does.
func guardMove(c *Change) error {
	if _, _, err := c.outcome(); err != nil {
		return nil
	}
	for _, node := range c.Result.From {
		if err := c.guardStop(c.leaving(node), ""); err != nil {
			return err
		}
	}
	return nil
}

// guardRestart decides the first stop of a restart. Due decides the later turns of a rolling one.
func guardRestart(c *Change) error {
	s, r := c.env.State, &c.Result
	v := s.Agreed().ServiceOf(c.order.Resource)
	x := fitness.Stop{Purpose: fitness.ToInterrupt, Service: v, Node: r.From[0]}
	switch {
	case r.Rolling != nil:
		x.Purpose, x.Node = fitness.ToRoll, r.Rolling[0]
	case len(r.From) == 1 && cluster.IsFrontEnd(s, v):
		x.Purpose, x.Expected = fitness.ToRestart, expectedOn(s, v, c.env.Now)
	}
	return c.guardStop(x, fmt.Sprintf("; to accept downtime, run 'ha resource stop %s' and start it again", c.order.Resource))
}

// expectedOn returns the available nodes that would have an instance of a service if they had no
// faults, unless it is meant to have only one.
func expectedOn(s *cluster.State, v *cluster.Service, now time.Time) []string {
	ideal, err := planWithoutFaults(s, now)
	if err != nil {
		return nil
	}
	nodes := plannedOn(ideal, v.Parts[0])
	if len(nodes) <= 1 {
		return nil
	}
	return slices.DeleteFunc(nodes, func(node string) bool {
		if x := s.Reboot; x != nil && x.Drained && x.Node == node { // that standby ends by itself
			return false
		}
		m := s.Member(node)
		return m == nil || m.State != cluster.NodeOnline || s.Standby(node) || s.InMode(node, cluster.HoldMaintenance)
	})
}

// GuardDrill returns why a drill must not begin, or "".
func GuardDrill(s *cluster.State, d cluster.Drill, now time.Time) string {
	command := cluster.Command{Drill: &d}
	if d.Fence { // the node loses all its instances
		command = cluster.Command{Attribute: &cluster.AttributeChange{Node: d.From, Name: string(cluster.HoldStandby), Value: "true"}}
	}
	next, no := s.Suppose(now, command)
	if no != nil {
		return "" // the log rejects it too
	}
	return guardStep(s, next, fitness.Stop{Purpose: fitness.ToLeave, Node: d.From}, now)
}

// guardStep returns why a workflow must not take the step from s to next, or "".
func guardStep(s, next *cluster.State, x fitness.Stop, now time.Time) string {
	var err error
	x.Before, err = schedule(s, now)
	if err == nil {
		x.After, err = schedule(next, now)
	}
	if err != nil {
		return "no plan can be made: " + err.Error()
	}
	return fitness.In(s).MayStop(x).Reason()
}

// schedule returns the plan of a cluster with quorum.
func schedule(s *cluster.State, now time.Time) (_ *cluster.Plan, err error) {
	defer panics.Recover(&err)
	status := placement.Status(s, now)
	status.Quorate = true
	return scheduler.Schedule(placement.Config(s), status, now, scheduler.Options{})
}
