package api

import (
	"context"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// overloaded is a daemon on some of whose nodes the checks time out.
type overloaded struct {
	running
	late []string
}

func (d *overloaded) CheckAgents(context.Context, map[string][]cluster.AgentUse) map[string]NodeAnswer {
	answers := map[string]NodeAnswer{"alpha": {}, "beta": {}}
	for _, node := range d.late {
		answers[node] = NodeAnswer{Err: context.DeadlineExceeded}
	}
	return answers
}

func TestADatabaseIsNotAcceptedUnchecked(t *testing.T) {
	const database = "postgres \"db\" {\n}\n"
	for _, c := range []struct {
		text           string
		late           []string
		isNew, refused bool
	}{
		{database, nil, true, false},
		{database, []string{"beta"}, true, true},
		{database, []string{"beta"}, false, false},
		{database, []string{"alpha", "beta"}, false, true},
		{services(1), []string{"alpha", "beta"}, true, false},
	} {
		cfg := parse(t, c.text)
		uses := config.Uses(cfg)
		uses[0].New = c.isNew
		s := &server{Daemon: &overloaded{late: c.late}}
		problems := s.ask(t.Context(), situation(t, power), cfg, uses)
		if slices.ContainsFunc(problems, func(p config.Problem) bool { return !p.Remark }) != c.refused {
			t.Errorf("%+v: %+v", c, problems)
		}
	}
}
