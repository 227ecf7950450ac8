package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// TestActions are those that people may try.
var TestActions = []string{"monitor", "validate-all", "start", "stop", "promote", "demote"}

// testAgent runs one action of a resource's agent on this host, outside of any plan.
func (d *Daemon) testAgent(ctx context.Context, by string, t *client.AgentTest) (*client.AgentResult, error) {
	l := d.coreRun.Load()
	switch {
	case !slices.Contains(TestActions, t.Action):
		return nil, event.Refuse(cluster.RefusedInvalid, "there is no action %.30q to test; there are %s", t.Action, strings.Join(TestActions, ", "))
	case l == nil:
		return nil, stopped()
	case !d.testing.TryLock():
		return nil, errors.New("another test is running there")
	}
	defer d.testing.Unlock()
	state, _ := d.State()
	op, err := operationFor(state, d.settings.Node, t, time.Now())
	if err != nil {
		return nil, err
	}
	if slices.Contains(op.Meta, cluster.UnitTimeout) {
		op.Timeout = l.runner.UnitTimeout(ctx, *op)
	}
	if t.Action != "monitor" && t.Action != "validate-all" {
		if reply := d.request(ctx, event.Request{Barrier: true}); reply.Err != nil {
			return nil, reply.Err
		}
		state, local := d.State()
		if err := mayTest(state, local, op, time.Now()); err != nil {
			return nil, err
		}
		if err := d.announce(ctx, cluster.Event{Kind: "resource", Resource: t.Resource, Details: cluster.Ordered(by), Text: fmt.Sprintf("%s tests %s of %s on %s", by, t.Action, t.Resource, local.Node)}); err != nil {
			return nil, err
		}
		if reply := d.markTested(ctx, t.Resource); reply.Err != nil {
			return nil, reply.Err
		}
		defer d.endTest(context.WithoutCancel(ctx), by, t.Resource) // also when whoever asked has gone
	}
	result := l.try(op, t.Trace)
	if !result.OK {
		result.Output += d.testJournal(ctx, state, t.Resource)
	}
	return result, nil
}

// markTested tells the cluster which resource is tested on this node; "": none.
func (d *Daemon) markTested(ctx context.Context, resource string) event.Reply {
	change := &cluster.AttributeChange{Node: d.settings.Node, Name: cluster.TestedAttribute, Value: resource, Delete: resource == ""}
	return d.request(ctx, event.Request{Commands: []cluster.Command{{Attribute: change}}})
}

// endTest has the cluster learn by a probe what has come of a test.
func (d *Daemon) endTest(ctx context.Context, by, resource string) {
	reply := d.request(ctx, event.Request{By: by, Refresh: &cluster.HistoryForget{Node: d.settings.Node, Resource: resource}})
	if reply.Err == nil || reply.Err.Kind == cluster.RefusedNotFound {
		d.markTested(ctx, "")
	}
}

// endInterruptedTest does that for a test which a restart of the daemon or a loss of quorum cut short.
func (d *Daemon) endInterruptedTest(ctx context.Context) {
	if !d.testing.TryLock() {
		return
	}
	defer d.testing.Unlock()
	state, _ := d.State()
	if m := state.Member(d.settings.Node); m != nil && m.State == cluster.NodeOnline && m.Attribute(cluster.TestedAttribute) != "" {
		d.endTest(ctx, "", m.Attribute(cluster.TestedAttribute))
	}
}

// tryDevice finds out whether this host reaches a fence device.
func (d *Daemon) tryDevice(id string) (*client.AgentResult, error) {
	state, _ := d.State()
	l, r := d.coreRun.Load(), state.Config.FindResource(id)
	switch {
	case r == nil || !r.Agent.IsFence():
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no fence device %.60q", id)
	case l == nil:
		return nil, stopped()
	}
	// Only a monitor with an interval calls the device; a probe does not.
	op := &event.Operation{ID: "test-" + randomHex(), Name: id, Resource: id, Instance: id, Action: "monitor", Interval: time.Minute, Timeout: forecast.DeviceTime}
	op.Agent, op.Params = state.Config.ParamsOf(r)
	return l.try(op, false), nil
}

func (l *coreRun) try(op *event.Operation, trace bool) *client.AgentResult {
	r := l.runner.Try(*op, trace)
	entry := cluster.HistoryEntry{RC: r.Code, Status: r.Status, ExitReason: r.Reason}
	return &client.AgentResult{
		Resource: op.Resource, Node: l.d.settings.Node, Action: op.Action, Code: r.Code, Outcome: entry.Outcome(), Output: r.Output, Took: r.Duration,
		OK: r.Status == cluster.StatusDone && (r.Code == cluster.CodeOK || r.Code == cluster.CodePromoted && op.Action == "monitor"),
	}
}

// operationFor gives an action the parameters that the cluster would. They are those of the
// probe that the scheduler plans where it knows nothing of the resource.
func operationFor(s *cluster.State, node string, t *client.AgentTest, now time.Time) (*event.Operation, error) {
	r := s.Config.FindResource(t.Resource)
	switch {
	case r == nil:
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no resource %.60q", t.Resource)
	case r.Kind != cluster.Primitive:
		return nil, event.Refuse(cluster.RefusedInvalid, "%s is a %s and has no agent: test a resource in it", r.ID, r.Kind)
	}
	unknown, _ := s.Suppose(now, cluster.Command{Forget: &cluster.HistoryForget{Node: node, Resource: r.ID}})
	cfg, status := placement.Config(unknown), placement.Status(unknown, now)
	cfg.Options, cfg.Locations, cfg.Orders, status.Quorate = nil, nil, nil, true // each can keep a probe from being planned
	plan, err := scheduler.Schedule(cfg, status, now, scheduler.Options{})
	if err != nil {
		return nil, err
	}
	for _, a := range plan.Actions {
		if a.Kind == cluster.ActionProbe && a.Resource == r.ID && a.Node == node {
			if a.Agent.Class != "ocf" && (t.Trace || t.Action == "validate-all") {
				return nil, event.Refuse(cluster.RefusedInvalid, "only OCF agents have validate-all and --trace, and that of %s is %s", r.ID, a.Agent)
			}
			op := &event.Operation{
				ID: "test-" + randomHex(), Name: cmp.Or(a.Name, a.Instance), Resource: r.ID, Instance: a.Instance, Agent: a.Agent, Action: t.Action, Params: a.Params,
				Meta: slices.DeleteFunc(slices.Clone(a.Meta), func(p cluster.NVPair) bool { return p.Name == "timeout" || p.Name == "name" }),
			}
			var byUnit bool
			if op.Timeout, byUnit = s.Config.At(now).Timeout(r, t.Action); byUnit {
				op.Meta = append(op.Meta, cluster.UnitTimeout)
			}
			return op, nil
		}
	}
	return nil, fmt.Errorf("%s cannot run there now; see 'ha status'", r.ID)
}

// mayTest allows an action that changes a resource only where people could do the same by
// hand: the cluster leaves it alone for long enough, and no other node may have it.
func mayTest(s *cluster.State, local *event.Local, op *event.Operation, now time.Time) error {
	covers := func(h cluster.Hold) bool {
		if until := s.Until(h); h.Kind != cluster.HoldMaintenance || h.Node != "" || !until.IsZero() && until.Before(now.Add(op.Timeout)) {
			return false
		}
		return h.Resource == "" || (&cluster.Config{Resources: []cluster.Resource{*s.Config.FindResource(h.Resource)}}).FindResource(op.Resource) != nil
	}
	if !slices.ContainsFunc(s.Config.Holds(), covers) {
		return event.Refuse(cluster.RefusedUnsafe, "the cluster must not manage %s for the %s that a %s may take: first run 'ha resource maintenance %[1]s'", op.Resource, op.Timeout, op.Action)
	}
	if slices.ContainsFunc(local.InFlight, func(o string) bool { return strings.HasPrefix(o, op.Name+"_") && strings.HasSuffix(o, "_0") }) {
		return fmt.Errorf("the cluster is still working on %s: run 'ha wait', and try again", op.Resource)
	}
	if op.Action == "stop" || op.Action == "demote" {
		return nil
	}
	for i := range s.Members {
		m := &s.Members[i]
		if m.Name == local.Node {
			continue
		}
		if m.State != cluster.NodeOnline && !m.Off() {
			return event.Refuse(cluster.RefusedUnsafe, "%s is %s, so it is unknown whether %s runs there", m.Name, m.State, op.Resource)
		}
		exclusive := s.Exclusive(op.Instance)
		granted := slices.ContainsFunc(s.Grants, func(g cluster.Grant) bool {
			there := slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return h.Node == m.Name })
			return there && g.Resource == op.Resource && (exclusive || op.Action == "promote" && g.Role == cluster.GrantPromoted)
		})
		if granted || exclusive && m.MayRun(op.Name) {
			return event.Refuse(cluster.RefusedUnsafe, "%s has %s, and a %s on %s would make a second one: test it there, with --node %[1]s", m.Name, op.Resource, op.Action, local.Node)
		}
	}
	return nil
}
