package labtest

import (
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"linuxha/client"
)

// loadCodes are the warnings that other tests cause by loading the machine.
const loadCodes = "slow-disk,slow-loop,slow-heartbeat,heartbeats-dropped"

// Check is the subcommand "check" without the warnings about load.
const Check = "check --ignore " + loadCodes

// Warnings returns those of a status that are not about load.
func Warnings(s *client.Status) []client.Warning {
	return slices.DeleteFunc(slices.Clone(s.Warnings), func(w client.Warning) bool {
		return slices.Contains(strings.Split(loadCodes, ","), w.Code)
	})
}

const (
	// saturation is the percentage of the last ten seconds in which a process has waited for a CPU. Beyond it, the
	// daemons of the running labs, with their high priority, starve their own services and clients.
	saturation = 85
	// longestAdmission keeps a machine that other work saturates from holding up a test for ever.
	longestAdmission = 2 * time.Minute
)

// awaitCapacity delays a further lab while the machine is saturated, so that a slow one runs fewer at a time.
func awaitCapacity() {
	for end := time.Now().Add(longestAdmission); isSaturated() && time.Now().Before(end); {
		time.Sleep(time.Second)
	}
}

// isSaturated is false on a kernel without pressure stall information.
func isSaturated() bool {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}
	cpu, err := proc.PSIStatsForResource("cpu")
	return err == nil && cpu.Some != nil && cpu.Some.Avg10 > saturation
}
