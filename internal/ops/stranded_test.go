package ops

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

func TestOnlyAStoppedPrerequisiteExcusesAStrandedService(t *testing.T) {
	for name, c := range map[string]struct {
		constraints cluster.Config
		stranded    bool
	}{
		"none":           {cluster.Config{}, true},
		"order":          {cluster.Config{Orders: []cluster.Order{{First: "app", Then: "worker"}}}, false},
		"optional order": {cluster.Config{Orders: []cluster.Order{{First: "app", Then: "worker", Kind: "Optional"}}}, true},
		"colocation":     {cluster.Config{Colocations: []cluster.Colocation{{Resource: "worker", With: "app", Score: cluster.Infinity}}}, false},
		"ticket":         {cluster.Config{TicketRules: []cluster.TicketRule{{Ticket: "west", Resource: "worker"}}}, false},
		"preference":     {cluster.Config{Colocations: []cluster.Colocation{{Resource: "worker", With: "app", Score: "100"}}}, true},
	} {
		s := &cluster.State{Members: []cluster.Member{{Name: "a", Attributes: []cluster.NVPair{{Name: "standby", Value: "on"}}}}}
		c.constraints.Resources = []cluster.Resource{
			{ID: "app", Kind: cluster.Primitive, Meta: cluster.Overriding(settings.TargetRole.As("Stopped"))}, {ID: "worker", Kind: cluster.Primitive},
		}
		for _, id := range []string{"app", "worker"} {
			s.Facts.Services = append(s.Facts.Services, &cluster.ServiceFacts{Name: id, State: cluster.ServiceDown, LastOn: []string{"a"}})
		}
		if got := stranded(s.WithConfig(c.constraints), "a"); slices.Contains(got, "worker") != c.stranded || slices.Contains(got, "app") {
			t.Errorf("%s: %v", name, got)
		}
	}
}
