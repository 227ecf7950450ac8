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
		agent, params := s.Config.ParamsOf(r)
		settings, _ := cluster.ParseFenceDevice(params) // what is wrong was said when it was applied
		learnt := s.Device(r.ID, cluster.FenceDigest(agent, params))
		d := client.Device{ID: r.ID, Agent: agent.Type, State: "unknown", Check: string(settings.HostCheck(learnt)), Limit: settings.ActionLimit}
		d.Unfences = s.Agreed().Unfences(r.ID)
		if learnt != nil {
			d.Asked, d.By = learnt.Learned, learnt.By
			d.Unfences = d.Unfences || learnt.Unfences
		}
		failed, canFence := "", fencesafety.CanFence(&s.Config, s.Members, r, learnt)
		for i := range s.Members {
			m := &s.Members[i]
			if s.IsWitness(m) {
				continue
			}
			switch can, sure := canFence(m.Name); {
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
		if e := s.FalseReport(r.ID); e != nil {
			d.State, d.Error = "lies", fmt.Sprintf("at %s %s", e.Time.Format(time.DateTime), e.Text)
			d.Fences, d.Maybe = nil, nil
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

// InUse reports whether the cluster would fence with a device.
func InUse(d client.Device) bool { return d.State != "unsafe" && d.State != "lies" }

// forgetWorkingDevices withdraws what only an outdated log says: the device may be why quorum does not return.
func (v *View) forgetWorkingDevices() {
	if !v.outdated() || v.JustRestarted() {
		return
	}
	for i := range v.Devices {
		if d := &v.Devices[i]; d.State == "works" {
			d.State = "unknown"
		}
	}
}

// FailedFencing says that the last fencing of a node failed, and names the devices that it is due to.
type FailedFencing struct {
	Node    string
	Devices []string
}

// noteFailedFencings marks the devices that have failed to fence a node: their monitors may still
// pass. They fail while that node waits to be fenced, and are doubtful afterwards.
func (v *View) noteFailedFencings() {
	for _, n := range v.Nodes {
		f := v.State.LastFencing(n.Name, v.Local.Calls...)
		if f == nil {
			continue
		}
		routes := fencing.Routes(v.State, n.Name, f.Action)
		devices := slices.DeleteFunc(v.State.Unrepaired(f), func(id string) bool {
			return !slices.ContainsFunc(routes, func(r fencing.Route) bool { return r.Uses(id) })
		})
		state, text := "doubtful", "the last fencing of "+n.Name+" failed"
		switch {
		case f.Result == cluster.FencingOK: // the node can be fenced, so this is no warning
			text = "it failed to fence " + n.Name + ", which " + f.Device + " then did"
		case n.State == "unclean" && v.State.Member(n.Name).Incarnation == f.Target && !f.Void:
			state, text = "fails", "it has failed to fence "+n.Name
		case len(devices) > 0:
			v.FailedFencings = append(v.FailedFencings, FailedFencing{n.Name, devices})
		}
		v.distrust(state, text, devices...)
	}
}

// noteFailedCalls marks the devices that have failed in a fencing which is still being tried.
func (v *View) noteFailedCalls() {
	for _, c := range v.Local.Failing {
		if slices.ContainsFunc(v.Fencings, func(f cluster.Fencing) bool { return f.Target.Node == c.Node }) {
			v.distrust("doubtful", "a call for "+c.Node+" has failed, and that fencing has not ended yet", c.Device)
		}
	}
}

// distrust gives devices a state, unless theirs is worse.
func (v *View) distrust(state, text string, devices ...string) {
	for i := range v.Devices {
		if d := &v.Devices[i]; slices.Contains(devices, d.ID) && slices.Contains([]string{"works", "unknown", "doubtful"}, d.State) {
			d.State, d.Error = state, text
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
	if !h.Active() || h.Newest().Failed() {
		return failed
	}
	if watches {
		d.Watched = append(d.Watched, m.Name)
	}
	return "" // the history keeps the last failure, but the device has answered since
}
