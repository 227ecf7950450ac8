package history

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// The history stores the holders' statements as they arrive, which may be long after the time that they
// describe. Package timeline lays them over the spans.

// keepStatements stores those of an event. None can be about a time after its commit.
func (c *recorder) keepStatements(e *cluster.Event) {
	untilNow := func(t time.Time) time.Time { return cluster.Earlier(t, c.time) }
	for _, x := range cluster.StatementsIn(e) {
		if x.From.IsZero() || !c.isConfigured(x) {
			continue
		}
		x = cluster.MapTimes(x, untilNow)
		x.Why = cluster.Shortened(x.Why)
		isReplaced := func(old cluster.Statement) bool { return old.Node == x.Node && old.ID == x.ID }
		others := slices.DeleteFunc(slices.Clone(c.Statements[x.Resource]), isReplaced)
		c.setStatements(x.Resource, appendWithin(others, c.spansEach(), x))
	}
}

// isConfigured reports whether the resource of a statement still exists, and its site is still checked.
func (c *recorder) isConfigured(x cluster.Statement) bool {
	n := cluster.NamedServiceOf(c.s, x.Resource)
	if n == nil {
		return false
	}
	return x.Site == "" || c.isChecked(cluster.SiteRecordName(n.Main.ID, x.Site))
}

func (c *recorder) setStatements(resource string, statements []cluster.Statement) {
	all := map[string][]cluster.Statement{}
	maps.Copy(all, c.Statements)
	all[resource] = statements
	if len(statements) == 0 {
		delete(all, resource)
	}
	c.Statements = all
}

// dropStatements deletes the statements that match.
func (c *recorder) dropStatements(matches func(cluster.Statement) bool) {
	for resource, statements := range c.Statements {
		if slices.ContainsFunc(statements, matches) {
			c.setStatements(resource, slices.DeleteFunc(slices.Clone(statements), matches))
		}
	}
}

// endFailures ends the failures that an incarnation has left open, or moves their end to an earlier moment.
func (c *recorder) endFailures(node, cause string, end time.Time) {
	isLeftOpen := func(x cluster.Statement) bool {
		return x.Node == node && (x.To.IsZero() || x.EndedBy == cause)
	}
	for resource, statements := range c.Statements {
		if !slices.ContainsFunc(statements, isLeftOpen) {
			continue
		}
		statements = slices.Clone(statements)
		for i, x := range statements {
			if isLeftOpen(x) && (x.To.IsZero() || end.Before(x.To)) {
				x.To, x.EndedBy = cluster.Later(x.From, end), cause
				x.Latest = x.To
				statements[i] = x
			}
		}
		c.setStatements(resource, statements)
	}
}

// lastServiceOf returns until when a node has said that it serves, which can be after its last heartbeat.
func (c *recorder) lastServiceOf(node string) (last time.Time) {
	for _, statements := range c.Statements {
		for _, x := range statements {
			if x.Node == node && x.Serves {
				last = cluster.Later(last, x.To)
			}
		}
	}
	return last
}
