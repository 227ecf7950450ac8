package ops

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// managedIn returns the primitives that a configuration lets the cluster start and stop.
func (k Checker) managedIn(cfg *cluster.Config) map[string]bool {
	options, managed := cfg.At(k.Now), map[string]bool{}
	if !options.Cluster().Maintenance {
		cfg.EachPath(func(path []*cluster.Resource) {
			says := options.Resource(path)
			managed[path[len(path)-1].ID] = says.Managed && !says.Maintenance
		})
	}
	return managed
}

// contested returns why the cluster must not begin to manage resources: another manager is running
// them. The nodes have been asked about the changed uses, and have answered with found.
func (k Checker) contested(cfg *cluster.Config, all, changed []config.Use, found []config.Problem) (wrong []config.Problem) {
	before, after := k.managedIn(&k.State.Config), k.managedIn(cfg)
	begins := map[string]bool{}
	for _, u := range changed {
		begins[u.At] = after[u.Resource]
	}
	var resumed []config.Use
	for _, u := range all {
		if after[u.Resource] && !before[u.Resource] && !begins[u.At] && !u.Agent.IsFence() {
			resumed, begins[u.At] = append(resumed, u), true
		}
	}
	if resumed != nil {
		found = slices.Concat(found, k.Ask(cfg, resumed))
	}
	for _, p := range found {
		if p.Remark = false; p.Code == client.OtherManagerRuns && begins[p.At] && !slices.Contains(wrong, p) {
			wrong = append(wrong, p)
		}
	}
	return wrong
}

// admitDeadlines refuses a change after which the expiry of a maintenance would let two managers
// act. Nothing can refuse the expiry itself.
func (k Checker) admitDeadlines(c *cluster.ConfigChange) []config.Problem {
	var holds []cluster.Hold
	for _, d := range k.State.Deadlines {
		holds = append(holds, d.Hold)
	}
	earlier := len(holds)
	if c.Deadline != nil && c.Deadline.For > 0 {
		holds = append(holds, c.Deadline.Hold)
	}
	if !slices.ContainsFunc(holds, func(h cluster.Hold) bool { return h.Kind == cluster.HoldMaintenance }) {
		return nil
	}
	expired := func(cfg *cluster.Config, holds []cluster.Hold) *cluster.Config {
		cfg = config.Editable(cfg)
		for _, h := range holds {
			config.SetHold(cfg, h, false)
		}
		return cfg
	}
	k.State = k.State.WithConfig(*expired(&k.State.Config, holds[:earlier]))
	return k.contested(expired(&c.Config, holds), config.Uses(&c.Config), nil, nil)
}
