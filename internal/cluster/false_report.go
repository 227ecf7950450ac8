package cluster

import (
	"fmt"
	"slices"
	"time"
)

// FalseReportDigest is the detail of an alarm about a fence device that has left its target running.
// Its value is the device's FenceDigest at that time.
const FalseReportDigest = "belied"

// survivor is the detail of such an alarm that names the incarnation which was reported as off.
const survivor = "survivor"

// SurvivedFencing returns that alarm for a fenced member that is found running in the same boot.
// It is nil unless a device has claimed to have ended that boot.
func (s *State) SurvivedFencing(m *Member) *Event {
	for _, f := range slices.Backward(s.Fencings) {
		claimsEndOfBoot := f.Result == FencingOK && f.ends() && !f.Cut
		if f.Target == m.Incarnation && claimsEndOfBoot && s.Config.FindResource(f.Device) != nil {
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
	if device == "" || !f.ends() {
		return nil
	}
	if proof, _ := s.ProvenFencing(f.Target.Node); proof != nil && proof.Device == device {
		return nil
	}
	if s.Facts.Node(f.Target.Node).Boots[caller] < 2 {
		return nil
	}
	return s.deviceAlarm(device, f.Target.Node, fmt.Sprintf("%s was reset twice while it fenced %s, so fence device %s probably controls %[1]s instead", caller, f.Target.Node, device))
}

func (f *Facts) countBoot(target, node string) {
	n := f.editNode(target)
	n.Boots = withEntry(n.Boots, node, n.Boots[node]+1)
}

// resetBoots starts the counts again, because the next call may go to another device.
func (f *Facts) resetBoots() {
	for _, n := range f.Nodes {
		if n.Boots != nil {
			f.editNode(n.Name).Boots = nil
		}
	}
}

func (s *State) deviceAlarm(device, target, text string) *Event {
	return &Event{Kind: "alarm", Severity: "error", Node: target, Resource: device, Text: text, Details: map[string]string{FalseReportDigest: s.Config.fenceDigest(device)}}
}

// Survived is the error of a successful fencing that has turned out to be false (format 16).
const Survived = "the node kept running"

// markSurvived corrects the history of fencings after such an alarm.
func (a *applier) markSurvived(e *Event) {
	if e.Details[survivor] == "" || a.s.FormatInUse() < FormatFalseReports {
		return
	}
	for i, f := range slices.Backward(a.s.Fencings) {
		if f.Target.Cause() == e.Details[survivor] && f.ends() && f.Result == FencingOK && f.Device == e.Resource {
			a.fencings()[i].Error = Survived
			return
		}
	}
}

// FalseReport is the fact that a fence device, in one definition, has left its target running.
type FalseReport struct {
	Device string    `json:"device"`
	Digest string    `json:"digest"`
	Time   time.Time `json:"time"`
	Text   string    `json:"text"`
}

// FalseReport returns that of a device with its present settings, or nil.
func (s *State) FalseReport(device string) *FalseReport {
	for i, r := range s.Facts.FalseReports {
		if r.Device == device && r.Digest == s.Config.fenceDigest(device) {
			return &s.Facts.FalseReports[i]
		}
	}
	return nil
}

// noteFalseReport also keeps those of former definitions, to which a rollback may return.
func (f *Facts) noteFalseReport(alarm *Event, at time.Time) {
	r := FalseReport{alarm.Resource, alarm.Details[FalseReportDigest], at, alarm.Text}
	f.FalseReports = append(slices.DeleteFunc(slices.Clone(f.FalseReports), func(o FalseReport) bool { return o.Device == r.Device && o.Digest == r.Digest }), r)
	f.resetBoots()
	n := f.editNode(alarm.Node)
	n.Survived, n.Proven, n.TestedBoot = at, false, ""
}

// distrustRenamed extends a false report to each device that a change gives the same definition.
// Devices that were renamed before format 17 keep their trust: that was how to confirm a repair.
func (a *applier) distrustRenamed(old *Config) {
	if a.s.FormatInUse() < FormatDeviceTrust {
		return
	}
	for _, r := range a.s.Facts.FalseReports {
		for _, d := range a.s.Config.FenceDevices() {
			if a.s.Config.fenceDigest(d.ID) == r.Digest && old.fenceDigest(d.ID) != r.Digest && a.s.FalseReport(d.ID) == nil {
				r.Device = d.ID
				a.s.Facts.FalseReports = append(slices.Clip(a.s.Facts.FalseReports), r)
			}
		}
	}
}

// trustAgain takes an administrator's confirmation that a device was repaired. It refuses while a node
// is lost, because the device's first call would then decide a failover instead of a test.
func (a *applier) trustAgain(device string) *Rejection {
	r := a.s.FalseReport(device)
	if r == nil {
		return reject(RefusedConflict, "%s is not a fence device that has reported a false success; see 'ha fence devices'", device)
	}
	if i := slices.IndexFunc(a.s.Members, func(m Member) bool { return m.State == NodeLost }); i >= 0 {
		return reject(RefusedUnsafe, "%s is lost, and its failover would rely on the untested repair of %s; "+
			"first bring it back, or power it off and run 'ha fence confirm %[1]s'", a.s.Members[i].Name, device)
	}
	a.s.Facts.FalseReports = slices.DeleteFunc(slices.Clone(a.s.Facts.FalseReports), func(o FalseReport) bool { return o.Digest == r.Digest })
	return nil
}
