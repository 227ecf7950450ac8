package cluster

import (
	"reflect"
	"time"
)

// A fail count ends with failure_timeout or a boot, and neither proves a repair. So Apply also
// records a failed start until there is evidence of one. Clones need no record, because the cluster
// retries their instances without stopping another.

// FailedStart returns when a primitive last failed to start on m, unless a repair has shown since.
func FailedStart(m *Member, id string) (at time.Time, failed bool) {
	seconds := failedStartReport.Get(m, id)
	return time.Unix(seconds, 0), seconds != 0
}

// FailedInOutage reports whether a primitive has failed to start on m since its service went down.
func FailedInOutage(s *State, m *Member, id string) bool {
	at, failed := FailedStart(m, id)
	since := s.Facts.Service(s.Agreed().ServiceOf(id)).Since
	return failed && !at.Before(since.Truncate(time.Second))
}

// FailedStarts returns the primitives that have a FailedStart on m.
func FailedStarts(m *Member) []string { return failedStartReport.keys(m) }

// noteStart records a failed start, or that the primitive works on m.
func (a *applier) noteStart(m *Member, c *HistoryChange) {
	e, v := &c.Entry, a.s.Agreed().ServiceOf(c.Resource)
	if a.s.FormatInUse() < FormatFailedStarts || !runsOnOneNode(v) || e.Status == StatusCancelled {
		return
	}
	monitorFindsIt := e.IntervalMS > 0 && !e.FoundDown()
	showsRunning := e.Operation == "start" || e.Operation == "migrate_from" || monitorFindsIt
	switch {
	case showsRunning && !e.Failed():
		m.forgetFailedStart(c.Resource)
	case e.Operation != "start":
	case e.RC == CodeNotReady: // the agent reports when it is ready
	case DiskIsFull(a.s, m, c.Resource): // that is no evidence against the node
	default:
		m.setAttribute(failedStartReport.Name(c.Resource), failedStartReport.Encode(a.time.Unix()))
	}
}

func runsOnOneNode(v *Service) bool { return v != nil && v.Kind != Clone && !v.VRRP }

// noteRepair ends a failed start if c reports that a failing validate or prerequisite passes again.
func (m *Member) noteRepair(c *AttributeChange) {
	if id, is := unpreparedReport.Key(c.Name); is && c.Delete && m.IsUnprepared(id) {
		m.forgetFailedStart(id)
	}
	id, is := validationReport.Key(c.Name)
	if is && m.Validation(id).State == ValidationFailed && validationCodec.decode(c.Value).State == ValidationPassed {
		m.forgetFailedStart(id)
	}
}

// forgetFormerStarts ends the failed starts of primitives that were removed, or would now be started
// with another agent or other parameters.
func (a *applier) forgetFormerStarts(old *Config) {
	for i := range a.s.Members {
		for _, id := range FailedStarts(&a.s.Members[i]) {
			was, now := old.FindResource(id), a.s.Config.FindResource(id)
			same := was != nil && now != nil && was.Agent == now.Agent && reflect.DeepEqual(was.Params, now.Params)
			if !same || !runsOnOneNode(a.s.Agreed().ServiceOf(id)) {
				a.member(a.s.Members[i].Name).forgetFailedStart(id)
			}
		}
	}
}

// forgetFailedStart ends that of a primitive; "" is all.
func (m *Member) forgetFailedStart(resource string) {
	m.deleteAttributes(func(name string) bool {
		id, is := failedStartReport.Key(name)
		return is && matchesResource(id, resource)
	})
}
