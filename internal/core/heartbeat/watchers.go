package heartbeat

import (
	"slices"
	"strings"
	"time"
)

// enlist begins to follow a peer that is new, or was retired.
func (d *Detector) enlist(now time.Duration, x *peer) {
	x.retired, x.since, x.reason = false, now, "not yet heard both ways"
	at, _ := slices.BinarySearchFunc(d.peers, x.name, func(o *peer, name string) int { return strings.Compare(o.name, name) })
	d.peers, d.byName[x.name] = slices.Insert(d.peers, at, x), x
}

// Retire stops following the peers that this node does not watch, and that do not watch it.
// Their silence is no failure of a link. What they said last stays known, to tell by it
// whether they come back with an older state.
func (d *Detector) Retire(now time.Duration, watched func(name string) bool) {
	d.peers = slices.DeleteFunc(d.peers, func(x *peer) bool {
		if watched(x.name) || d.heard(now, x) && !x.last.Answer {
			return false
		}
		*x = peer{name: x.name, last: x.last, heardAt: x.heardAt, since: now, reason: notHeard, retired: true}
		d.changes++
		return true
	})
}

// Follows tells whether a peer has been heard, and not retired since.
func (d *Detector) Follows(name string) bool {
	x := d.byName[name]
	return x != nil && !x.retired
}

// AppendNames appends the peers that are followed.
func (d *Detector) AppendNames(names []string) []string {
	for _, x := range d.peers {
		names = append(names, x.name)
	}
	return names
}

// AppendSought appends the members that the heard peers are seeking.
func (d *Detector) AppendSought(names []string, now time.Duration) []string {
	for _, x := range d.peers {
		if len(x.last.Sought) > 0 && d.heard(now, x) {
			names = append(names, x.last.Sought...)
		}
	}
	return names
}

// heard tells whether anything came within the dead time.
func (d *Detector) heard(now time.Duration, x *peer) bool { return now-x.newest() < d.times.Dead }
