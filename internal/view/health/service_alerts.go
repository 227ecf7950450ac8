package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/readiness"
)

// ServiceAlert is the state of a service for the recipients that select "services".
type ServiceAlert struct {
	client.NamedService
	Outage   *timeline.Outage // the newest one, if it has ended
	SeenFrom string           // the node that reports it without quorum, or ""
}

// Delay is for how long the state has to last before it is sent. A failover that ends within
// that time causes only the message of its result.
func (a ServiceAlert) Delay() time.Duration {
	if a.State == client.StateDown && !a.NeedsAction {
		return failover
	}
	return Settle
}

// IsNews reports whether recipients who have got the notice last are to get another one.
func (a ServiceAlert) IsNews(last *cluster.Notice) bool {
	if string(a.State) != last.State || !slices.Equal(a.On, last.On) || a.endedOutageAfter(last) {
		return true
	}
	hasNewRemedy := a.SeenFrom != "" && last.SeenFrom != "" && a.Remedy != last.Hint
	recoveryHasBegun := a.State == client.StateDown && !a.NeedsAction // the next message has its result
	return (hasNewRemedy || a.NeedsAction != last.NeedsAction) && !recoveryHasBegun
}

func (a ServiceAlert) endedOutageAfter(last *cluster.Notice) bool {
	isServed := len(a.On) > 0
	return isServed && a.Outage != nil && a.Outage.Began.Add(a.Outage.Took).After(last.Time)
}

// Notice returns the message that follows last, which may be nil. since is when the state began.
func (a ServiceAlert) Notice(last *cluster.Notice, since time.Time) *cluster.Notice {
	n := &cluster.Notice{
		Time: since, Kind: cluster.NoticeService, Code: string(cluster.NoticeService), Object: a.Name, Severity: a.severity(),
		Summary: a.Summary, Hint: a.Remedy, State: string(a.State), On: a.On, NeedsAction: a.NeedsAction, SeenFrom: a.SeenFrom,
	}
	if last != nil {
		n.Replaces = cluster.Replacing(last)
		n.Summary += a.changesSince(last)
	}
	return n
}

func (a ServiceAlert) severity() string {
	switch {
	case a.State == client.StateDown || a.NeedsAction:
		return critical.word()
	case a.State == client.StateAtRisk:
		return warning.word()
	}
	return "info"
}

// changesSince words the move and the outage that recipients do not know of yet.
func (a ServiceAlert) changesSince(last *cluster.Notice) (text string) {
	on, former := readiness.List(a.On), readiness.List(last.On)
	switch hasMoved := on != "" && former != "" && on != former; {
	case hasMoved && a.State == client.StateUp:
		text = " It has moved there from " + former + "."
	case hasMoved:
		text = " It has moved from " + former + " to " + on + "."
	case a.State == client.StateAtRisk:
		text = " It runs on " + on + "."
	}
	if a.endedOutageAfter(last) {
		text += fmt.Sprintf(" It was down for %s: %s.", readiness.Length(a.Outage.Took), strings.TrimRight(a.Outage.Why, "."))
	}
	return text
}

// RemovedService returns the last notice of a service that is no longer configured.
func RemovedService(last *cluster.Notice, now time.Time) *cluster.Notice {
	removed := client.NamedService{Name: last.Object, State: client.StateStopped, Summary: last.Object + " was removed from the configuration."}
	return ServiceAlert{NamedService: removed}.Notice(last, now)
}
