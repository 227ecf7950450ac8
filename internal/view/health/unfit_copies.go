package health

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster/replication"
)

func findCopiesThatCannotServe(f *facts) []problem {
	return f.criticalOnPrimary(findInCopies(replication.CannotServe, replication.CollationDiffers, replication.ReplayStuck)(f))
}

func findUsedUpConnections(f *facts) []problem {
	return f.criticalOnPrimary(findInCopies(replication.NoConnections)(f))
}

// criticalOnPrimary raises the problems of the copies that clients use.
func (f *facts) criticalOnPrimary(problems []problem) []problem {
	for i, p := range problems {
		if slices.ContainsFunc(f.Databases, func(d client.Database) bool { return p.object == d.ID+"@"+d.Primary }) {
			problems[i].severity = critical
		}
	}
	return problems
}

// findLaggingReplicas leaves out those whose problem names the cause.
func findLaggingReplicas(f *facts) []problem {
	stuck := findInCopies(replication.ReplayStuck)(f)
	return slices.DeleteFunc(findInCopies(replication.Lags)(f), func(p problem) bool {
		return slices.ContainsFunc(stuck, func(cause problem) bool { return cause.object == p.object })
	})
}

// findDamagedIndexes finds one problem for a database, since all its copies have the same indexes.
func findDamagedIndexes(f *facts) (out []problem) {
	for _, d := range f.Databases {
		var texts []string
		p := problem{object: d.ID, resource: d.Resource}
		for _, c := range d.Copies {
			for _, x := range c.Findings {
				if x.Kind == string(replication.NeedsReindex) && !slices.Contains(texts, x.Text) {
					texts, p.hint = append(texts, x.Text), x.Hint
				}
			}
		}
		if p.text = d.ID + ": " + strings.Join(texts, "; "); texts != nil && f.active() {
			out = append(out, p)
		}
	}
	return out
}
