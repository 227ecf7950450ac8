package ops

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
)

// nextStop returns the leader's next decision on a rolling restart or a rollout, or nil if the state
// has them all. Before FormatGuard, Apply decides these.
func nextStop(s *cluster.State, now time.Time) []cluster.Command {
	for _, x := range s.Restarts {
		if x.Step != cluster.RestartWaiting {
			continue
		}
		turn := &cluster.Turn{Restart: x.ID, Resource: x.Resource, Node: x.Node, Waits: whyWait(s, x, now)}
		if isNews(turn.Waits, x.Waits) {
			return Guarded(s, x.Node, cluster.Command{Turn: turn})
		}
	}
	decided := map[*cluster.Service]bool{} // the members of a group change together
	for _, x := range cluster.DueRollouts(s) {
		v := s.Agreed().ServiceOf(x.Resource)
		if decided[v] {
			continue
		}
		decided[v] = true
		step, node := rolloutStep(s, v, s.RecoversFirst(&x), now)
		if isNews(step.Waits, x.Waits) {
			return Guarded(s, node, cluster.Command{Rollout: &step})
		}
	}
	return nil
}

// isNews reports whether a workflow goes on, or waits for another reason than the recorded one.
func isNews(waits, recorded string) bool { return waits == "" || cluster.Shortened(waits) != recorded }

// rolloutStep decides how the rollouts of a service go on, and at which node.
func rolloutStep(s *cluster.State, v *cluster.Service, first string, now time.Time) (step cluster.RolloutStep, node string) {
	step.Service = v.ID
	active := s.ActiveOn(s.Config.FindResource(v.ID))
	if !slices.ContainsFunc(active, func(node string) bool { return cluster.HoldsFormer(s, v, node) }) {
		if !slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return s.ServesAll(&m, v.Parts) }) {
			step.Waits = "the new version does not work on any node yet"
		}
		return step, ""
	}
	x := cluster.RollingUpdate(s, v, turnOrder(s, v, active), first)
	if len(x.Rolling) == 1 && hasOneInstance(s, v, now) {
		x.Rolling = nil
	}
	x.Node = cmp.Or(x.Node, active[0])
	switch {
	case x.Step == cluster.RestartStopping && x.Rolling != nil && isRecovering(s, v, x.Node):
		step.Waits = v.ID + " is being recovered on " + x.Node
	case x.Step == cluster.RestartStopping:
		step.Waits = whyWait(s, x, now)
	case !s.ServesAll(s.Member(x.Node), v.Parts): // a late failure of the version before would halt this one
		step.Waits = "the instance on " + x.Node + " has not recovered from the last update"
	}
	if step.Waits == "" && x.Rolling != nil {
		step.Restart = &x
	}
	return step, x.Node
}

// isRecovering reports whether an instance has just failed. Its stop would cost nothing, but it may
// be the last one with a version that is known to start.
func isRecovering(s *cluster.State, v *cluster.Service, node string) bool {
	return slices.ContainsFunc(v.Parts, func(id string) bool {
		return cluster.InstanceOn(s, s.Member(node), id).Phase == cluster.InstanceFailed
	})
}

// hasOneInstance reports whether a clone would have no second instance even if all nodes were well.
func hasOneInstance(s *cluster.State, v *cluster.Service, now time.Time) bool {
	ideal, err := planWithoutFaults(withoutNodeMaintenance(s), now)
	return err == nil && len(plannedOn(ideal, v.Parts[0])) <= 1
}

// withoutNodeMaintenance returns s as it will be when no node is in maintenance. A plan starts
// nothing on such a node.
func withoutNodeMaintenance(s *cluster.State) *cluster.State {
	cfg := config.Editable(&s.Config)
	var transient []cluster.AttributeChange
	for _, m := range s.Members {
		config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldMaintenance, Node: m.Name}, false)
		transient = append(transient, cluster.AttributeChange{Node: m.Name, Name: string(cluster.HoldMaintenance), Delete: true})
	}
	return s.WithConfig(*cfg).WithAttributes(transient)
}

// whyWait returns why a restart must not stop its instance on x.Node now, or "".
func whyWait(s *cluster.State, x cluster.Restart, now time.Time) string {
	if m := s.Member(x.Node); m != nil && m.State != cluster.NodeOnline {
		return fmt.Sprintf("%s is %s", m.Name, m.State)
	}
	stop := fitness.Stop{Purpose: fitness.ToRoll, Service: s.Agreed().ServiceOf(x.Resource), Node: x.Node, CanWait: true}
	if x.Rolling == nil {
		stop.Purpose = fitness.ToInterrupt
	}
	x.Step = cluster.RestartStopping
	next := *s
	next.Restarts = append(slices.Clip(s.Restarts), x) // its waiting form asks nothing of the scheduler
	return guardStep(s, &next, stop, now)
}

// turnOrder puts the instances that do not serve first, so that one that does not recover halts the
// restart before a working one stops. Absent nodes come last, so that they hold up no other.
func turnOrder(s *cluster.State, v *cluster.Service, nodes []string) []string {
	table := fitness.In(s)
	var broken, unfit, serving, absent []string
	for _, node := range nodes {
		switch m := s.Member(node); {
		case m.State != cluster.NodeOnline:
			absent = append(absent, node)
		case !s.ServesAll(m, v.Parts):
			broken = append(broken, node)
		case !table.Serves(v, node):
			unfit = append(unfit, node)
		default:
			serving = append(serving, node)
		}
	}
	return slices.Concat(broken, unfit, serving, absent)
}
