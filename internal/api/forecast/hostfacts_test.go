package forecast

import (
	"context"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

type answering struct {
	Source
	answers map[string]NodeAnswer
}

func (a answering) CheckAgents(context.Context, map[string][]cluster.AgentUse) map[string]NodeAnswer {
	return a.answers
}

func TestTheLastReportStandsForANodeThatDoesNotAnswer(t *testing.T) {
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(`resource "nginx" { agent = "systemd:nginx" }`)})
	if err != nil {
		t.Fatal(err)
	}
	masked := []cluster.NVPair{{Name: "#unprepared-nginx", Value: "true"}}
	state := &cluster.State{Config: *cfg, Members: []cluster.Member{{Name: "busy"}, {Name: "masked", Attributes: masked}, {Name: "repaired", Attributes: masked}}}
	late := NodeAnswer{Err: context.DeadlineExceeded}
	nodes := answering{answers: map[string]NodeAnswer{"busy": late, "masked": late, "repaired": {}}}
	unable := inability(t.Context(), nodes, state, config.Uses(cfg), []string{"busy", "masked", "repaired"})
	if len(unable) != 1 || unable[readiness.Place{Resource: "nginx", Node: "masked"}] == "" {
		t.Errorf("unable: %v", unable)
	}
}
