package top

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// This file shows health checks, VRRP addresses and balancers.

// addressMark is a node's part in a VRRP address; nil if it has none, or has failed.
func addressMark(r *client.Resource, node string) line {
	holds := func(i client.Instance) bool { return i.Node == node && i.Failed == "" && !i.Stopping && !i.Unknown }
	switch {
	case r.Takeover == "" || r.Maintenance:
	case slices.ContainsFunc(r.On, holds):
		return good.say("● ").and(plain.say("holds"))
	case slices.Contains(r.Backups, node):
		return plain.say("○ backup")
	case slices.Contains(r.Unfit, node):
		return plain.say("○ unfit")
	}
	return nil
}

// backendCells are the row below a balanced address. nodes is nil if they have no columns.
func backendCells(r *client.Resource, nodes []client.Node, depth int) []line {
	var serving []string
	marks := map[string]line{}
	for _, b := range r.Backends {
		if marks[b.Node] = backendMark(b); cluster.BackendState(b.State) == cluster.BackendServing {
			serving = append(serving, b.Node)
		}
	}
	cells := []line{blanks(2 * depth).and(soft.say("backends")), plain.sayf("%d of %d", len(serving), len(r.Backends))}
	if nodes == nil {
		return append(cells, plain.say(listed(serving)))
	}
	for _, n := range nodes {
		cells = append(cells, marks[n.Name])
	}
	return cells
}

func backendMark(b client.Backend) line {
	switch cluster.BackendState(b.State) {
	case cluster.BackendServing:
		return good.say("● ").and(plain.sayf("%d %%", b.Share))
	case cluster.BackendDraining:
		return warn.say("… draining")
	}
	return bad.say("■ " + b.State)
}

func (m *model) backends(r *client.Resource) (lines []line) {
	for _, b := range r.Backends {
		more := b.Reason
		if cluster.BackendState(b.State) == cluster.BackendDraining {
			more = fmt.Sprintf("%d open, at most %s left", b.Connections, lasting(max(0, b.Until.Sub(m.status.Time))))
		}
		lines = append(lines, plain.say(b.Node+" ").and(backendMark(b), soft.say(" "+more)))
	}
	return lines
}

func failedChecks(r *client.Resource) (lines []line) {
	for _, i := range instances(r) {
		if i.Unhealthy != "" && !i.Unknown {
			lines = append(lines, bad.say("■ ").and(plain.sayf("%s: %s", i.Node, i.Unhealthy)))
		}
	}
	return lines
}

// stateless reports whether r belongs to a service that needs no quorum.
func (m *model) stateless(r *client.Resource) bool {
	return slices.ContainsFunc(m.status.Services, func(x client.ServiceStatus) bool {
		return x.Stateless && (x.ID == r.ID || slices.ContainsFunc(x.Members, func(id string) bool { return holds(r, id) }))
	})
}
