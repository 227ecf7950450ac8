package ops

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// renameProblems rejects the renames whose restart the cluster could not complete. The former
// name would stop below its dependents, or those would stop and stay down. A new resource with
// the same agent but other parameters may be a rename too, and so may one that takes over its dependents.
func renameProblems(s *cluster.State, cfg *cluster.Config, now time.Time) (problems []config.Problem) {
	if !cfg.At(now).Cluster().StopRemoved {
		return nil
	}
	next := s.WithConfig(*cfg)
	removals := cluster.RemovalsOf(s.Grants, &s.Config, &next.Config)
	if len(removals) == 0 {
		return nil
	}
	successions := cluster.Successions(s, &s.Config, &next.Config)
	alone, dependents, reported := leftAlone(now, next, s), s.Config.Dependents(), map[string]bool{}
	for _, g := range s.Grants {
		removal, removed := removals[g.Resource]
		if !removed || reported[g.Resource] {
			continue
		}
		name, exact := removal.RenamedTo, removal.RenamedTo != ""
		if !exact {
			name = newOfSameAgent(&s.Config, &next.Config, successions[g.Resource])
		}
		absent := next.BlocksRename(&g, name)
		if name == "" {
			name = newPrerequisite(&s.Config, &next.Config, dependents(g.Resource))
		}
		if name == "" || name == g.Removal.RenamedTo {
			continue
		}
		restarted := slices.DeleteFunc(dependents(g.Resource), func(id string) bool { return next.Config.FindResource(id) == nil })
		if exact || len(restarted) > 0 {
			restarted = slices.Insert(restarted, 0, g.Resource)
		}
		p := config.Problem{At: "resource " + name}
		if i := slices.IndexFunc(restarted, func(id string) bool { return alone[id] != nil }); i >= 0 {
			held := alone[restarted[i]]
			p.Text = fmt.Sprintf("replacing %s needs a restart, but %s is unmanaged or in maintenance on %s", g.Resource, restarted[i], held.Node)
			p.Hint = "keep the name, or rename it outside maintenance; to end that, first run: " + strings.Join(held.Undo, ", ")
		} else if absent != "" {
			p.Text, p.Remark = fmt.Sprintf("if it is the same service as %s, it could run twice: that may still run on %s", g.Resource, absent), !exact
			if !exact && s.FormatInUse() >= cluster.FormatSuccessions {
				p.Text = fmt.Sprintf("it does not start yet: it may be the same service as %s, which may still run on %s", g.Resource, absent)
			}
			p.Hint = fmt.Sprintf("wait until %s is online or fenced; if it is powered off, run 'ha fence confirm %[1]s'", absent)
		} else {
			continue
		}
		problems, reported[g.Resource] = append(problems, p), true
	}
	return problems
}

// deferredStops warns of the removed resources that a maintenance keeps running.
func deferredStops(s *cluster.State, cfg *cluster.Config, now time.Time) (remarks []config.Problem) {
	next := s.WithConfig(*cfg)
	for i := range next.Members {
		m := &next.Members[i]
		if ids := next.RemovedInMaintenance(m, now); ids != nil {
			remarks = append(remarks, config.Problem{At: "node " + m.Name, Remark: true,
				Text: "removed resources keep running during maintenance: " + strings.Join(ids, ", ")})
		}
	}
	return remarks
}

// newOfSameAgent returns the first candidate that old lacks, and that has the agent of the removed resource.
func newOfSameAgent(old, next *cluster.Config, x cluster.Succession) string {
	for _, id := range x.Candidates {
		agent, _ := next.ParamsOf(next.FindResource(id))
		if agent == x.Agent && old.FindResource(id) == nil {
			return id
		}
	}
	return ""
}

// newPrerequisite returns the first resource that old lacks, and on which one of the dependents now depends.
func newPrerequisite(old, next *cluster.Config, dependents []string) string {
	dependentsOf := next.Dependents()
	wasDependent := func(id string) bool { return slices.Contains(dependents, id) }
	for _, r := range next.AddedSince(old) {
		if slices.ContainsFunc(dependentsOf(r.ID), wasDependent) {
			return r.ID
		}
	}
	return ""
}

// leftAlone returns the active primitives that are unmanaged or in maintenance in any of the states.
func leftAlone(now time.Time, states ...*cluster.State) map[string]*cluster.LeftAlone {
	found := map[string]*cluster.LeftAlone{}
	for _, s := range states {
		for i := range s.Members {
			alone := s.LeftAlone(s.Members[i].Name, now)
			for _, instance := range alone.Instances {
				found[cluster.ConfiguredID(instance)] = alone
			}
		}
	}
	return found
}
