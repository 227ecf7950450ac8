package daemon

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/gate"
)

// newGates returns the driver for the gates of the databases and volumes that do not wait for fencing.
func (l *coreRun) newGates() *gate.Servers {
	report := func(s gate.Server, err error) {
		if err != nil && l.d.gateIsNeeded(s.Name) {
			l.d.log.Error("a resource has no working gate: if this node is lost, it must be fenced", "resource", s.Name, "error", err)
		}
		l.post(event.GateState{Resource: s.Name, Port: s.Port, Addresses: s.Addresses, Err: err})
	}
	return gate.NewServers(report, l.d.gateIsNeeded, l.d.log)
}

// gateIsNeeded is true until the log has recorded that this node's gate does not work.
func (d *Daemon) gateIsNeeded(id string) bool {
	state, local := d.State()
	g := state.Member(local.Node).Gate(id)
	return g == nil || g.State != cluster.GateWanted || g.Problem == ""
}

func (l *coreRun) setGates(gates []event.Gate) {
	servers := make([]gate.Server, len(gates))
	for i, g := range gates {
		servers[i] = gate.Server{Name: g.Resource, Port: g.Port, Addresses: g.Addresses, Until: g.Until}
	}
	l.gates.Set(servers)
}
