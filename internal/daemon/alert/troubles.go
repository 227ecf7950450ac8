package alert

import (
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// subject is what makes a trouble the same one while its text changes.
type subject struct{ code, object string }

func subjectOf(n *cluster.Notice) subject { return subject{n.Code, n.Object} }

// tracker compares what the leader sees with what is open in the outbox.
type tracker struct {
	differs  map[subject]time.Time // since when
	services serviceWatch
	looked   time.Time
	views    status.Cache
}

// lookPause is the least time between two looks, because a status of many resources is not cheap.
const lookPause = time.Second

// look returns what has differed for long enough.
func (t *tracker) look(s *cluster.State, l *event.Local, now time.Time) (changes []cluster.OutboxChange) {
	if !leads(l) || !s.Alerting() || s.Stop != nil {
		t.differs, t.services = nil, serviceWatch{}
		return nil
	}
	if now.Sub(t.looked) < lookPause {
		return nil
	}
	t.looked = now
	report := sync.OnceValue(func() *health.Report { return health.ForAlerts(t.views.Of(s, l, now)) })
	var alerts []health.Alert
	if slices.ContainsFunc(s.Config.Alerts, selectsTroubles) {
		alerts = report().Alerts()
	}
	changes = t.troubleNews(s, alerts, now)
	if !cluster.SelectsServices(s) {
		t.services = serviceWatch{}
		return changes
	}
	states := t.services.look(s, report().Services(), "", now)
	return append(changes, serviceNews(&s.Outbox, states, now)...)
}

func selectsTroubles(a cluster.Alert) bool {
	return a.Selects(&cluster.Notice{Kind: cluster.NoticeTrouble})
}

func (t *tracker) troubleNews(s *cluster.State, alerts []health.Alert, now time.Time) (changes []cluster.OutboxChange) {
	before := t.differs
	t.differs = map[subject]time.Time{}
	since := func(n *cluster.Notice) time.Time {
		key := subjectOf(n)
		if t.differs[key] = before[key]; before[key].IsZero() {
			t.differs[key] = now
		}
		return t.differs[key]
	}
	open, present := map[subject]*cluster.Notice{}, map[subject]bool{}
	for _, n := range s.Outbox.Open {
		open[subjectOf(n)] = n
	}
	for _, a := range alerts {
		key := subjectOf(a.Notice)
		present[key] = true
		escalates := open[key] != nil && a.Escalates(open[key])
		if open[key] != nil && !escalates {
			continue
		}
		if a.Time = since(a.Notice); now.Sub(a.Time) < a.Delay {
			continue
		}
		if escalates { // the outbox holds one alert for each subject, so the error replaces the warning
			changes = append(changes, cluster.OutboxChange{Resolved: &cluster.Notice{Code: a.Code, Object: a.Object, Time: a.Time}})
		}
		changes = append(changes, cluster.OutboxChange{Trouble: a.Notice})
	}
	for _, n := range s.Outbox.Open {
		if !present[subjectOf(n)] && now.Sub(since(n)) >= health.Settle {
			changes = append(changes, cluster.OutboxChange{Resolved: &cluster.Notice{Code: n.Code, Object: n.Object, Time: since(n)}})
		}
	}
	return changes
}
