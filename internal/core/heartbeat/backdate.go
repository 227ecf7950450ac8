package heartbeat

import "time"

// Backdate notes that the packet which was received just now had waited for age, so that
// silence counts from its arrival. No more than an interval is believed, and nothing by a
// node that has run late.
func (d *Detector) Backdate(now time.Duration, number int, node string, age time.Duration) {
	if age <= 0 || number < 0 || number >= MaxLinks || d.InDoubt(now) {
		return
	}
	if x := d.byName[node]; x != nil && x.links[number].heardAt == now {
		x.links[number].heardAt -= min(age, d.times.Interval)
		x.heardAt = min(x.heardAt, x.newest())
	}
}
