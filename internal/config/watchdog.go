package config

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// CheckWatchdog warns of a timeout that defeats the tolerance of the detection.
func CheckWatchdog(cfg *cluster.Config) []Problem {
	least := cluster.LeastWatchdogTimeout(cfg.Detection)
	if cfg.Watchdog == nil || cfg.Watchdog.Timeout >= least {
		return nil
	}
	return []Problem{{
		At: "cluster " + cfg.Name, Member: "watchdog", Remark: true,
		Text: fmt.Sprintf("the watchdog's timeout of %s resets a host during a stall that the dead time of %s would tolerate",
			settings.DurationText(cfg.Watchdog.Timeout), settings.DurationText(cfg.Detection.Resolve().DeadTime)),
		Hint: "set it to at least " + settings.DurationText(least),
	}}
}
