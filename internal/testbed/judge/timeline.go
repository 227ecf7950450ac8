package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// timeline collects the lines that describe a record.
type timeline struct {
	lines []line
	last  map[string]string // by subject
}

type line struct {
	at   time.Duration
	text string
}

func (t *timeline) add(at time.Duration, format string, args ...any) {
	t.lines = append(t.lines, line{at, fmt.Sprintf(format, args...)})
}

// note adds a line if the state of a subject has changed.
func (t *timeline) note(at time.Duration, subject, state string) {
	if t.last[subject] != state {
		t.add(at, "%s: %s", subject, state)
		t.last[subject] = state
	}
}

// Timeline lists the steps of a record, and every change that was observed.
func (r *Record) Timeline() string {
	t := &timeline{last: map[string]string{}}
	t.add(r.Begin, "BEGIN")
	t.add(r.End, "END; the observer was at most %v late", r.Late.Round(time.Millisecond))
	for _, step := range r.Steps {
		t.add(step.At, "STEP %s", step.Text)
	}
	r.describeClients(t)
	r.describeStatements(t)

	slices.SortFunc(t.lines, func(a, b line) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.text, b.text)) })
	var text strings.Builder
	for _, l := range t.lines {
		if l.at >= r.Begin {
			fmt.Fprintf(&text, "%6.1f s  %.250s\n", l.at.Seconds(), l.text)
		}
	}
	return text.String()
}

func (r *Record) describeClients(t *timeline) {
	for _, c := range r.Clients {
		for _, x := range c.Requests {
			t.note(x.At, "cluster, "+c.Name, cmp.Or(x.Error, "served"))
			t.note(x.At, "reference, "+c.Name, cmp.Or(x.ReferenceError, "served"))
		}
	}
	for _, c := range r.Comparisons {
		for name, answers := range c.Answers {
			for node, failure := range answers.Nodes {
				t.note(c.At, node+", "+name, cmp.Or(failure, "served"))
			}
		}
	}
}

func (r *Record) describeStatements(t *timeline) {
	for _, status := range r.Statuses {
		t.note(status.At, "ha status on "+status.Node, cmp.Or(status.Headline, "no answer"))
	}
	for _, check := range r.Checks {
		t.note(check.At, "ha check on "+check.Node, cmp.Or(check.Text, "no answer"))
	}
	for _, ready := range r.Readies {
		t.note(ready.At, "ha ready on "+ready.Node, fmt.Sprint("green=", ready.Green))
	}
	for _, m := range r.Messages {
		t.add(m.At, "message %.6s: %s", m.ID, m.Summary)
	}
	for _, service := range r.Services() {
		for _, p := range r.pages(service) {
			t.add(p.From, "page: %s is %s", service, p.state)
		}
	}
	for _, h := range r.History {
		for _, o := range h.Outages {
			t.add(o.Began, "recorded: %s down for %v: %s", cmp.Or(o.Site, h.Service), bounds{o.Least, o.Most}, o.Why)
		}
		for _, p := range h.Unknown {
			t.add(p.From, "recorded: %s unknown for %s", h.Service, seconds(p.length()))
		}
	}
}
