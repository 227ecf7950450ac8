package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// nodeChanged records the state of a node, and the end of what it has served.
func (c *recorder) nodeChanged(was, m *cluster.Member) {
	up := !was.Off() && was.State != cluster.NodeLost
	gone := cluster.Span{From: c.time, State: cluster.SpanUnplanned, Cause: was.Incarnation.Cause()}
	switch f := c.s.OpenFencing(m.Name); {
	case up && m.State == cluster.NodeLost && f != nil && f.Requested != "":
		gone.State, gone.Why = cluster.SpanPlanned, fmt.Sprintf("%s had %s fenced", f.Requested, m.Name)
	case up && (m.State == cluster.NodeLost || m.State == cluster.NodeFenced):
		// One of a pair can commit the loss only when it has fenced the other.
		gone.From, gone.Why = c.time.Add(-c.took(m.Name, "detect")-c.took(m.Name, "fence")), m.Name+" was lost"
		gone.Uncertain = c.heartbeatPause()
		if outlived := c.lastServiceOf(m.Name).Sub(gone.From); outlived > 0 {
			gone.From, gone.Uncertain = gone.From.Add(outlived), max(0, gone.Uncertain-outlived)
		}
	case up && m.Incarnation.Boot != was.Incarnation.Boot:
		gone.Why = m.Name + " went down, and has booted"
		if silence := c.took(m.Name, "detect"); silence > 0 {
			gone.From, gone.Uncertain = c.time.Add(-silence), c.heartbeatPause()
		}
	case was.Detached && !m.Detached:
		gone = cluster.Span{From: c.time, State: cluster.SpanPlanned, Why: m.Name + " went down during maintenance"}
	}
	if gone.Why != "" {
		if up {
			c.Upset = &gone
			c.editNode(m.Name).begin(cluster.Span{From: gone.From, State: string(cluster.NodeLost), Cause: gone.Cause}, mostSpans)
		}
		for _, r := range c.past.Services {
			switch now, v := r.Now(), c.s.Agreed().ServiceOf(r.Name); {
			case slices.Contains(now.On, m.Name):
				c.instanceEnded(v, m.Name, &gone)
			case slices.Contains(now.Copies, m.Name): // that is no reason for an outage
				c.update(v, nil)
			case now.State == cluster.SpanPlanned && gone.State == cluster.SpanUnplanned && (c.wasStarting(v, m.Name) || m.State != cluster.NodeJoining && c.inTransit(v) && waitsForFencing(c.before, was, v)):
				c.begin(v.ID, gone)
			}
		}
	}
	if m.Incarnation != was.Incarnation || m.State != was.State && m.State != cluster.NodeOnline {
		c.endFailures(m.Name, was.Incarnation.Cause(), gone.From)
	}
	if hasOnlyRestarted(was, m) {
		c.doubtOutagesOf(was.Incarnation.Cause())
	}
	if m.State == cluster.NodeOnline {
		c.endAftermath()
	}
	c.nodeState(m)
}

// hasOnlyRestarted reports whether a lost node returns with a new daemon in the same boot. Its servers may have
// worked all the while.
func hasOnlyRestarted(was, m *cluster.Member) bool {
	if was == nil || m == nil || was.State != cluster.NodeLost {
		return false
	}
	return m.Incarnation != was.Incarnation && m.Incarnation.Boot == was.Incarnation.Boot
}

// doubtOutagesOf makes the outages uncertain that the loss of a daemon has begun, even if a failover has ended
// them since. Only a VRRP address ends with its daemon.
func (c *recorder) doubtOutagesOf(cause string) {
	for _, v := range c.s.Agreed().Services() {
		if v.VRRP || c.Service(v) == nil {
			continue
		}
		spans := c.Service(v).Spans
		i := len(spans) - 1
		for i >= 0 && spans[i].Cause != cause { // The same daemon may have been lost before.
			i--
		}
		if i < 0 {
			continue
		}
		end := c.time
		if i+1 < len(spans) {
			end = spans[i+1].From
		}
		doubted := spans[i]
		doubted.Uncertain = end.Sub(doubted.From)
		c.editService(v.ID).Spans = slices.Replace(slices.Clone(spans), i, i+1, doubted)
	}
}

// heartbeatPause is for how long a lost node may have served after its last heartbeat.
func (c *recorder) heartbeatPause() time.Duration { return c.s.Config.Detection.Resolve().Interval }

// nodeState records the state and the mode of a node, and its last fencing.
func (c *recorder) nodeState(m *cluster.Member) {
	state := string(m.State)
	for _, mode := range []cluster.HoldKind{cluster.HoldStandby, cluster.HoldMaintenance} {
		if m.State == cluster.NodeOnline && c.s.InMode(m.Name, mode) {
			state = string(mode)
		}
	}
	if c.Node(m.Name).Now().State != state {
		c.editNode(m.Name).begin(cluster.Span{From: c.time, State: state}, mostSpans)
	}
	if fenced := c.s.Facts.Node(m.Name).Fenced; fenced != cmp.Or(c.Node(m.Name), &cluster.Record{}).Fenced {
		c.editNode(m.Name).Fenced = fenced
	}
}

// wasStarting reports whether a service that is down had been granted to a node, as during a move.
func (c *recorder) wasStarting(v *cluster.Service, node string) bool {
	granted := func(g cluster.Grant) bool { return g.HeldBy(node) && c.s.Agreed().ServiceOf(g.Resource) == v }
	return v != nil && !v.Stopped && slices.ContainsFunc(c.before.Grants, granted)
}

// fencingEnded notes that a device has proven itself, or has failed.
func (c *recorder) fencingEnded(end *cluster.FenceEnd) {
	node := end.Target.Node
	switch was := c.before.OpenOn(node); {
	case was != nil && was.ID == end.ID:
	case end.Result == cluster.FencingOK && c.s.Member(node) != nil:
		c.nodeState(c.s.Member(node))
	case end.Result == cluster.FencingFailed:
		for _, r := range c.Services { // nobody has planned this
			if v := c.s.Agreed().ServiceOf(r.Name); v != nil && v.Stopped {
				continue // no recovery would end an unplanned outage
			}
			if now := r.Now(); now.State == cluster.SpanPlanned && now.Cause == end.Target.Cause() {
				now.State, now.Why = cluster.SpanUnplanned, now.Why+", and that failed"
				c.editService(r.Name).Spans = append(slices.Clone(r.Spans[:len(r.Spans)-1]), now)
			}
		}
	}
}
