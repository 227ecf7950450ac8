package ops

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

func TestOnlyTheConfigurationExcusesAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		constraints cluster.Config
		stranded    bool
	}{
		"none":           {cluster.Config{}, true},
		"order":          {cluster.Config{Orders: []cluster.Order{{First: "app", Then: "worker"}}}, false},
		"optional order": {cluster.Config{Orders: []cluster.Order{{First: "app", Then: "worker", Kind: "Optional"}}}, true},
		"colocation":     {cluster.Config{Colocations: []cluster.Colocation{{Resource: "worker", With: "app", Score: cluster.Infinity}}}, false},
		"ticket":         {cluster.Config{TicketRules: []cluster.TicketRule{{Ticket: "west", Resource: "worker"}}}, false},
		"ban":            {cluster.Config{Locations: []cluster.Location{{ID: "l", Resource: "worker", Node: "a", Score: "-INFINITY"}}}, false},
		"preference":     {cluster.Config{Colocations: []cluster.Colocation{{Resource: "worker", With: "app", Score: "100"}}}, true},
	} {
		s := &cluster.State{Members: []cluster.Member{{Name: "a", Attributes: []cluster.NVPair{{Name: "standby", Value: "on"}}}}}
		c.constraints.Resources = []cluster.Resource{
			{ID: "app", Kind: cluster.Primitive, Meta: cluster.Overriding(settings.TargetRole.As("Stopped"))}, {ID: "worker", Kind: cluster.Primitive},
		}
		for _, id := range []string{"app", "worker"} {
			s.Facts.Services = append(s.Facts.Services, &cluster.ServiceFacts{Name: id, State: cluster.ServiceDown, LastOn: []string{"a"}})
		}
		if got := outages(s.WithConfig(c.constraints), time.Now()); slices.Contains(got, "worker") != c.stranded || slices.Contains(got, "app") {
			t.Errorf("%s: %v", name, got)
		}
	}
}
