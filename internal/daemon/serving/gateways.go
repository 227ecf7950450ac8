package serving

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/gateway"
	"linuxha/internal/host/cadence"
)

// relocatePause is how often gateways that answer are looked up again in the routing tables.
const relocatePause = 10 * time.Second

// watchGateways probes the gateways of the virtual IPs, and reports those that only this node has lost.
func (sv *Serving) watchGateways(ctx context.Context) {
	var revision uint64
	var located time.Time
	var held []heartbeat.Address
	for pause := gateway.Interval; ; {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(pause):
		}
		state, local := sv.Daemon.State()
		m := state.Member(sv.Node)
		if m == nil || state.IsWitness(m) {
			continue
		}
		if sv.lostGateways.Load() == nil {
			sv.inheritLostGateways(&state.Config, m)
		}
		changed := state.Revision != revision || !slices.Equal(local.Holds, held) // a holder may have more gateways
		relocate := sv.gateways.Rerouted() || changed || time.Since(located) > relocatePause
		if relocate {
			revision, held, located = state.Revision, local.Holds, time.Now()
			sv.locateGateways(&state.Config)
		}
		if pause = plugin.ReportPause; sv.gateways.Any() {
			pause = gateway.Interval
		}
		if sv.gateways.Probe(ctx) {
			located = time.Time{} // the route or the carrier may have changed
		}
		sv.confirmLostGateways(ctx, relocate)
	}
}

// locateGateways finds the gateways of the virtual IPs, and tells the survey what this node has reported.
func (sv *Serving) locateGateways(cfg *cluster.Config) {
	targets, lost := sv.gatewayTargets(cfg), *sv.lostGateways.Load()
	for name, t := range targets {
		t.WasLost, t.WasUnrouted = lost[name] != "", lost[name] == cluster.NoRoute
		targets[name] = t
	}
	if err := sv.gateways.Locate(targets, virtualNetworks(cfg)); err != nil {
		sv.Log.Warn("cannot find the gateways of the virtual IPs", "error", err)
	}
}

// gatewayChanges returns the commands that report one lost gateway for each virtual IP, once they are known.
func (sv *Serving) gatewayChanges(m *cluster.Member) []cluster.Command {
	lost := sv.lostGateways.Load()
	if lost == nil {
		return nil
	}
	byResource := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(*lost)) {
		id := resourceOfTarget(name)
		byResource[id] = cmp.Or(byResource[id], (*lost)[name])
	}
	return m.SetLostGateways(byResource)
}

// inheritLostGateways continues from what an earlier daemon of this boot has reported. A report does
// not name the interface, so all gateways of the virtual IP count as lost until they answer. A vanished
// route has no such test, and is inherited only if there is one interface.
func (sv *Serving) inheritLostGateways(cfg *cluster.Config, m *cluster.Member) {
	targetsOf := map[string][]string{}
	for name := range sv.gatewayTargets(cfg) {
		id := resourceOfTarget(name)
		targetsOf[id] = append(targetsOf[id], name)
	}
	lost := map[string]string{}
	for _, x := range m.LostGateways() {
		isAmbiguous := x.Value == cluster.NoRoute && len(targetsOf[x.Name]) > 1
		if m.Incarnation.Boot != sv.Boot || isAmbiguous {
			continue
		}
		for _, name := range targetsOf[x.Name] {
			lost[name] = x.Value
		}
	}
	sv.lostGateways.Store(&lost)
}

// confirmLostGateways asks the other nodes about each gateway that is lost here. If none of them
// reaches it, the gateway itself has failed, and moving an address would only interrupt its service.
func (sv *Serving) confirmLostGateways(ctx context.Context, relocated bool) {
	lost, before := map[string]string{}, *sv.lostGateways.Load()
	for _, id := range sv.gateways.Unrouted() {
		lost[id] = cluster.NoRoute
	}
	for id, g := range sv.gateways.Lost() {
		lost[id] = g.Address.String()
	}
	confirmed, open := map[string]string{}, reachQuestion{}
	for id, what := range lost {
		if before[id] != "" {
			confirmed[id] = what
		} else if open.Gateways = append(open.Gateways, id); what == cluster.NoRoute {
			open.Routes = append(open.Routes, id)
		}
	}
	for _, id := range sv.gateways.NeverRouted() {
		switch {
		case lost[id] != "":
		case before[id] == cluster.NoRoute:
			confirmed[id] = cluster.NoRoute
		case relocated: // rarely, because a network without a router stays that way
			lost[id], open.Routes = cluster.NoRoute, append(open.Routes, id)
		}
	}
	if len(open.Gateways)+len(open.Routes) > 0 {
		for _, answer := range sv.askPeers(ctx, gateway.Interval, open) {
			for _, id := range answer.Gateways {
				if lost[id] != "" {
					confirmed[id] = lost[id]
				}
			}
		}
	}
	if !maps.Equal(confirmed, before) {
		sv.lostGateways.Store(&confirmed)
		sv.noteFinding()
	}
}

// silentGateways returns the lost gateways that no other node has confirmed. One that has never answered
// counts if only the holder has it, or if this node lacks quorum and so may have booted cut off from everything.
func (sv *Serving) silentGateways(quorate bool) (gateways []string) {
	for _, g := range sv.gateways.NeverAnswered() {
		if g.HolderOnly || !quorate {
			gateways = append(gateways, g.Address.String())
		}
	}
	confirmed := sv.lostGateways.Load()
	for id, g := range sv.gateways.Lost() {
		if confirmed != nil && (*confirmed)[id] == "" {
			gateways = append(gateways, g.Address.String())
		}
	}
	slices.Sort(gateways)
	return slices.Compact(gateways)
}

// addressesWithoutGateway returns the virtual IPs whose gateway, or the route to it, is lost here, and is
// reached by no other node.
func (sv *Serving) addressesWithoutGateway() (ids []string) {
	confirmed := sv.lostGateways.Load()
	for _, name := range slices.AppendSeq(slices.Clone(sv.gateways.Unrouted()), maps.Keys(sv.gateways.Lost())) {
		if confirmed != nil && (*confirmed)[name] == "" {
			ids = append(ids, resourceOfTarget(name))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// addressesWithLostGateway returns the virtual IPs whose gateway is lost here, and is reached by another node.
func (sv *Serving) addressesWithLostGateway() (ids []string) {
	if confirmed := sv.lostGateways.Load(); confirmed != nil {
		for name := range *confirmed {
			ids = append(ids, resourceOfTarget(name))
		}
	}
	return ids
}

// GatewayLost tells a VRRP speaker to give way: on one of its interfaces, the gateway is lost, or a
// default route is missing that another node has. holderOnly is set if a backup cannot test that gateway.
func (sv *Serving) GatewayLost(id string) (lost, holderOnly bool) {
	for name, g := range sv.gateways.Lost() {
		if resourceOfTarget(name) == id {
			lost, holderOnly = true, holderOnly || g.HolderOnly
		}
	}
	if confirmed := sv.lostGateways.Load(); confirmed != nil {
		for name, what := range *confirmed {
			if what == cluster.NoRoute && resourceOfTarget(name) == id {
				lost = true
			}
		}
	}
	return lost, holderOnly
}

// unroutedLikePeers reports whether a default route has vanished that no other node has confirmed.
func (sv *Serving) unroutedLikePeers() bool {
	confirmed := sv.lostGateways.Load()
	return confirmed != nil && slices.ContainsFunc(sv.gateways.Unrouted(), func(id string) bool { return (*confirmed)[id] == "" })
}
