package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
)

// devices describes the fence devices.
func devices(s *cluster.State) []Device {
	var out []Device
	unsafe := fencesafety.Check(&s.Config, s.Members)
	for _, r := range s.Config.FenceDevices() {
		agent, params := s.Config.FenceParams(r)
		settings, _ := cluster.ParseFenceDevice(params) // what is wrong was said when it was applied
		learnt := s.Device(r.ID, cluster.FenceDigest(agent, params))
		d := Device{ID: r.ID, Agent: agent.Type, State: "unknown", Check: string(settings.HostCheck(learnt)), Limit: settings.ActionLimit}
		d.Unfences = s.Agreed().Unfences(r.ID)
		if learnt != nil {
			d.Asked, d.By = learnt.Learned, learnt.By
			d.Unfences = d.Unfences || learnt.Unfences
		}
		failed := ""
		for i := range s.Members {
			m := &s.Members[i]
			if s.IsWitness(m) {
				continue
			}
			switch can, sure := settings.CanFence(learnt, m.Name); {
			case can && sure:
				d.Fences = append(d.Fences, m.Name)
			case can:
				d.Maybe = append(d.Maybe, m.Name)
			}
			if text := watch(&d, m); text != "" {
				failed = text
			}
		}
		switch {
		case learnt != nil && learnt.Error != "":
			d.State, d.Error = "fails", learnt.Error
		case failed != "":
			d.State, d.Error = "fails", failed
			if len(d.Watched) > 0 {
				d.State = "works" // from elsewhere
			}
		case learnt != nil || len(d.Watched) > 0:
			d.State = "works"
		}
		for i := range s.Events {
			if e := &s.Events[i]; e.Resource == r.ID && e.Details[cluster.Belied] == cluster.FenceDigest(agent, params) {
				d.State, d.Error = "lies", fmt.Sprintf("at %s %s", e.Time.Format(time.DateTime), e.Text)
			}
		}
		if f, found := unsafe[r.ID]; found {
			d.State, d.Error, d.Fences, d.Maybe = "unsafe", f.Reason, nil, nil
		}
		for _, l := range s.Config.FencingLevels {
			if slices.Contains(l.Devices, r.ID) {
				d.Levels = append(d.Levels, fmt.Sprintf("%s:%d", l.Target+l.Pattern+strings.Trim(l.Attribute+"="+l.Value, "="), l.Index))
			}
		}
		out = append(out, d)
	}
	return out
}

// watch notes whether a node watches the device, and returns what failed there.
func watch(d *Device, m *cluster.Member) (failed string) {
	h := m.HistoryOf(d.ID)
	if h == nil {
		return ""
	}
	watches := false
	for i := range h.Operations {
		e := &h.Operations[i]
		watches = watches || e.Operation == "monitor" && e.IntervalMS > 0
		if e.Failed() {
			failed = fmt.Sprintf("%s on %s: %s", e.Operation, m.Name, e.Outcome())
		}
	}
	if watches && failed == "" && h.Active() {
		d.Watched = append(d.Watched, m.Name)
	}
	return failed
}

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
