package api

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
)

// fenceWarnings are the troubles with fencing that show before it is needed.
func fenceWarnings(s *cluster.State, v *Status) (out []Warning) {
	if !s.Agreed().Fencing {
		return nil
	}
	covered, unsafe := map[string]bool{}, fencesafety.Check(&s.Config, s.Members)
	for i := range v.Devices {
		d := &v.Devices[i]
		for _, n := range append(slices.Clone(d.Fences), d.Maybe...) {
			covered[n] = true
		}
		if f, found := unsafe[d.ID]; found {
			out = append(out, Warning{
				Code: "fence-device-unsafe", Object: d.ID, Severity: "error", Text: fmt.Sprintf("fence device %s is unsafe and is never used: %s", d.ID, f.Reason), Hint: f.Hint,
			})
		}
		if d.State == "lies" {
			out = append(out, Warning{
				Code: "fence-device-lies", Object: d.ID, Severity: "error", Text: fmt.Sprintf("fence device %s is not to be trusted: %s", d.ID, d.Error),
				Hint: "services may run twice when a node is lost: find out what it really switches, and mend its settings; this message goes when they have changed",
			})
		}
		if d.State == "fails" {
			out = append(out, Warning{
				Code: "fence-device", Object: d.ID, Severity: "error", Text: fmt.Sprintf("fence device %s does not work: %s", d.ID, d.Error),
				Hint: "what it is for cannot be fenced if that is needed now; see: ha fence devices",
			})
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		if f := lastUnfencing(s, m); f != nil && f.Result == cluster.FencingFailed && m.State == cluster.NodeOnline {
			out = append(out, Warning{
				Code: "unfencing", Object: m.Name, Severity: "error", Text: fmt.Sprintf("%s could not be unfenced: %s", m.Name, f.Error),
				Hint: "what requires that does not start there; it is tried again by itself",
			})
		}
		if m.Cut {
			var held []string
			for _, g := range s.Grants {
				if slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return h.Node == m.Name }) {
					held = append(held, g.Instance)
				}
			}
			if len(held) > 0 {
				out = append(out, Warning{
					Code: "node-cut", Object: m.Name, Severity: "error",
					Text: fmt.Sprintf("%s was cut off from its storage or network only; it may still run %s, which is not recovered", m.Name, strings.Join(held, ", ")),
					Hint: fmt.Sprintf("power it off, then say: ha fence confirm %s; what only needs its storage says so with requires = \"unfencing\"", m.Name),
				})
			}
		}
		// With an unsafe device, its own warning names the cause and the remedy.
		if len(v.Devices) > 0 && len(unsafe) == 0 && !covered[m.Name] && !s.IsWitness(m) && len(s.Members) > 1 && s.Config.Watchdog == nil {
			out = append(out, Warning{
				Code: "unfenceable", Object: m.Name, Severity: "error", Text: fmt.Sprintf("no fence device is for %s: nothing will be recovered from it if it is lost", m.Name),
				Hint: "add a fence_device for its BMC, or add it to the hosts of a PDU or hypervisor device; see: ha fence devices",
			})
		}
	}
	return out
}

// lastUnfencing returns the newest unfencing of a member's incarnation, or nil.
func lastUnfencing(s *cluster.State, m *cluster.Member) *cluster.Fencing {
	for i := len(s.Fencings) - 1; i >= 0; i-- {
		if f := &s.Fencings[i]; f.Action == cluster.FenceOn && f.Target == m.Incarnation && !f.Open() {
			return f
		}
	}
	return nil
}
