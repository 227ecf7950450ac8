// Package builtin describes the built-in agents ("ha:NAME"), one file each: their parameters,
// actions and capabilities. It is plain data, so the deterministic packages can import it. The
// implementations are below internal/agent.
package builtin

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// Description is what every node knows of a built-in agent without running it. It is read-only.
type Description struct {
	cluster.AgentMetadata
	Capabilities
}

// Capabilities are the promises that other packages rely on. The zero value promises nothing,
// and is right for an agent that is slow, polled, or consults the cluster.
type Capabilities struct {
	// IgnoresState: its operations do not read the replicated state, so the leader need not
	// commit earlier results before it starts them.
	IgnoresState bool
	// ReportsFailure: it sends a notice when the resource fails, without waiting for a monitor.
	ReportsFailure bool
	// ProvidesNothing: a start supplies no files or interfaces to the resources that follow.
	ProvidesNothing bool
	// VirtualIP: it puts its parameter "address" on the interface "link", and fails
	// CarrierGrace after that interface has lost its carrier.
	VirtualIP bool
	// StartFile names a parameter that only a start needs. If it is a file that cannot be read, the
	// agent still finds, monitors and stops the resource.
	StartFile string
	// Migrations is how many live migrations may leave a node at once, unless migration-limit
	// is set; 0: any number.
	Migrations int
	// Logs: it runs under ha:process, which keeps its output for 'ha resource logs'.
	Logs bool
	// Takes is how long forecasts expect an operation to take until it was measured; 0: unknown.
	Takes time.Duration
}

var all []*Description // by name

// declare gives each action its default timeout, so that an agent cannot advise another one.
func declare(d Description) *Description {
	d.Actions = slices.Clone(d.Actions)
	for i := range d.Actions {
		d.Actions[i].Timeout = cluster.DefaultTimeout(d.Agent, d.Actions[i].Name)
	}
	all = append(all, &d)
	slices.SortFunc(all, func(a, b *Description) int { return strings.Compare(a.Agent.Type, b.Agent.Type) })
	return &d
}

// All returns the descriptions, sorted by name.
func All() []*Description { return all }

// Types returns the names of the agents, without "ha:".
func Types() []string {
	names := make([]string, len(all))
	for i, d := range all {
		names[i] = d.Agent.Type
	}
	return names
}

// Describe returns the description of an agent, or nil if no such agent is built in.
func Describe(agent cluster.Agent) *Description {
	for _, d := range all {
		if d.Agent == agent {
			return d
		}
	}
	return nil
}

// CapabilitiesOf returns those of any agent. One that is not built in has none.
func CapabilitiesOf(agent cluster.Agent) Capabilities {
	if d := Describe(agent); d != nil {
		return d.Capabilities
	}
	return Capabilities{}
}
