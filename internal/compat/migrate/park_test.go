package migrate

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

func TestUnparkedRestoresSettingsAndKeepsLaterChanges(t *testing.T) {
	edited := func(cfg *cluster.Config) *cluster.Config {
		cfg = withMaintenance(cfg, false)
		config.SetOption(cfg, "batch-limit", cluster.NVPair{Value: "7"})
		return cfg
	}
	for _, fencing := range []string{"", "true", "false"} {
		before := &cluster.Config{Watchdog: &cluster.Watchdog{}, Alerts: []cluster.Alert{{ID: "pager"}}}
		config.SetOption(before, settings.Fencing.Name, cluster.NVPair{Value: fencing})
		config.SetOption(before, "batch-limit", cluster.NVPair{Value: "3"})
		now, want := edited(parked(before)), string(config.Format(edited(before)))
		for name, cfg := range map[string]*cluster.Config{
			"once":           unparked(now, before),
			"restored twice": unparked(unparked(now, before), before),
			"parked twice":   unparked(unparked(parked(now), now), before),
		} {
			if got := string(config.Format(withMaintenance(cfg, false))); got != want {
				t.Errorf("%s, fencing %q: got\n%s\nwant\n%s", name, fencing, got, want)
			}
		}
	}
}

func TestParkingKeepsTheRecordsOfAgentsInTheirSet(t *testing.T) {
	record := cluster.NVPair{ID: cluster.ByAgent, Name: "db_REPL_INFO", Value: "alpha"}
	cfg := &cluster.Config{Options: []cluster.AttrSet{{ID: "mysql_replication", Pairs: []cluster.NVPair{record}}}}
	for _, got := range []*cluster.Config{parked(cfg), unparked(parked(cfg), &cluster.Config{})} {
		if r := config.KeepProperties(got, &cluster.Config{}); len(r) != 1 || r[0].Set != "mysql_replication" || r[0].Value != "alpha" {
			t.Errorf("the records are %+v", r)
		}
	}
}
