package ops

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// fewServices is how many running services a change may always remove, unless they
// are all that run.
const fewServices = 2

// Removals says, in plain words, what cfg takes away that may be meant by nobody: a
// file that was cut off, or one of another cluster, looks the same as one that is
// meant (SAFETY.md#overrides).
func Removals(state *cluster.State, cfg *cluster.Config) []string {
	var out []string
	if devices := state.Config.FenceDevices(); len(devices) > 0 && len(cfg.FenceDevices()) == 0 {
		what := "the last fence device, " + devices[0].ID
		if len(devices) > 1 {
			what = fmt.Sprintf("all %d fence devices", len(devices))
		}
		out = append(out, what+" (a lost node is then recovered only after 'ha fence confirm')")
	}
	if state.Config.Tiebreaker != nil && cfg.Tiebreaker == nil {
		out = append(out, "the tie-breaker")
	}
	running := runningServices(state)
	gone := slices.DeleteFunc(slices.Clone(running), func(id string) bool { return cfg.FindResource(id) != nil })
	switch {
	case len(gone) == 0:
	case len(gone) == len(running):
		out = append(out, "all running services ("+someOf(gone)+")")
	case len(gone) > fewServices && 3*len(gone) >= len(running):
		out = append(out, fmt.Sprintf("%d of %d running services (%s)", len(gone), len(running), someOf(gone)))
	}
	return out
}

// runningServices lists the configured primitives that are active somewhere, without
// fence devices, in the order of the configuration.
func runningServices(state *cluster.State) []string {
	active := map[string]bool{}
	for i := range state.Members {
		for j := range state.Members[i].History {
			if h := &state.Members[i].History[j]; h.Active() {
				active[cluster.ConfiguredID(h.ID)] = true
			}
		}
	}
	var out []string
	var walk func(rs []cluster.Resource)
	walk = func(rs []cluster.Resource) {
		for i := range rs {
			if rs[i].Kind == cluster.Primitive && !rs[i].Agent.IsFence() && active[rs[i].ID] {
				out = append(out, rs[i].ID)
			}
			walk(rs[i].Children)
		}
	}
	walk(state.Config.Resources)
	return out
}

// someOf names the first of many.
func someOf(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
