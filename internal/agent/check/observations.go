package check

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Observations returns what the checks of the active instances have seen, by resource.
func (s *Supervisor) Observations() map[string]cluster.Observations {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[string]cluster.Observations{}
	for resource, instances := range s.instances {
		seen := cluster.Observations{}
		for _, name := range slices.Sorted(maps.Keys(instances)) {
			maps.Copy(seen, instances[name].observed)
		}
		if len(seen) > 0 {
			all[resource] = seen
		}
	}
	return all
}

// observe records the pass of a check, and reports whether that differs from the last one.
func (i *instance) observe(w *watch, o outcome) (differs bool) {
	if w.TCP != "" {
		return false
	}
	key := w.recent.Key
	seen := cluster.Observation{Verifies: o.verdict != empty && !settings.IsLiveness(w.Check), Expires: o.expires}
	last, known := i.observed[key]
	if i.observed == nil {
		i.observed = cluster.Observations{}
	}
	i.observed[key] = seen
	return !known || last.Verifies != seen.Verifies || !last.Expires.Equal(seen.Expires)
}

// forgetObservations drops those of a stopped instance, and of the checks that no longer apply to it.
func (i *instance) forgetObservations(checks []cluster.Check) {
	maps.DeleteFunc(i.observed, func(key string, _ cluster.Observation) bool {
		applies := func(c cluster.Check) bool { return c.AppliesTo(i.promoted) && cluster.CheckKey(c) == key }
		return !i.active || !slices.ContainsFunc(checks, applies)
	})
}
