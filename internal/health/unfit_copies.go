package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/replication"
)

func findCopiesThatCannotServe(f *facts) []problem {
	out := findInCopies(replication.CannotServe, replication.CollationDiffers, replication.ReplayStuck)(f)
	for i, p := range out {
		if slices.ContainsFunc(f.Databases, func(d client.Database) bool { return p.object == d.ID+"@"+d.Primary }) {
			out[i].severity = critical
		}
	}
	return out
}

// findLaggingReplicas leaves out those whose problem names the cause.
func findLaggingReplicas(f *facts) []problem {
	stuck := findInCopies(replication.ReplayStuck)(f)
	return slices.DeleteFunc(findInCopies(replication.Lags)(f), func(p problem) bool {
		return slices.ContainsFunc(stuck, func(cause problem) bool { return cause.object == p.object })
	})
}
