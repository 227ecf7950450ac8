package builtin

import (
	"time"

	"linuxha/internal/cluster"
)

// Volume describes ha:volume. It is not passed to declare until package agent implements it, so a
// configuration that names it is refused like any other unknown agent. Only the simulator runs it.
var Volume = &Description{
	Capabilities: Capabilities{ReportsFailure: true, Takes: 200 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.VolumeAgent,
		Version: "1.1",
		Short:   "A disk that DRBD mirrors between two nodes",
		Long: "Runs one copy of a mirrored volume as an instance of a promotable clone. The cluster records which copies " +
			"have every acknowledged write, and promotes only one of those.",
		Actions: []cluster.AdvisedAction{
			{Name: "start", Timeout: time.Minute},
			{Name: "stop", Timeout: time.Minute},
			{Name: "promote", Timeout: time.Minute},
			{Name: "demote", Timeout: time.Minute},
			{Name: "monitor", Timeout: 20 * time.Second, Interval: 11 * time.Second},
			{Name: "monitor", Timeout: 20 * time.Second, Interval: 10 * time.Second, Role: "Promoted"},
			{Name: "validate-all", Timeout: 20 * time.Second},
			{Name: "meta-data", Timeout: 5 * time.Second},
		},
	},
}
