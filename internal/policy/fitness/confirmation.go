package fitness

import "time"

// Nodes do not probe at the same moment, and their findings take a commit to arrive. So a tentative
// decision has to hold for further probes, and for a least time.
const (
	furtherProbes = 2
	leastDelay    = 1500 * time.Millisecond
)

// Confirmation follows the decisions about one check. The zero value is that the check passes.
type Confirmation struct {
	since     time.Time
	count     int
	Confirmed bool // the instance is to be recovered
}

// Add takes the decision after a failed probe.
func (c *Confirmation) Add(now time.Time, d Decision) {
	if d.Leave != "" {
		*c = Confirmation{}
		return
	}
	if c.count++; c.count == 1 {
		c.since = now
	}
	c.Confirmed = !d.Tentative || c.count > furtherProbes && now.Sub(c.since) >= leastDelay
}
