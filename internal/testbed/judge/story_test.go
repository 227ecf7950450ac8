package judge

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// A story is a record that a test writes. It begins with two minutes in which the service "web" serves its
// sites "shop" and "blog", and the nodes "a" and "b" say so. Its fault is noticed in 2 s, so D is 4 s.
type story struct{ Record }

const storyEnd = 120

func sec(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

func within(at time.Duration, from, until float64) bool { return sec(from) <= at && at < sec(until) }

func newStory() *story {
	s := &story{Record{End: sec(storyEnd)}}
	s.Steps = []Step{{Text: "fault", Detection: sec(2)}}
	s.History = []History{{At: s.End, Service: "web"}}
	for _, site := range []string{"shop", "blog"} {
		c := Client{Service: "web", Name: site, Site: site}
		for at := time.Duration(0); at < s.End; at += requestPause {
			c.Requests = append(c.Requests, Request{At: at, Done: at + time.Millisecond})
		}
		s.Clients = append(s.Clients, c)
	}
	for at := time.Duration(0); at < s.End; at += time.Second {
		for _, node := range []string{"a", "b"} {
			s.Statuses = append(s.Statuses, Status{At: at, Done: at, Node: node, Quorate: true})
		}
	}
	return s.says(0, storyEnd, Service{State: Up, On: []string{"a"}})
}

const requestPause = 100 * time.Millisecond

// requests changes those to some sites, or to all.
func (s *story) requests(from, until float64, sites []string, change func(*Request)) *story {
	for _, c := range s.Clients {
		for i := range c.Requests {
			if within(c.Requests[i].At, from, until) && (sites == nil || slices.Contains(sites, c.Site)) {
				change(&c.Requests[i])
			}
		}
	}
	return s
}

func (s *story) fails(from, until float64, sites ...string) *story {
	return s.requests(from, until, sites, func(x *Request) { x.Error = "refused" })
}

// waits lets requests succeed, but only at the end of the period.
func (s *story) waits(from, until float64) *story {
	return s.requests(from, until, nil, func(x *Request) { x.Done = sec(until) })
}

// statuses changes those of some nodes, or of all.
func (s *story) statuses(from, until float64, nodes []string, change func(*Status)) *story {
	for i, status := range s.Statuses {
		if within(status.At, from, until) && (nodes == nil || slices.Contains(nodes, status.Node)) {
			change(&s.Statuses[i])
		}
	}
	return s
}

func (s *story) says(from, until float64, x Service, nodes ...string) *story {
	return s.statuses(from, until, nodes, func(status *Status) {
		status.Headline, status.Services = "web is "+string(x.State)+".", map[string]Service{"web": x}
	})
}

func (s *story) lacksQuorum(from, until float64, nodes ...string) *story {
	return s.statuses(from, until, nodes, func(status *Status) { status.Quorate = false })
}

func (s *story) isSilent(from, until float64, nodes ...string) *story {
	return s.statuses(from, until, nodes, func(status *Status) { status.Headline, status.Services = "", nil })
}

// sends delivers a message 3 s after the time that it bears.
func (s *story) sends(at float64, state State, summary string) *story {
	id := fmt.Sprint(len(s.Messages))
	s.Messages = append(s.Messages, Message{At: sec(at), Since: sec(at - 3), ID: id, Service: "web", State: state, Summary: summary})
	return s
}

// alerts posts a critical alert that fires until a time. Alerts with the same label are one for the pager.
func (s *story) alerts(at, ends float64, label string) *story {
	labels := map[string]string{"severity": "critical", "what": label}
	s.Alerts = append(s.Alerts, Alert{At: sec(at), Ends: sec(ends), Service: "web", Labels: labels})
	return s
}

func (s *story) records(site string, began, least, most float64) *story {
	s.History[0].Outages = append(s.History[0].Outages, Outage{Site: site, Began: sec(began), Least: sec(least), Most: sec(most)})
	return s
}

func (s *story) recordsUnknown(from, until float64) *story {
	s.History[0].Unknown = append(s.History[0].Unknown, Period{sec(from), sec(until)})
	return s
}

// takes adds a step that runs from 10 to 11 s, and has settled at 40 s.
func (s *story) takes(step Step) *story {
	step.At, step.Done, step.Settled = sec(10), sec(11), sec(40)
	s.Steps = append(s.Steps, step)
	return s
}

func (s *story) with(change func(*Record)) *story {
	change(&s.Record)
	return s
}

// cases maps the name of each story to the findings that it must have for one rule.
type cases map[string]struct {
	story *story
	want  string
}

func (all cases) judge(t *testing.T, rule Rule) {
	t.Helper()
	for name, c := range all {
		var got string
		findings := slices.DeleteFunc(Judge(&c.story.Record), func(f Finding) bool { return f.Rule != rule })
		for _, f := range findings {
			got += " " + f.Name()
		}
		if got != c.want && got != " "+c.want {
			t.Errorf("%s: got %q, want %q\n%s", name, findings, c.want, c.story.Timeline())
		}
	}
}

var (
	down      = Service{State: Down}
	needsYou  = Service{State: Down, NeedsAction: true}
	atRisk    = Service{State: AtRisk, On: []string{"a"}}
	someSites = Service{State: AtRisk, NeedsAction: true, Partial: true}
	unknown   = Service{State: Unknown}
	stopped   = Service{State: Stopped}
)
