package health

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster/replication"
)

// findInCopies returns a function that finds one problem for each copy with findings of the kinds.
func findInCopies(kinds ...replication.FindingKind) func(*facts) []problem {
	return func(f *facts) (out []problem) {
		for _, d := range f.Databases {
			for _, c := range d.Copies {
				if p, found := copyProblem(d, c, kinds...); found && f.active() {
					out = append(out, p)
				}
			}
		}
		return out
	}
}

func findNotInForce(f *facts) []problem { return findInCopies(replication.NotInForce)(f) }

func copyProblem(d client.Database, c client.Copy, kinds ...replication.FindingKind) (p problem, found bool) {
	var texts, hints []string
	for _, x := range c.Findings {
		if !slices.Contains(kinds, replication.FindingKind(x.Kind)) {
			continue
		}
		if texts = append(texts, x.Text); x.Hint != "" && !slices.Contains(hints, x.Hint) {
			hints = append(hints, x.Hint)
		}
	}
	return problem{
		object: d.ID + "@" + c.Node, resource: d.Resource,
		text: fmt.Sprintf("%s on %s: %s", d.ID, c.Node, strings.Join(texts, "; ")), hint: strings.Join(hints, "; "),
	}, texts != nil
}
