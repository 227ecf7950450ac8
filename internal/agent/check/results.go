package check

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/traffic"
)

// Reports returns the worst result of each check, for the resources that have any finding.
func (s *Supervisor) Reports() map[string]cluster.CheckReport {
	s.mu.Lock()
	defer s.mu.Unlock()
	reports := map[string]cluster.CheckReport{}
	for resource, instances := range s.instances {
		worst := findings{}
		for _, name := range slices.Sorted(maps.Keys(instances)) {
			for _, r := range instances[name].findings() {
				worst.add(r)
			}
		}
		if s.isUpgrading(resource) {
			worst.add(stoppedForUpgrade)
			reports[resource] = cluster.CheckReport{Results: worst.sorted(), Silent: true}
		} else if len(worst) > 0 {
			best := s.best(resource)
			reports[resource] = cluster.CheckReport{Results: worst.sorted(), Serves: best.Serves(), Silent: best.Silent()}
		}
	}
	return reports
}

// Results returns those of a service with these primitives, for the comparison with other nodes.
func (s *Supervisor) Results(parts []string) traffic.Results {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := traffic.Results{Taken: time.Now(), Runs: true}
	for _, part := range parts {
		r := s.best(part)
		all.Runs = all.Runs && r.Runs && !s.isUpgrading(part)
		all.Paused = all.Paused || r.Paused
		all.Checks = append(all.Checks, r.Checks...)
		all.Started = cluster.Later(all.Started, r.Started)
		all.Probed = cluster.Later(all.Probed, r.Probed)
	}
	return all
}

// best returns the results of the active instance of a primitive that fails the fewest checks.
func (s *Supervisor) best(resource string) (best traffic.Results) {
	for _, i := range s.instances[resource] {
		if r := i.results(); r.Runs && (!best.Runs || len(r.Failed()) < len(best.Failed())) {
			best = r
		}
	}
	return best
}

func (i *instance) results() traffic.Results {
	r := traffic.Results{Runs: i.active, Paused: i.paused, Started: i.ended, Probed: i.probed, Checks: slices.Clone(i.suspended)}
	for _, w := range i.watches {
		r.Checks = append(r.Checks, w.summary())
	}
	return r
}

// retryGap is the least time between two probes of a check that peers ask for.
const retryGap = 50 * time.Millisecond

// Retry probes the checks with these keys at once, and waits for their results until ctx ends. It
// leaves out those whose last probe has failed, which would reach their fall too soon.
func (s *Supervisor) Retry(ctx context.Context, parts, keys []string) {
	var probes []chan struct{}
	s.mu.Lock()
	for _, part := range parts {
		for _, i := range s.instances[part] {
			for _, w := range i.watches {
				if slices.Contains(keys, w.recent.Key) && w.healthy() && w.fails == 0 {
					probes = append(probes, w.retryNow())
				}
			}
		}
	}
	s.mu.Unlock()
	for _, ended := range probes {
		select {
		case <-ended:
		case <-ctx.Done():
		}
	}
}

// retryNow returns a channel that is closed after a probe that has not begun yet.
func (w *watch) retryNow() chan struct{} {
	if w.retried == nil {
		w.retried = make(chan struct{})
		w.retry <- struct{}{}
	}
	return w.retried
}

// findings are the results of the checks that do not simply pass, by key.
type findings map[string]cluster.CheckResult

func (all findings) of(key string) cluster.Finding {
	return cluster.Finding{State: all[key].State, Reason: all[key].Reason}
}

// add keeps the worse of two results of a check.
func (all findings) add(r cluster.CheckResult) {
	if (cluster.Finding{State: r.State}).Worse(all.of(r.Key)) {
		all[r.Key] = r
	}
}

func (all findings) sorted() []cluster.CheckResult {
	return slices.SortedFunc(maps.Values(all), func(a, b cluster.CheckResult) int { return cmp.Compare(a.Key, b.Key) })
}

func (i *instance) findings() findings {
	all := findings{}
	maps.Copy(all, i.last)
	for c, w := range i.watches {
		if w.finding.State != "" {
			all.add(resultOf(c, w.finding))
		}
	}
	return all
}

func resultOf(c cluster.Check, f cluster.Finding) cluster.CheckResult {
	return cluster.CheckResult{Key: cluster.CheckKey(c), Name: cluster.CheckName(c), State: f.State, Reason: f.Reason}
}

// FailedOutput returns what the commands have printed whose last probe of a primitive has failed, each
// after its reason. It may hold secrets, so it is only for administrators.
func (s *Supervisor) FailedOutput(resource string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var texts []string
	for _, i := range s.instances[resource] {
		for _, w := range i.watches {
			if w.Command != "" && w.latest != "" {
				texts = append(texts, "a health check fails: "+w.latest+"\n"+cmp.Or(w.output, "(no output)")+"\n")
			}
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, "")
}

// HasCommand reports whether a command checks a primitive on this node.
func (s *Supervisor) HasCommand(resource string) bool {
	return slices.ContainsFunc(s.o.Checks()[resource].Checks, settings.RunsCommand)
}
