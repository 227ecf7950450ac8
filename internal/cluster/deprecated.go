package cluster

import (
	"slices"
	"time"
)

// This file has the methods that ha no longer uses. Package client exposes their types, so other
// programs may call them. They are tested there.

// DeprecatedPlacement has the functions of package placement that deprecated methods call. This
// package cannot import that one, so package client sets them.
var DeprecatedPlacement struct {
	Alone           func(*State, Incarnation, time.Time) (*Config, *Status)
	AttractsAddress func(*State, *Plan) bool
	Config          func(*State) *Config
	NodeStatus      func(*State, *Member) NodeStatus
	OfflineConfig   func(*Config) *Config
	Status          func(*State, time.Time) *Status
}

// withAgreed prepares a state that a client has decoded for placement, which compares services by
// their addresses. Otherwise each call of Agreed would make new ones.
func (s *State) withAgreed() *State {
	next := *s
	next.setConfig(s.Config)
	return &next
}

// OpenDrill returns the drill that is under way, or nil.
//
// Deprecated: Use State.OpenDrill.
func (c *Chronicle) OpenDrill() *Drill {
	n := len(c.Drills)
	if n == 0 || c.Drills[n-1].Result != "" {
		return nil
	}
	return &c.Drills[n-1]
}

// ChecksOn returns the checks of a node at the moment now, by resource.
//
// Deprecated: Use State.ChecksOn, which also knows of a maintenance until the next boot.
func (c *Config) ChecksOn(node string, now time.Time) map[string]NodeChecks {
	s := &State{Config: *c}
	return s.ChecksOn(Incarnation{Node: node}, now)
}

// ForScheduler returns a configuration that no cluster has stored as the scheduler would get it.
//
// Deprecated: The scheduler's input is internal. Use 'ha simulate'.
func (c *Config) ForScheduler() *Config { return DeprecatedPlacement.OfflineConfig(c) }

// Standby reports whether the configuration puts a node in standby.
//
// Deprecated: Use State.Standby, which also knows of a standby until the next boot.
func (c *Config) Standby(node string) bool { return c.setsMode(node, HoldStandby) }

// Monitors returns the most frequent enabled monitor of each primitive that is monitored on a node.
//
// Deprecated: Use State.Monitors, which also knows of a maintenance until the next boot.
func (e *Evaluation) Monitors(node string) map[string]Monitor {
	s := &State{Config: *e.config}
	return s.Monitors(Incarnation{Node: node}, e.eval.Now)
}

// Alone returns the scheduler's input for a node without quorum.
//
// Deprecated: The scheduler's input is internal. Use the forecast of 'ha ready'.
func (s *State) Alone(self Incarnation, now time.Time) (*Config, *Status) {
	return DeprecatedPlacement.Alone(s.withAgreed(), self, now)
}

// AttractsAddress reports whether a plan starts an instance of a clone that a virtual IP may prefer afterwards.
//
// Deprecated: Use Client.Preview to see what a request would move.
func (s *State) AttractsAddress(plan *Plan) bool {
	return DeprecatedPlacement.AttractsAddress(s.withAgreed(), plan)
}

// FailedSpare is a node on which the start of a primitive has failed without banning the node.
type FailedSpare struct {
	Resource, Node string
	Holders        []string // the nodes that run it now
}

// FailedSpares returns the failed spares of the primitives that run elsewhere.
//
// Deprecated: Use the problems in Client.Status, which cover every kind of unfit spare.
func (s *State) FailedSpares() []FailedSpare {
	var spares []FailedSpare
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			if c.Operation != "start" || c.Value == "0" || c.Value == Infinity {
				continue
			}
			r := s.Config.FindResource(ConfiguredID(c.Instance))
			if r == nil || s.Agreed().ServiceOf(r.ID) == nil {
				continue
			}
			holders := s.ActiveOn(r)
			if len(holders) > 0 && !slices.Contains(holders, m.Name) {
				spares = append(spares, FailedSpare{Resource: r.ID, Node: m.Name, Holders: holders})
			}
		}
	}
	return spares
}

// LastCrash describes the last failure of a crash loop.
//
// Deprecated: Use CrashLoop.Text.
func (s *State) LastCrash(l CrashLoop) string { return l.Text }

// NodeStatus returns a member as the scheduler sees it.
//
// Deprecated: The scheduler's input is internal. Use Client.Status.
func (s *State) NodeStatus(m *Member) NodeStatus {
	return DeprecatedPlacement.NodeStatus(s.withAgreed(), m)
}

// SchedulerConfig returns the configuration that the scheduler gets.
//
// Deprecated: The scheduler's input is internal. Use State.Config.
func (s *State) SchedulerConfig() *Config {
	return DeprecatedPlacement.Config(s.withAgreed())
}

// StartsInVain reports whether a primitive fails its checks on a node although it was restarted there.
//
// Deprecated: Use the problems in Client.Status.
func (s *State) StartsInVain(node, id string) bool {
	m := s.Member(node)
	return m != nil && s.Finding(m, id).State == CheckFailed && m.HistoryOf(id).StartedUnhealthy()
}

// Status returns the status that the scheduler gets, without Quorate and Coordinator.
//
// Deprecated: The scheduler's input is internal. Use Client.Status.
func (s *State) Status(now time.Time) *Status {
	return DeprecatedPlacement.Status(s.withAgreed(), now)
}

// StrandedBy returns the services that should run, last ran on a node that is in standby, and are down.
//
// Deprecated: Use Client.Preview of the standby, whose result lists them.
func (s *State) StrandedBy(node string) []string {
	if !s.Standby(node) {
		return nil
	}
	var services []string
	for _, v := range s.Agreed().Services() {
		behind, _ := s.Behind(v.ID)
		stopped := v.Stopped || behind != nil && behind.Stopped
		if !stopped && wentDownOn(s.Chronicle.Service(v), node) {
			services = append(services, v.ID)
		}
	}
	return services
}

// wentDownOn reports whether the current outage of a service began on a node. It leaves out a service
// that is down because something that it depends on was stopped on purpose.
func wentDownOn(r *Record, node string) bool {
	if !r.Now().Away() {
		return false
	}
	for i, span := range slices.Backward(r.Spans) {
		if !span.Away() {
			return slices.Contains(span.On, node) && r.Spans[i+1].Code != OutageReconfigured
		}
	}
	return false
}

// WithFindings returns the state as it would be if a node had reported these findings.
//
// Deprecated: it leaves out the results of the single checks.
func (s *State) WithFindings(node string, findings map[string]Finding) *State {
	m := s.Member(node)
	if m == nil {
		return s
	}
	return s.withReports(m.SetFindings(findings))
}
