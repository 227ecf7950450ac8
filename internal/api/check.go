package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// invalid is the refusal for what is wrong with a configuration, nil if nothing is.
func invalid(wrong []config.Problem) *Invalid {
	if len(wrong) == 0 {
		return nil
	}
	lines := make([]string, len(wrong))
	for i, p := range wrong {
		lines[i] = p.String()
	}
	return &Invalid{Refusal: &event.Refusal{Kind: cluster.RefusedInvalid, Text: strings.Join(lines, "\n")}, Problems: wrong}
}

// check returns what is wrong with a configuration, and what is worth knowing of it.
// What is wrong with the running one as well is only worth knowing: it must not stand
// in the way of another change. So nodes are asked about everything only where somebody
// wants to read the remarks.
func (s *server) check(ctx context.Context, state *cluster.State, cfg *cluster.Config, remarked bool) (wrong, remarks []config.Problem) {
	take := func(p config.Problem, old bool) {
		if old {
			p.Remark = true
		}
		if p.Remark {
			remarks = append(remarks, p)
		} else {
			wrong = append(wrong, p)
		}
	}
	var running []config.Problem
	looked := false
	for _, p := range Problems(state, cfg) {
		if !p.Remark && !looked {
			running, looked = Problems(state, &state.Config), true
		}
		take(p, slices.Contains(running, p))
	}
	for _, p := range config.CheckFenceDevices(cfg, state.Members) {
		if client.IsRestoring(ctx) || !addsUnsafeDevice(state, cfg, strings.TrimPrefix(p.At, "fence_device ")) {
			p.Text, p.Remark = "it is unsafe and is never used: "+p.Text, true
		}
		take(p, false)
	}
	uses := config.Uses(cfg)
	changed := config.Changed(uses, config.Uses(&state.Config))
	if !remarked {
		uses = changed
	}
	for _, p := range s.ask(ctx, state, cfg, uses) {
		if slices.ContainsFunc(wrong, func(w config.Problem) bool { return w.At == p.At && w.Member == p.Member }) {
			continue // nodes say again what was seen without them
		}
		take(p, !slices.ContainsFunc(changed, func(u config.Use) bool { return u.At == p.At }))
	}
	return wrong, remarks
}

// addsUnsafeDevice tells whether a device that is unsafe in cfg is new, has another agent, or was safe before.
func addsUnsafeDevice(state *cluster.State, cfg *cluster.Config, id string) bool {
	if _, was := fencesafety.Check(&state.Config, state.Members)[id]; !was {
		return true
	}
	before, _ := state.Config.FenceParams(state.Config.FindResource(id))
	after, _ := cfg.FenceParams(cfg.FindResource(id))
	return before != after
}

// Problems are those of a configuration that can be seen without asking the nodes.
func Problems(state *cluster.State, cfg *cluster.Config) []config.Problem {
	return slices.Concat(config.Validate(cfg), config.CheckAgents(cfg), config.CheckAddresses(cfg), config.CheckOrders(cfg), config.CheckOptionalOrders(cfg), config.CheckMonitors(cfg), config.CheckMembers(cfg, state.Members))
}

// measuredSize is the most instances that were measured on real hosts (docs/internals/RESULTS.md), with
// some room for fence devices and the like.
const measuredSize = 3100

// unmeasured remarks on a plan that is larger than that.
func unmeasured(p *cluster.Plan) []config.Problem {
	if len(p.Reasons) <= measuredSize { // there is one for each instance
		return nil
	}
	return []config.Problem{{At: "cluster", Remark: true, Text: fmt.Sprintf("it has %d instances of resources, and no more than about 3,000 were measured", len(p.Reasons)),
		Hint: `try it on hosts that serve nobody first, and consider detection = "patient"`}}
}
