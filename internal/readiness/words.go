package readiness

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// List joins names as a sentence does, and counts those beyond the first few.
func List(names []string) string {
	switch n := len(names); {
	case n < 2:
		return strings.Join(names, "")
	case n > 4:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:3], ", "), n-3)
	default:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
}

// Length says how long an outage is, no more exactly than it can be known.
func Length(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 100*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 100*time.Minute:
		return fmt.Sprintf("%.1f min", d.Minutes())
	}
	return fmt.Sprintf("%.1f h", d.Hours())
}

func (o Outcome) rank() int {
	return slices.Index([]Outcome{Stays, Fewer, Restarts, Moves, Waits, Stops}, o)
}

// Lasting tells whether the service does not come back by itself.
func (o Outcome) Lasting() bool { return o == Waits || o == Stops }

// Worse tells whether e harms its service more than other, which may be nil.
func (e *Effect) Worse(other *Effect) bool {
	switch {
	case other == nil:
		return true
	case e.Outcome.Lasting() || other.Outcome.Lasting():
		return !other.Outcome.Lasting()
	case e.Outage != other.Outage:
		return e.Outage > other.Outage
	}
	return e.Outcome.rank() > other.Outcome.rank()
}

// On returns what the scenario does to a service, nil if nothing.
func (s *Scenario) On(service string) *Effect {
	if i := slices.IndexFunc(s.Effects, func(e Effect) bool { return e.Service == service }); i >= 0 {
		return &s.Effects[i]
	}
	return nil
}

// Only returns the scenario without its effects on other services.
func (s Scenario) Only(service string) Scenario {
	e := s.On(service)
	if s.Effects, s.Outcome = nil, Stays; e != nil {
		s.Effects, s.Outcome = []Effect{*e}, e.Outcome
	}
	return s
}
