package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// Belied is the detail of an alarm about a fence device that has left its target running.
// Its value is the device's FenceDigest at that time.
const Belied = "belied"

// survivor is the detail of such an alarm that names the incarnation which was reported as off.
const survivor = "survivor"

// SurvivedFencing returns that alarm for a fenced member that is found running in the same boot.
// It is nil unless a device has claimed to have ended that boot.
func (s *State) SurvivedFencing(m *Member) *Event {
	for _, f := range slices.Backward(s.Fencings) {
		if device := s.Config.FindResource(f.Device); device != nil && f.Target == m.Incarnation && f.Result == FencingOK && f.ends() && !f.Cut {
			alarm := s.deviceAlarm(f.Device, m.Name, fmt.Sprintf("fence device %s said that %s was off, but it kept running", f.Device, m.Name))
			alarm.Details[survivor] = f.Target.Cause()
			return alarm
		}
	}
	return nil
}

// Booted is the reason with which a node joins in a new boot.
const Booted = "booted"

// Backfired returns that alarm if the caller of an untested device has booted twice during one
// fencing, and otherwise nil. One boot may be a coincidence.
func (s *State) Backfired(f *Fencing, device, caller string) *Event {
	if proof, _ := s.ProvenFencing(f.Target.Node); device == "" || !f.ends() || proof != nil && proof.Device == device {
		return nil
	}
	boots := 0
	for _, e := range slices.Backward(s.Events) {
		switch {
		case e.Kind == "fencing" && e.Node == f.Target.Node, e.ChangesConfig(), e.Details[Belied] != "":
			return nil
		case e.Kind == "node" && e.Node == caller && strings.HasSuffix(e.Text, ": "+Booted):
			if boots++; boots == 2 {
				return s.deviceAlarm(device, f.Target.Node, fmt.Sprintf("%s was reset twice while it fenced %s, so fence device %s probably controls %[1]s instead", caller, f.Target.Node, device))
			}
		}
	}
	return nil
}

func (s *State) deviceAlarm(device, target, text string) *Event {
	return &Event{Kind: "alarm", Severity: "error", Node: target, Resource: device, Text: text, Details: map[string]string{Belied: s.Config.fenceDigest(device)}}
}

// Survived is the error of a successful fencing that has turned out to be false (format 16).
const Survived = "the node kept running"

// markSurvived corrects the history of fencings after such an alarm.
func (a *applier) markSurvived(e *Event) {
	if e.Details[survivor] == "" || a.s.FormatInUse() < FormatGuests {
		return
	}
	for i, f := range slices.Backward(a.s.Fencings) {
		if f.Target.Cause() == e.Details[survivor] && f.ends() && f.Result == FencingOK && f.Device == e.Resource {
			a.fencings()[i].Error = Survived
			return
		}
	}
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
