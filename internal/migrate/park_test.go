package migrate

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/settings"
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
