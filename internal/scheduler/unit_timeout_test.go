package scheduler_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

func TestUnitTimeoutIsOnlyADefault(t *testing.T) {
	for _, c := range []struct {
		name, class, operations string
		origin                  cluster.Origin
		want                    time.Duration
	}{
		{"unit", "systemd", "", cluster.OriginNative, cluster.MaxUnitTimeout},
		{"configured", "systemd", `<operations><op id="s" name="start" interval="0" timeout="5s"/></operations>`, cluster.OriginNative, 5 * time.Second},
		{"recorded CIB", "systemd", "", cluster.OriginCIB, 20 * time.Second},
		{"init script", "lsb", "", cluster.OriginNative, 20 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := strings.Replace(situation("", c.operations, "", ""), `id="web" class="ocf" provider="pacemaker"`, `id="web" class="`+c.class+`"`, 1)
			in, err := cib.Parse(doc, cib.Options{})
			if err != nil {
				t.Fatal(err)
			}
			in.Config.Origin = c.origin
			plan, err := scheduler.Schedule(&in.Config, &in.Status, time.Time{}, scheduler.Options{})
			if err != nil {
				t.Fatal(err)
			}
			i := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Resource == "web" && a.Kind == cluster.ActionStart })
			start := plan.Actions[i]
			if marked := slices.Contains(start.Meta, cluster.UnitTimeout); start.Timeout != c.want || marked != (c.want == cluster.MaxUnitTimeout) {
				t.Errorf("timeout %v with %v, want %v", start.Timeout, start.Meta, c.want)
			}
			if _, byUnit := in.Config.At(time.Time{}).Timeout(in.Config.FindResource("web"), "start"); byUnit != (c.want == cluster.MaxUnitTimeout) {
				t.Errorf("the evaluation of the configuration disagrees: %t", byUnit)
			}
		})
	}
}

func TestADatabaseHasTimeForItsCheckpoint(t *testing.T) {
	cfg, err := config.Parse(config.Source{Name: "db", Text: []byte(`postgres "db" { address = "10.0.0.100/24" }`)})
	if err != nil {
		t.Fatal(err)
	}
	server := cfg.FindResource(config.ServerOf("db"))
	history := cluster.ResourceHistory{ID: server.ID, Agent: server.Agent}
	history.Record(cluster.HistoryEntry{Operation: "monitor", CallID: 1})
	config.SetMeta(cfg.FindResource("db"), config.TargetRole, config.ByHand("Stopped"))
	s := &cluster.State{Config: *cfg, Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline, Reported: true, History: []cluster.ResourceHistory{history}}}}
	status := placement.Status(s, time.Time{})
	status.Quorate = true
	plan, err := scheduler.Schedule(placement.Config(s), status, time.Time{}, scheduler.Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionStop })
	if i < 0 || plan.Actions[i].Timeout != 2*time.Minute {
		t.Errorf("%+v", plan.Actions)
	}
}
