package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/policy/fitness"
)

// databaseRisk returns why a database would take no commits after the loss of one more node, or which
// of its configured copies or its archive has failed. Otherwise it returns nil.
func (f *spareFinder) databaseRisk(s *service) *diagnosis {
	d := f.Database(s.Main.ID)
	if d == nil {
		return nil
	}
	missing, failed := f.missingCopies(s, d)
	survives := d.Protected && f.survivesAnyLoss(s, d)
	switch {
	case survives && failed == nil:
		return archiveRisk(d)
	case survives:
		return new(joinObstacles(failed))
	case missing != nil:
		return new(joinObstacles(missing))
	case d.Protected:
		return &diagnosis{reason: "synchronous_min needs every replica"}
	}
	return &diagnosis{reason: "no replica is known to have every commit", fix: command("ha ready " + s.Name)}
}

// survivesAnyLoss reports whether a database takes commits without any one of its working copies.
func (f *spareFinder) survivesAnyLoss(s *service, d *client.Database) bool {
	working := map[string]cluster.Presence{}
	for _, c := range d.Copies {
		switch c.State {
		case client.CopyPrimary:
			working[c.Node] = cluster.Primary
		case client.CopyStreaming:
			working[c.Node] = cluster.Present
		}
	}
	layout := fitness.NewLayout(func(m *cluster.Member, _ string) cluster.Presence { return working[m.Name] })
	return !slices.ContainsFunc(d.Copies, func(c client.Copy) bool {
		// The fitness of the nodes is the subject of lackOfSpare.
		return f.fitness.Outlook(s.Main, layout.Without(c.Node)).Prospect > fitness.OnUnfitNodes
	})
}

// missingCopies returns the replicas that do not stream, and those of them that no administrator has
// taken out of service.
func (f *spareFinder) missingCopies(s *service, d *client.Database) (missing, failed []obstacle) {
	for _, c := range d.Copies {
		if c.State == client.CopyPrimary || c.State == client.CopyStreaming {
			continue
		}
		o := f.absence(f.Member(c.Node))
		hasFailed := o != nil && o.causedBy == nodeLost
		if o == nil {
			o = &obstacle{node: c.Node, state: "not streaming from the primary", fix: command("ha ready " + s.Name)}
			isStoppedOnPurpose := c.State == client.CopyStopped && f.Primitive(d.Resource).FailCounts[c.Node] == 0
			hasFailed = !isStoppedOnPurpose && !f.State.Restarting(d.Resource)
		}
		missing = append(missing, *o)
		if hasFailed {
			failed = append(failed, *o)
		}
	}
	return missing, failed
}

// archiveRisk returns the failure of a database's WAL archive, or nil.
func archiveRisk(d *client.Database) *diagnosis {
	for _, c := range d.Copies {
		if p, found := copyProblem(*d, c, replication.ArchiveFails); found {
			return &diagnosis{reason: "its WAL archive fails on " + c.Node, remedy: p.hint}
		}
	}
	return nil
}
