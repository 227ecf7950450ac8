package serving

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/gateway"
	"linuxha/internal/driver/survey"
	"linuxha/internal/host/cadence"
)

// relocatePause is how often gateways that answer are looked up again in the routing tables.
const relocatePause = 10 * time.Second

// watchGateways probes the gateways of the virtual IPs, and reports those that only this node has lost.
func (sv *Serving) watchGateways(ctx context.Context) {
	var revision uint64
	var located time.Time
	for pause := gateway.Interval; ; {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(pause):
		}
		state, _ := sv.Daemon.State()
		m := state.Member(sv.Node)
		if m == nil || state.IsWitness(m) {
			continue
		}
		if sv.lostGateways.Load() == nil {
			sv.inheritLostGateways(m)
		}
		relocate := sv.gateways.Rerouted() || state.Revision != revision || time.Since(located) > relocatePause
		if relocate {
			revision, located = state.Revision, time.Now()
			if err := sv.gateways.Locate(sv.gatewayTargets(state)); err != nil {
				sv.Log.Warn("cannot find the gateways of the virtual IPs", "error", err)
			}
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

// gatewayChanges returns the commands that report the lost gateways, once they are known.
func (sv *Serving) gatewayChanges(m *cluster.Member) []cluster.Command {
	lost := sv.lostGateways.Load()
	if lost == nil {
		return nil
	}
	return m.SetLostGateways(*lost)
}

// inheritLostGateways continues from what an earlier daemon of this boot has reported.
func (sv *Serving) inheritLostGateways(m *cluster.Member) {
	lost := map[string]string{}
	for _, x := range m.LostGateways() {
		if m.Incarnation.Boot == sv.Boot {
			lost[x.Name] = x.Value
		}
	}
	sv.lostGateways.Store(&lost)
}

func (sv *Serving) gatewayTargets(state *cluster.State) map[string]survey.Target {
	targets, lost := map[string]survey.Target{}, *sv.lostGateways.Load()
	for _, ip := range state.Config.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err != nil || ip.Gateway == "none" {
			continue
		}
		if name, _ := sv.runner.Addresses().InterfaceFor(prefix.Addr(), ip.Link); name != "lo" {
			configured, _ := netip.ParseAddr(ip.Gateway)
			targets[ip.ID] = survey.Target{
				Address: survey.Address{IP: prefix.Addr(), Interface: name}, Gateway: configured, VRRP: ip.VRRP,
				WasLost: lost[ip.ID] != "", WasUnrouted: lost[ip.ID] == cluster.NoRoute,
			}
		}
	}
	return targets
}

// confirmLostGateways asks the other nodes about each gateway that is lost here. If none of them
// reaches it, the gateway itself has failed, and moving an address would only interrupt its service.
func (sv *Serving) confirmLostGateways(ctx context.Context, relocated bool) {
	lost, before := map[string]string{}, *sv.lostGateways.Load()
	for _, id := range sv.gateways.Unrouted() {
		lost[id] = cluster.NoRoute
	}
	for id, address := range sv.gateways.Lost() {
		lost[id] = address.String()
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

// silentGateways returns the lost gateways that no other node has confirmed. A node without
// quorum also reports one that has never answered, because it may have booted cut off from everything.
func (sv *Serving) silentGateways(quorate bool) (gateways []string) {
	if !quorate {
		for _, address := range sv.gateways.NeverAnswered() {
			gateways = append(gateways, address.String())
		}
	}
	confirmed := sv.lostGateways.Load()
	for id, address := range sv.gateways.Lost() {
		if confirmed != nil && (*confirmed)[id] == "" {
			gateways = append(gateways, address.String())
		}
	}
	slices.Sort(gateways)
	return slices.Compact(gateways)
}

// GatewayLost tells a VRRP speaker to give way. A vanished route does not suggest that this node is
// cut off, so without peers it keeps the address for the clients on its own network.
func (sv *Serving) GatewayLost(id string) bool {
	if confirmed := sv.lostGateways.Load(); confirmed != nil && (*confirmed)[id] == cluster.NoRoute {
		return slices.ContainsFunc(plugin.Members(sv.Daemon), func(m plugin.Member) bool { return m.Heard })
	}
	return sv.gateways.Lost()[id].IsValid()
}

// unroutedLikePeers reports whether a default route has vanished that no other node has confirmed.
func (sv *Serving) unroutedLikePeers() bool {
	confirmed := sv.lostGateways.Load()
	return confirmed != nil && slices.ContainsFunc(sv.gateways.Unrouted(), func(id string) bool { return (*confirmed)[id] == "" })
}
