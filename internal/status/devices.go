package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/core/fencing"
)

// Devices describes the fence devices.
func Devices(s *cluster.State) []client.Device {
	var out []client.Device
	unsafe := fencesafety.Check(&s.Config, s.Members)
	for _, r := range s.Config.FenceDevices() {
		agent, params := s.Config.FenceParams(r)
		settings, _ := cluster.ParseFenceDevice(params) // what is wrong was said when it was applied
		learnt := s.Device(r.ID, cluster.FenceDigest(agent, params))
		d := client.Device{ID: r.ID, Agent: agent.Type, State: "unknown", Check: string(settings.HostCheck(learnt)), Limit: settings.ActionLimit}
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
			case fencesafety.Excludes(&s.Config, r, m.Name):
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
		if e := s.FalseReport(r.ID, cluster.FenceDigest(agent, params)); e != nil {
			d.State, d.Error = "lies", fmt.Sprintf("at %s %s", e.Time.Format(time.DateTime), e.Text)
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

// noteFailedFencings marks the devices that have failed to fence a node, while that is lost. Their
// monitors may still pass. A fencing from before the last change of the configuration may have
// used other devices.
func (v *View) noteFailedFencings() {
	for _, f := range slices.Concat(v.State.Fencings, v.Local.Calls) {
		m := v.State.Member(f.Target.Node)
		if m == nil || m.Incarnation != f.Target || v.Member(m.Name).State != "unclean" || f.Result != cluster.FencingFailed ||
			f.Action == cluster.FenceOn || f.Attempts == 0 || f.Void {
			continue
		}
		if slices.ContainsFunc(v.State.Events, func(e cluster.Event) bool { return e.Time.After(f.Begun) && e.ChangesConfig() }) {
			continue
		}
		for _, route := range fencing.Routes(v.State, m.Name, f.Action) { // all of them have failed
			for i := range v.Devices {
				switch d := &v.Devices[i]; {
				case !route.Uses(d.ID), d.State != "works" && d.State != "unknown":
				case slices.ContainsFunc(route.Steps, func(s fencing.Step) bool { return s.Call.Device != d.ID }):
					d.Error = "it or another device of its level has failed to fence " + m.Name // the record has no field for which
				default:
					d.State, d.Error = "fails", "it has failed to fence "+m.Name
				}
			}
		}
	}
}

// watch notes whether a node watches the device, and returns what failed there.
func watch(d *client.Device, m *cluster.Member) (failed string) {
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
