package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// RestoreDRBDFences adds to cfg the fences that were removed with a resource which it brings back.
// They replace those of a file, which are older.
func RestoreDRBDFences(removed []cluster.DRBDFence, cfg *cluster.Config) (records []AgentRecord) {
	for _, f := range removed {
		target := cluster.DRBDFenceTarget(cfg, f)
		if target == "" {
			continue
		}
		restored := retargetDRBDFence(f.Constraint, target)
		same := func(l cluster.Location) bool { return l.ID == restored.ID }
		cfg.Locations = append(slices.DeleteFunc(slices.Clone(cfg.Locations), same), restored)
		MarkLocations(cfg, func(l *cluster.Location) bool { return same(*l) })
		records = append(records, AgentRecord{Constraint: restored.ID, Outcome: RecordRestored})
	}
	return records
}

// followDRBDRename moves a fence constraint to the clone that manages the same DRBD resource in next.
func followDRBDRename(l cluster.Location, running, next *cluster.Config) cluster.Location {
	target := cluster.DRBDFenceTarget(next, cluster.DRBDFenceOf(running, l))
	if target == "" || next.FindResource(l.Resource) != nil {
		return l
	}
	return retargetDRBDFence(l, target)
}

// retargetDRBDFence returns a fence constraint for another clone. Its IDs end in the clone's name, by
// which DRBD's handler finds the constraint after the resync.
func retargetDRBDFence(l cluster.Location, clone string) cluster.Location {
	former := l.Resource
	l.Resource = clone
	rename := func(id *string) {
		if prefix, found := strings.CutSuffix(*id, "-"+former); found {
			*id = prefix + "-" + l.Resource
		}
	}
	rename(&l.ID)
	l.Rules = slices.Clone(l.Rules) // the running configuration shares them
	for k := range l.Rules {
		rule := &l.Rules[k]
		rename(&rule.ID)
		rule.Conditions = slices.Clone(rule.Conditions)
		for n := range rule.Conditions {
			if c := &rule.Conditions[n]; c.Attribute != nil {
				c.Attribute = new(*c.Attribute)
				rename(&c.Attribute.ID)
			}
		}
	}
	return l
}
