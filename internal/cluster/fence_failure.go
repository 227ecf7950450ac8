package cluster

import (
	"slices"
	"time"
)

// FailedDevice is a fence device that was called in vain, in a fencing that has failed.
type FailedDevice struct {
	Device    string `json:"device"`
	Digest    string `json:"digest,omitempty"` // of the definition that was called
	CleanedUp bool   `json:"cleaned_up,omitempty"`
}

// LastFailedFencing returns the last fencing of a node that its devices have answered, if they
// all failed; else nil. One that was given up for another reason has no attempts, and neither that
// nor an administrator's confirmation says anything about the devices. uncommitted are the records
// that a node has kept without quorum.
func (s *State) LastFailedFencing(node string, uncommitted ...Fencing) (last *Fencing) {
	for _, records := range [][]Fencing{s.Fencings, uncommitted} {
		for i := range records {
			f := &records[i]
			answered := f.Result == FencingOK || f.Result == FencingFailed && f.Attempts > 0
			// Those made without quorum enter the history late, so its order does not tell.
			if f.Target.Node == node && f.ends() && answered && (last == nil || !f.Ended.Before(last.Ended)) {
				last = f
			}
		}
	}
	if last == nil || last.Result == FencingOK || s.lostRace(last) {
		return nil
	}
	return last
}

// lostRace tells whether the caller of f was itself fenced at that time. It was probably cut off
// from the device too.
func (s *State) lostRace(f *Fencing) bool {
	return slices.ContainsFunc(s.Fencings, func(g Fencing) bool {
		return g.Target.Node == f.Caller && g.Result == FencingOK && g.Ended.After(f.Begun) && g.Begun.Before(f.Ended.Add(time.Minute))
	})
}

// Unrepaired returns the devices against which the failure f, from LastFailedFencing, still speaks.
// A monitor that passes shows no repair: it switches nothing.
func (s *State) Unrepaired(f *Fencing) (devices []string) {
	if f == nil {
		return nil
	}
	for _, d := range f.Failed {
		if !d.CleanedUp && d.Digest == s.Config.fenceDigest(d.Device) {
			devices = append(devices, d.Device)
		}
	}
	return devices
}

// cleanUpDevice takes an administrator's word that a device was repaired. For a node that still
// waits to be fenced, the next attempt shows that.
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
