package cluster

import (
	"slices"
	"time"
)

// FailedDevice is a fence device that a fencing has called in vain.
type FailedDevice struct {
	Device    string `json:"device"`
	Digest    string `json:"digest,omitempty"` // of the definition that was called
	CleanedUp bool   `json:"cleaned_up,omitempty"`
}

// LastFencing returns the last fencing of a node that says something about its devices, or nil. One
// that was given up before any call had failed does not, nor does an administrator's
// confirmation. uncommitted are the records that a node has kept without quorum.
func (s *State) LastFencing(node string, uncommitted ...Fencing) *Fencing {
	var answered []*Fencing
	for _, records := range [][]Fencing{s.Fencings, uncommitted} {
		for i := range records {
			f := &records[i]
			if f.Target.Node != node {
				continue
			}
			succeededByDevice := f.ends() && f.Result == FencingOK && !f.Watchdog
			if succeededByDevice || f.failedByDevices() {
				answered = append(answered, f)
			}
		}
	}
	// Those made without quorum enter the history late, so its order does not tell.
	slices.SortStableFunc(answered, func(a, b *Fencing) int { return a.Ended.Compare(b.Ended) })
	var last *Fencing
	for _, f := range answered {
		switch {
		case f.Result == FencingFailed && s.lostRace(f):
			last = nil
		case f.Result == FencingFailed && f.Attempts == 0 && last != nil:
			last = f.after(last)
		default:
			last = f
		}
	}
	return last
}

// after returns a copy of f, which was given up, with the failures of the devices that it did not get to.
func (f Fencing) after(earlier *Fencing) *Fencing {
	f.Failed = slices.Clone(f.Failed)
	for _, d := range earlier.Failed {
		if !slices.ContainsFunc(f.Failed, func(o FailedDevice) bool { return o.Device == d.Device }) {
			f.Failed = append(f.Failed, d)
		}
	}
	return &f
}

func (f *Fencing) failedByDevices() bool {
	calledDevice := f.Attempts > 0 || len(f.Failed) > 0
	return f.ends() && f.Result == FencingFailed && calledDevice
}

// lostRace tells whether the caller of f was itself fenced at that time. It was probably cut off
// from the device too.
func (s *State) lostRace(f *Fencing) bool {
	return slices.ContainsFunc(s.Fencings, func(g Fencing) bool {
		return g.Target.Node == f.Caller && g.Result == FencingOK && g.Ended.After(f.Begun) && g.Begun.Before(f.Ended.Add(time.Minute))
	})
}

// Unrepaired returns the devices against which f, from LastFencing, still speaks. A monitor that
// passes shows no repair: it switches nothing.
func (s *State) Unrepaired(f *Fencing) (devices []string) {
	if f == nil {
		return nil
	}
	failed := f.Failed
	if s.FormatInUse() < FormatFailedDevices {
		failed = s.presumedFailed(f)
	}
	for _, d := range failed {
		if !d.CleanedUp && d.Digest == s.Config.fenceDigest(d.Device) {
			devices = append(devices, d.Device)
		}
	}
	return devices
}

// presumedFailed completes the record of an older format. A fencing fails only if every way to fence
// its target does, so all devices are in doubt. Displays leave out the devices of other nodes.
func (s *State) presumedFailed(f *Fencing) (failed []FailedDevice) {
	if !f.failedByDevices() {
		return nil
	}
	for _, r := range s.Config.FenceDevices() {
		failed = append(failed, FailedDevice{Device: r.ID, Digest: s.Config.fenceDigest(r.ID)})
	}
	return failed
}

// nameFailedDevices stores that for the last fencing of each node, when format 16 begins. No
// record has failed devices yet, so LastFencing returns no copy.
func (a *applier) nameFailedDevices() {
	a.fencings()
	for i := range a.s.Members {
		if f := a.s.LastFencing(a.s.Members[i].Name); f != nil {
			f.Failed = a.s.presumedFailed(f)
		}
	}
}

// cleanUpDevice takes an administrator's statement that a device was repaired. For a node that still
// waits to be fenced, the next attempt shows whether it was.
func (a *applier) cleanUpDevice(device string) {
	for i, f := range a.s.Fencings {
		k := slices.IndexFunc(f.Failed, func(d FailedDevice) bool { return d.Device == device })
		if m := a.s.Member(f.Target.Node); k < 0 || m != nil && a.s.FencingFailed(m) {
			continue
		}
		f.Failed = slices.Clone(f.Failed)
		f.Failed[k].CleanedUp = true
		a.fencings()[i] = f
	}
}
