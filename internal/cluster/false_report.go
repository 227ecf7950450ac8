package cluster

import (
	"fmt"
	"slices"
)

// Belied is the detail of an alarm about a fence device that has reported a running node as off.
// Its value is the device's FenceDigest at that time.
const Belied = "belied"

// SurvivedFencing returns that alarm for a fenced member that is found running in the same boot.
// It is nil unless a device has claimed to have ended that boot.
func (s *State) SurvivedFencing(m *Member) *Event {
	for _, f := range slices.Backward(s.Fencings) {
		if device := s.Config.FindResource(f.Device); device != nil && f.Target == m.Incarnation && f.Result == FencingOK && f.ends() && !f.Cut {
			return &Event{
				Kind: "alarm", Severity: "error", Node: m.Name, Resource: f.Device,
				Text:    fmt.Sprintf("fence device %s said that %s was off, but it kept running", f.Device, m.Name),
				Details: map[string]string{Belied: FenceDigest(s.Config.FenceParams(device))},
			}
		}
	}
	return nil
}

// FalseReport returns the newest such alarm about a device with its present settings, or nil.
func (s *State) FalseReport(device string) *Event {
	for _, events := range [][]Event{s.Events, s.FalseReports} {
		for i := len(events) - 1; i >= 0; i-- {
			if e := &events[i]; e.Resource == device && e.Details[Belied] != "" && e.Details[Belied] == s.Config.fenceDigest(device) {
				return e
			}
		}
	}
	return nil
}

// keepFalseReports saves those alarms among events that leave the log, the newest of each device and node:
// a device does not become trustworthy because other things have happened since.
func (s *State) keepFalseReports(dropped []Event) {
	for _, e := range dropped {
		if e.Details[Belied] == "" || s.FormatInUse() < FormatFalseReports {
			continue
		}
		outdated := func(o Event) bool {
			return o.Resource == e.Resource && (o.Node == e.Node || s.FormatInUse() < FormatGuests) || s.Config.FindResource(o.Resource) == nil
		}
		s.FalseReports = append(slices.DeleteFunc(slices.Clone(s.FalseReports), outdated), e)
	}
}
