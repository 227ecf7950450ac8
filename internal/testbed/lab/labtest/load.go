package labtest

import (
	"slices"
	"strings"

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
