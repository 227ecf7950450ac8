package cluster

import "slices"

// Belied is the detail of an alarm about a fence device that has reported a running node as off.
// Its value is the device's FenceDigest at that time.
const Belied = "belied"

// FalseReport returns the newest such alarm about a device with its present settings, or nil.
func (s *State) FalseReport(device, digest string) *Event {
	for _, events := range [][]Event{s.Events, s.FalseReports} {
		for i := len(events) - 1; i >= 0; i-- {
			if e := &events[i]; e.Resource == device && e.Details[Belied] == digest {
				return e
			}
		}
	}
	return nil
}

// keepFalseReports saves those alarms among events that leave the log, the newest of each device:
// a device does not become trustworthy because other things have happened since.
func (s *State) keepFalseReports(dropped []Event) {
	for _, e := range dropped {
		if e.Details[Belied] == "" || s.FormatInUse() < FormatFalseReports {
			continue
		}
		outdated := func(o Event) bool { return o.Resource == e.Resource || s.Config.FindResource(o.Resource) == nil }
		s.FalseReports = append(slices.DeleteFunc(slices.Clone(s.FalseReports), outdated), e)
	}
}
