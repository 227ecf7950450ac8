package cluster

import (
	"slices"
	"time"
)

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

// Unrepaired tells whether the failure f, from LastFailedFencing, still speaks against the devices
// of one way to fence its target. A monitor that passes shows no repair: it switches nothing.
func (s *State) Unrepaired(f *Fencing, devices []string) bool {
	if f == nil {
		return false
	}
	since := func(match func(*Event) bool) bool {
		later := func(e Event) bool { return e.Time.After(f.Begun) && match(&e) }
		orders := s.Chronicle.Orders
		forgotten := len(orders) == mostOrders && orders[0].Time.After(f.Begun) // else an old warning would return
		return forgotten || slices.ContainsFunc(orders, later) || slices.ContainsFunc(s.Events, later)
	}
	m := s.Member(f.Target.Node)
	retried := m != nil && s.FencingFailed(m) // the next attempt shows whether it is repaired
	return !slices.ContainsFunc(devices, func(id string) bool {
		r := s.Config.FindResource(id)
		if r == nil {
			return true
		}
		// Most changes of the configuration leave the device alone. A new definition is asked anew.
		if learnt := s.Device(id, FenceDigest(s.Config.FenceParams(r))); (learnt == nil || learnt.Learned.After(f.Begun)) && since((*Event).ChangesConfig) {
			return true
		}
		// Only administrators give orders about a device, such as a cleanup.
		return !retried && since(func(e *Event) bool { return e.Resource == id && e.Details[OrderedBy] != "" })
	})
}
