package cluster

import (
	"testing"

	"linuxha/internal/cluster/settings"
)

func TestParkingLastsAsLongAsTheMaintenance(t *testing.T) {
	for _, fencing := range []string{"true", "false"} {
		change := func(maintenance string, park bool) Command {
			options := Overriding(settings.Fencing.As(fencing), settings.MaintenanceMode.As(maintenance))
			return Command{Config: &ConfigChange{Park: park, Config: Config{Options: options, Alerts: []Alert{{ID: "pager"}}}}}
		}
		w := newWorld(t, "a")
		w.s.Format = FormatParking - 1
		if w.apply(change("true", true))[0] == nil {
			t.Fatal("an older format accepts parking")
		}
		w.s.Format = FormatParking
		for i, step := range []struct {
			Command
			parked bool
		}{{change("true", true), true}, {change("true", false), true}, {change("false", false), false}, {change("true", false), false}, {change("false", true), false}} {
			w.apply(step.Command)
			if w.s.Alerting() == step.parked || w.s.Agreed().Fencing != (fencing == "true" && !step.parked) {
				t.Errorf("fencing = %s, step %d: alerts %t, fencing %t", fencing, i, w.s.Alerting(), w.s.Agreed().Fencing)
			}
		}
	}
}
