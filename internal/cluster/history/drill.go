package history

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// followDrill records the newest drill, and measures its outage up to the takeover or its end. What
// follows, such as a failback, is no part of that.
func (c *recorder) followDrill() {
	if c.s.Facts.Drill == nil || c.s.Facts.Drill == c.before.Facts.Drill {
		return
	}
	d, earlier, was := *c.s.Facts.Drill, c.Drills, cluster.Drill{}
	if n := len(earlier) - 1; n >= 0 && earlier[n].ID == d.ID {
		earlier, was = earlier[:n], earlier[n]
	}
	switch {
	case was.Result != "":
		return
	case d.Observed && d.VRRP: // the log learns of an election only afterwards
	case !was.Recovered.IsZero():
		d.Outage = max(d.Outage, was.Outage) // a port can be open before its service works
	case !d.Recovered.IsZero() || d.Result != "":
		d.Outage = c.downtimeSince(d.Service, d.Begun)
	}
	c.Drills = appendWithin(earlier, mostDrills, d)
}

func (c *recorder) downtimeSince(service string, since time.Time) (total time.Duration) {
	end := c.time
	for _, s := range slices.Backward(cmp.Or(c.Service(&cluster.Service{ID: service}), &cluster.Record{}).Spans) {
		if s.Away() && end.After(since) {
			total += end.Sub(s.From)
		}
		end = s.From
	}
	return total
}

// revokeDrills fails a drill whose node has survived the fencing. The alarm follows a boot, so the
// drill may have passed by then.
func (c *recorder) revokeDrills(alarm *cluster.Event) {
	for i := range c.Drills {
		if c.Drills[i].Result == cluster.DrillPassed && c.s.Disproves(alarm, &c.Drills[i]) {
			c.Drills = slices.Clone(c.Drills)
			c.Drills[i].Result, c.Drills[i].Error = cluster.DrillFailed, cluster.Shortened(alarm.Text)
		}
	}
}
