package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Formats before FormatFacts store no facts. This file derives them from the events and the
// availability history, which no other decision may read.

// DeriveFacts completes a state that was decoded from such a format. Where services serve and
// the open drill, which Apply reads, come out the same on every node. The rest may not, so the entry
// that raises the format carries the leader's facts.
func (s *State) DeriveFacts() {
	if s.FormatInUse() >= FormatFacts {
		return
	}
	s.Facts = Facts{}
	s.deriveServices()
	for _, e := range slices.Concat(s.Chronicle.Orders, s.FalseReports, s.Events) {
		s.Facts.learn(&e, e.Time)
		s.Facts.LastEvent = e.Time
	}
	for i := range s.Members {
		m := &s.Members[i]
		n := s.Facts.editNode(m.Name)
		n.WatchdogWaited = strings.HasPrefix(m.Reason, WatchdogWaited)
		s.deriveProof(m, n)
		s.deriveCrashes(m, n)
		s.deriveBoots(m.Name)
	}
	for _, x := range s.Removed {
		if s.Member(x.Node) == nil {
			n := s.Facts.editNode(x.Node)
			n.Fenced = cmp.Or(s.Chronicle.Node(x.Node), &Record{}).Fenced
			n.retire()
		}
	}
}

// stored returns s without what its format does not have.
func (s *State) stored() *State {
	out := *s
	if s.FormatInUse() < FormatFacts {
		out.Facts = Facts{}
	}
	if s.FormatInUse() < FormatChronicle {
		out.Chronicle = Chronicle{}
	}
	return &out
}

func (s *State) deriveServices() {
	states := map[string]ServiceState{SpanServing: ServiceServing, SpanPlanned: ServiceDown, SpanUnplanned: ServiceDown, SpanRemoved: ServiceRemoved}
	agreed := s.Agreed()
	for _, r := range s.Chronicle.Services {
		f := &ServiceFacts{Name: r.Name, Took: r.Took}
		for _, span := range r.Spans {
			f.enter(agreed.ServiceOf(r.Name), states[span.State], span.From, span.On, span.Copies)
		}
		s.Facts.Services = append(s.Facts.Services, f)
	}
	if n := len(s.Chronicle.Drills); n > 0 {
		s.Facts.Drill = new(s.Chronicle.Drills[n-1])
		s.Facts.Drill.Outage = 0
	}
}

func (s *State) deriveProof(m *Member, n *NodeFacts) {
	if r, orders := s.Chronicle.Node(m.Name), s.Chronicle.Orders; r != nil && r.Fenced != nil {
		at := r.Fenced.Time
		tookPart := n.Replaced.IsZero() || slices.ContainsFunc(r.Spans, func(x Span) bool { return x.From.After(n.Replaced) && x.From.Before(at) })
		// The event of a replacement may have been dropped since.
		forgotten := len(orders) == MostOrders && orders[0].Time.After(at) && slices.ContainsFunc(s.Removed, func(x Removed) bool { return x.Node == m.Name })
		n.Fenced, n.Proven = r.Fenced, tookPart && !forgotten && !r.Since.After(at) && !n.Survived.After(at)
	}
	tested := n.Proven && m.State != NodeFenced
	for _, f := range s.Fencings {
		switch {
		case f.Target.Node != m.Name || !f.testsDevice() || !f.Begun.After(Later(n.Replaced, n.Survived)):
		case f.Target.Boot == m.Incarnation.Boot:
			n.TestedBoot = f.Target.Boot
		default:
			tested = true
		}
	}
	if tested {
		n.Replaced, n.Survived = time.Time{}, time.Time{}
	}
}

// deriveCrashes finds the failed monitors that the fail counts still include.
func (s *State) deriveCrashes(m *Member, n *NodeFacts) {
	counts := s.monitorFailCounts(m)
	if len(counts) == 0 {
		return
	}
	var crashes []Event
	failing := map[string]bool{} // by the next event; several monitors can report one crash
	for _, e := range slices.Backward(s.Events) {
		if e.Kind != "resource" || e.Node != m.Name {
			continue
		}
		e.Resource = s.historyName(e.Resource)
		failed := counts[e.Resource] > 0 && e.Severity == "warning" && e.Details[OfOperation] == "monitor"
		if failed {
			if counts[e.Resource]--; !failing[e.Resource] {
				crashes = append(crashes, e)
			}
		}
		failing[e.Resource] = failed
	}
	for _, e := range slices.Backward(crashes) {
		n.addCrash(e.Resource, e.Time, e.Text)
	}
}

func (s *State) deriveBoots(target string) {
	if s.OpenFencing(target) == nil {
		return
	}
	for _, e := range slices.Backward(s.Events) {
		switch {
		case e.Kind == "fencing" && e.Node == target, e.ChangesConfig(), e.Details[FalseReportDigest] != "":
			return
		case e.Kind == "node" && strings.HasSuffix(e.Text, ": "+Booted):
			s.Facts.countBoot(target, e.Node)
		}
	}
}

// keepFalseReports saves those alarms among events that leave the log, the newest of each device and node:
// a device does not become trustworthy because other things have happened since.
func (s *State) keepFalseReports(dropped []Event) {
	for _, e := range dropped {
		if e.Details[FalseReportDigest] == "" || s.FormatInUse() != FormatFalseReports {
			continue
		}
		outdated := func(o Event) bool {
			return o.Resource == e.Resource && o.Node == e.Node || s.Config.FindResource(o.Resource) == nil
		}
		s.FalseReports = append(slices.DeleteFunc(slices.Clone(s.FalseReports), outdated), e)
	}
}
