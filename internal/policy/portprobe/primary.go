package portprobe

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// A switchover ends the sessions that a firewall has spared, so it needs more evidence than the
// diversion of stateless traffic: two peers that have both seen the port open on that host.

// Deposes reports whether the probes call for a switchover from the primary of an epoch.
func Deposes(s *cluster.State, v *cluster.Service, node string, epoch uint64) bool {
	m := s.Member(node)
	return m != nil && epoch != 0 && slices.ContainsFunc(s.Agreed().EndpointsOf(v), func(e *cluster.Endpoint) bool {
		return slices.ContainsFunc(reportsOn(s, e, m), func(r report) bool { return r.Deposes == epoch })
	})
}

// depose decides whether a database switches over, and returns its part of cluster.ClosedPeersReport.
func (t *tally) depose() string {
	e := t.Endpoint
	i := slices.IndexFunc(e.Served.Parts, t.s.Agreed().IsReplicated)
	if i < 0 || e.HealthPort {
		return ""
	}
	record := t.s.Replicated(e.Served.Parts[i])
	for _, r := range t.reports {
		r.WasOpen = r.WasOpen || r.atOwnAddress(open)
		if r.Deposes != record.Epoch || !r.atOwnAddress(closed) {
			r.Deposes = 0
		}
	}
	primary := record.Primary.Node
	r := t.reports[primary]
	if r != nil && r.Deposes == 0 && record.IsOpen() && t.mayDepose(t.s.Member(primary), *r) {
		r.Deposes, t.memory.Diverted = record.Epoch, t.Now.Unix()
	}
	if r == nil || r.Deposes == 0 {
		return ""
	}
	return primary + " (deposed);"
}

func (t *tally) mayDepose(m *cluster.Member, own report) bool {
	e := t.Endpoint
	newlyClosed := func(r report) bool { return r.WasOpen && r.atOwnAddress(closed) }
	secondOpinion := func(r report) bool { return r.prober != t.self.Name && newlyClosed(r) }
	recentlyMoved := func(other *cluster.Endpoint) bool {
		return t.Now.Sub(time.Unix(recall(t.s, other).Diverted, 0)).Abs() < divertPause
	}
	switch {
	case !newlyClosed(own) || !slices.ContainsFunc(reportsOn(t.s, e, m), secondOpinion):
		return false
	case !e.Direct() && !receives(t.s, e, m), At(t.s, e, m).Verdict != Closed: // clients may still get through
		return false
	}
	// It takes two rounds: a firewall that closes on all hosts shows on one of them first.
	t.after.divertible[m.Name] = anotherPasses(t.s, e, m)
	return t.before.divertible[m.Name] && t.after.divertible[m.Name] && !slices.ContainsFunc(t.s.Agreed().EndpointsOf(e.Served), recentlyMoved)
}

func (r *report) atOwnAddress(o outcome) bool {
	return slices.Contains(slices.Collect(maps.Values(r.Own)), o)
}
