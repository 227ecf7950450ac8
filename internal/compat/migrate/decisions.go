package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
)

// action is a step of either manager's plan.
type action struct {
	kind           cluster.ActionKind
	resource, node string
}

func (a action) String() string {
	if a.kind == cluster.ActionFence {
		return "fence " + a.node
	}
	return fmt.Sprintf("%s %s on %s", a.kind, a.resource, a.node)
}

// disruptions describes the actions that a service would notice, sorted.
func disruptions(actions []action) (out []string) {
	for _, a := range actions {
		switch a.kind {
		case cluster.ActionStart, cluster.ActionStop, cluster.ActionPromote, cluster.ActionDemote, cluster.ActionMigrateTo, cluster.ActionReload, cluster.ActionFence:
			out = append(out, a.String())
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// decide returns what ha's scheduler would do. Like crm_simulate, it uses the time of a saved input.
func decide(cfg *cluster.Config, status *cluster.Status) (actions []action, err error) {
	plan, _, err := scheduler.Decide(cfg, status, cmp.Or(status.ExecutionDate, time.Now()), scheduler.Options{})
	if err != nil {
		return nil, err
	}
	for _, a := range plan.Actions {
		if !a.Implied && !a.Internal && !a.Agent.IsFence() {
			actions = append(actions, action{a.Kind, cluster.ConfiguredID(a.Instance), a.Node})
		}
	}
	return actions, nil
}

// active describes the instances that a status shows, without the fence devices.
func active(cfg *cluster.Config, status *cluster.Status) (out []string, err error) {
	_, observer, err := scheduler.Decide(cfg, status, time.Now(), scheduler.Options{})
	if err != nil {
		return nil, err
	}
	for _, a := range observer.Observe(status).Active {
		if isDevice(cfg, a.Resource) {
			continue
		}
		role := "running"
		if a.Role == string(cluster.GrantPromoted) {
			role = "promoted"
		}
		out = append(out, fmt.Sprintf("%s %s on %s", a.Resource, role, a.Node))
	}
	return out, nil
}

func isDevice(cfg *cluster.Config, id string) bool {
	return slices.ContainsFunc(cfg.FenceDevices(), func(r *cluster.Resource) bool { return r.ID == id })
}

// contrast words what is in only one of two lists. It is empty if they agree.
func contrast(verb string, pacemakers, ours []string) (out []string) {
	only := func(who string, these, others []string) {
		if rest := slices.DeleteFunc(slices.Clone(these), func(s string) bool { return slices.Contains(others, s) }); len(rest) > 0 {
			out = append(out, fmt.Sprintf("only %s %s %s", who, verb, strings.Join(rest, ", ")))
		}
	}
	only("Pacemaker", pacemakers, ours)
	only("ha", ours, pacemakers)
	return out
}

// maxScenarios bounds the runs of crm_simulate.
const maxScenarios = 200

// scenario is a failure, as crm_simulate and as our scheduler take it.
type scenario struct {
	name   string
	flags  []string
	inject func() (*cluster.Status, error)
}

func unchanged(status *cluster.Status) scenario {
	return scenario{"now", nil, func() (*cluster.Status, error) { return status, nil }}
}

// compare describes how the two schedulers' decisions differ, or returns "".
func (x scenario) compare(ctx context.Context, s *snapshot, cfg *cluster.Config) (string, error) {
	theirs, err := s.simulate(ctx, x.flags...)
	if err != nil {
		return "", err
	}
	status, err := x.inject()
	if err != nil {
		return "", err
	}
	ours, err := decide(cfg, status)
	return strings.Join(contrast("would", disruptions(theirs), disruptions(ours)), "; "), err
}

// scenarios are the present, the loss of each node, and the failure of each monitored instance.
func scenarios(cfg *cluster.Config, status *cluster.Status) []scenario {
	all := []scenario{unchanged(status)}
	for _, n := range status.Nodes {
		all = append(all, scenario{"if " + n.Name + " is lost", []string{"--node-fail=" + n.Name},
			func() (*cluster.Status, error) { return rehearsal.FailNode(status, n.Name) }})
	}
	for _, n := range status.Nodes {
		for _, h := range n.History {
			e := h.Newest()
			if e == nil || e.IntervalMS == 0 || !h.Active() || h.Agent.IsFence() || cfg.FindResource(cluster.ConfiguredID(h.ID)) == nil {
				continue
			}
			failure := rehearsal.Result{Resource: h.ID, Operation: "monitor", Interval: time.Duration(e.IntervalMS) * time.Millisecond, Node: n.Name, RC: 1}
			all = append(all, scenario{fmt.Sprintf("if %s fails on %s", h.ID, n.Name), []string{fmt.Sprintf("--op-inject=%s_monitor_%d@%s=1", h.ID, e.IntervalMS, n.Name)},
				func() (*cluster.Status, error) { return rehearsal.AddResult(cfg, status, failure, time.Now()) }})
		}
	}
	return all
}

// compareDecisions gives Pacemaker's scheduler the CIB, and ours the converted configuration.
func (r *Report) compareDecisions(ctx context.Context, s *snapshot, converted *cluster.Config) error {
	cfg := forStatusOf(s, converted)
	all := scenarios(cfg, &s.Status)
	r.Compared, r.NotCompared = min(len(all), maxScenarios), max(len(all)-maxScenarios, 0)
	for _, x := range all[:r.Compared] {
		differs, err := x.compare(ctx, s, cfg)
		if err != nil {
			return fmt.Errorf("%s: %w", x.name, err)
		} else if differs != "" {
			r.Differences = append(r.Differences, x.name+": "+differs)
		}
	}
	return nil
}

// forStatusOf adapts a converted configuration to the CIB's status, which names nodes by their IDs,
// and whose digests cover cibsecret's placeholders instead of the secrets.
func forStatusOf(s *snapshot, converted *cluster.Config) *cluster.Config {
	cfg := config.Editable(converted)
	cfg.Nodes = nil
	for _, n := range s.Config.Nodes {
		node := cluster.Node{Name: n.Name}
		if own := converted.FindNode(n.Name); own != nil {
			node = *own
		}
		node.ID = n.ID
		cfg.Nodes = append(cfg.Nodes, node)
	}
	for _, u := range config.Uses(&s.Config) {
		if r := cfg.FindResource(u.Resource); r != nil && slices.ContainsFunc(u.Params, func(p cluster.NVPair) bool { return p.Value == "lrm://" }) {
			r.Params = slices.Concat(cluster.Overriding(u.Params...), r.Params)
		}
	}
	return placement.OfflineConfig(cfg)
}
