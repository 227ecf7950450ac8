package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// The log always learns late that an instance is gone: by the length of a stop, by the dead
// time, or by all the time without quorum. So spans are first written as of their commit, and
// then corrected.

// ended reports whether span i is the first without a node that had served until then, as far as was known, and begins after since.
func (r record) ended(i int, node string, since time.Time) bool {
	return i > 0 && r.Spans[i].From.After(since) && slices.Contains(r.Spans[i-1].On, node) && !slices.Contains(r.Spans[i].On, node)
}

// retract takes a node out of the spans before end, back to the beginning of gone. Where no
// other node had served, the service was down as gone says.
func (r record) retract(end int, node string, gone cluster.Span) {
	first := end - 1
	for first > 0 && r.Spans[first].From.After(gone.From) && slices.Contains(r.Spans[first-1].On, node) {
		first--
	}
	spans := slices.Clone(r.Spans[:first+1])
	add := func(s cluster.Span) {
		if n := len(spans) - 1; n > 0 && spans[n].From.Equal(s.From) {
			spans = spans[:n]
		}
		if last := spans[len(spans)-1]; last.State != s.State || !slices.Equal(last.On, s.On) || !slices.Equal(last.Copies, s.Copies) {
			spans = append(spans, s)
		}
	}
	for _, s := range r.Spans[first:end] {
		from := cluster.Later(s.From, gone.From)
		if s.On = slices.DeleteFunc(slices.Clone(s.On), func(name string) bool { return name == node }); len(s.On) == 0 {
			s = gone
		}
		s.From = from
		add(s)
	}
	add(r.Spans[end])
	r.Spans = append(spans, r.Spans[end+1:]...)
}

// backdate moves the loss of a node, and of what it served, to when it had surely died.
func (c *recorder) backdate(e *cluster.Event) {
	dead, err := time.Parse(time.RFC3339, e.Details[cluster.DeadBy])
	node := c.Node(e.Node)
	if err != nil || e.Cause == "" || node == nil {
		return
	}
	lost := slices.IndexFunc(node.Spans, func(s cluster.Span) bool { return s.Cause == e.Cause && s.From.After(dead) })
	if lost < 1 {
		return
	}
	noticed := node.Spans[lost].From
	gone := cluster.Span{From: cluster.Later(dead, node.Spans[lost-1].From), State: cluster.SpanUnplanned, Why: e.Node + " went down", Cause: e.Cause}
	gone.Uncertain = c.heartbeatPause()
	c.endFailures(e.Node, e.Cause, gone.From)
	node = c.editNode(e.Node).Record
	node.Spans = slices.Clone(node.Spans)
	node.Spans[lost].From = gone.From
	for _, r := range c.Services {
		for i, s := range r.Spans {
			if !s.From.Before(noticed) && (record{r}).ended(i, e.Node, gone.From) && !r.Spans[i-1].From.After(noticed) {
				c.editService(r.Name).retract(i, e.Node, gone)
				break
			}
		}
	}
}

// creditOwnStarts ends the outages of stateless services when a node started them without quorum,
// and not when the log learned of that.
func (c *recorder) creditOwnStarts() {
	for _, v := range c.s.Agreed().Services() {
		for i := 0; v.Stateless && !v.VRRP && i < len(c.s.Members); i++ {
			m, r := &c.s.Members[i], record{c.Service(v)}
			since, own, news := c.ownStart(v, m)
			if !own || r.Record == nil {
				continue
			}
			until := c.time
			if !news { // it says nothing of later outages, but backdate may have moved one before it
				until = r.servedAgain(since)
			}
			if until.After(since) && r.outageAfter(since) {
				c.editService(v.ID).credit(m.Name, since, until)
			}
		}
	}
}

// ownStart returns since when a member serves v, whether it has started any part of that by itself,
// and whether this entry brings such a start.
func (c *recorder) ownStart(v *cluster.Service, m *cluster.Member) (since time.Time, own, news bool) {
	for _, part := range v.Parts {
		h := m.HistoryOf(part)
		if h == nil || c.s.Presence(m, part) == cluster.Absent {
			return since, false, false
		}
		for j := range h.Operations {
			if e := &h.Operations[j]; e.Operation == "start" && !e.Failed() {
				since, own = cluster.Later(since, c.began(e).Add(e.Took())), own || e.Unordered()
				news = news || e.Unordered() && !c.knew(m.Name, part, e)
			}
		}
	}
	return since, own, news
}

// servedAgain returns the end of the outage that was under way at a moment, or else that moment.
func (r record) servedAgain(t time.Time) time.Time {
	for i := 1; i < len(r.Spans); i++ {
		if s := r.Spans[i-1]; s.Away() && !s.From.After(t) {
			t = cluster.Later(t, r.Spans[i].From)
		}
	}
	return t
}

// knew reports whether a result was in the history before this entry.
func (c *recorder) knew(node, resource string, e *cluster.HistoryEntry) bool {
	m := c.before.Member(node)
	if m == nil || m.HistoryOf(resource) == nil {
		return false
	}
	return slices.ContainsFunc(m.HistoryOf(resource).Operations, func(o cluster.HistoryEntry) bool { return o.CallID == e.CallID && o.LastRun == e.LastRun })
}

// outageAfter reports whether an outage has ended after a moment.
func (r record) outageAfter(t time.Time) bool {
	for i := 1; i < len(r.Spans); i++ {
		if end := r.Spans[i].From; r.Spans[i-1].Away() && end.After(t) && end.After(r.Spans[i-1].From) {
			return true
		}
	}
	return false
}

// credit has a node serve between two moments, in place of the outages that have ended. An outage
// stays even if no time is left of it, because backdate may yet move its beginning.
func (r record) credit(node string, since, until time.Time) {
	var spans []cluster.Span
	for i, s := range r.Spans {
		if spans = append(spans, s); s.Away() && s.From.Before(until) && i+1 < len(r.Spans) && r.Spans[i+1].From.After(cluster.Later(since, s.From)) {
			spans = append(spans, cluster.Span{From: cluster.Later(since, s.From), State: cluster.SpanServing, On: []string{node}})
		}
	}
	r.Spans = spans
}
