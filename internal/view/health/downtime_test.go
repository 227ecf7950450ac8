package health

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
)

func TestTheDowntimeInAMessage(t *testing.T) {
	sent := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	outage := func(least, most time.Duration, why string) []timeline.EndedOutage {
		o := timeline.Outage{Began: sent, Took: most * time.Millisecond, Why: why}
		o.Uncertain = (most - least) * time.Millisecond
		return []timeline.EndedOutage{{Outage: o}}
	}
	shop := map[string][]timeline.EndedOutage{"shop": outage(2000, 3000, "502"), "blog": outage(500, 900, "404")}
	for want, a := range map[string]ServiceAlert{
		"It was down for 1.3 s: a was lost.":              {Outages: outage(1200, 1300, "a was lost")},
		"It was down for 6.9 s to 8.9 s: closed.":         {Outages: outage(6900, 8900, "closed"), SiteOutages: shop},
		"It was down for up to 948 ms: a was lost.":       {Outages: outage(0, 948, "a was lost")},
		"The site shop was down for 2.0 s to 3.0 s: 502.": {Outages: outage(6, 6, "a handover"), SiteOutages: shop},
		"It was down for 1.0 s: hung. The site shop was down for 2.0 s to 3.0 s: 502.": {
			Outages: outage(1000, 1000, "hung"), SiteOutages: shop,
		},
	} {
		a.NamedService = client.NamedService{Name: "web", State: client.StateUp, On: []string{"a"}}
		notice := a.Notice(&cluster.Notice{Time: sent}, sent)
		if got := strings.TrimSpace(notice.Summary); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if again := a.Notice(notice, sent.Add(time.Hour)).Summary; again != "" {
			t.Errorf("the next message repeats %q", again)
		}
	}
}
