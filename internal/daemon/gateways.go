package daemon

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
func (l *life) watchGateways() {
	ctx, cancel := l.context()
	defer cancel()
	var revision uint64
	var located time.Time
	for pause := gateway.Interval; ; {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(pause):
		}
		state, _ := l.d.State()
		m := state.Member(l.d.settings.Node)
		if m == nil || state.IsWitness(m) {
			continue
		}
		if l.lostGateways.Load() == nil {
			l.inheritLostGateways(m)
		}
		relocate := l.gateways.Rerouted() || state.Revision != revision || time.Since(located) > relocatePause
		if relocate {
			revision, located = state.Revision, time.Now()
			if err := l.gateways.Locate(l.gatewayTargets(state)); err != nil {
				l.d.log.Warn("cannot find the gateways of the virtual IPs", "error", err)
			}
		}
		if pause = plugin.ReportPause; l.gateways.Any() {
			pause = gateway.Interval
		}
		if l.gateways.Probe(ctx) {
			located = time.Time{} // the route or the carrier may have changed
		}
		l.confirmLostGateways(ctx, relocate)
	}
}

// gatewayChanges returns the commands that report the lost gateways, once they are known.
func (l *life) gatewayChanges(m *cluster.Member) []cluster.Command {
	lost := l.lostGateways.Load()
	if lost == nil {
		return nil
	}
	return m.SetLostGateways(*lost)
}

// inheritLostGateways continues from what an earlier daemon of this boot has reported.
func (l *life) inheritLostGateways(m *cluster.Member) {
	lost := map[string]string{}
	for _, x := range m.LostGateways() {
		if m.Incarnation.Boot == l.d.boot {
			lost[x.Name] = x.Value
		}
	}
	l.lostGateways.Store(&lost)
}

func (l *life) gatewayTargets(state *cluster.State) map[string]survey.Target {
	targets, lost := map[string]survey.Target{}, *l.lostGateways.Load()
	for _, ip := range state.Config.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err != nil || ip.Gateway == "none" {
			continue
		}
		if name, _ := l.runner.InterfaceFor(prefix.Addr(), ip.Link); name != "lo" {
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
func (l *life) confirmLostGateways(ctx context.Context, relocated bool) {
	lost, before := map[string]string{}, *l.lostGateways.Load()
	for _, id := range l.gateways.Unrouted() {
		lost[id] = cluster.NoRoute
	}
	for id, address := range l.gateways.Lost() {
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
	for _, id := range l.gateways.NeverRouted() {
		switch {
		case lost[id] != "":
		case before[id] == cluster.NoRoute:
			confirmed[id] = cluster.NoRoute
		case relocated: // rarely, because a network without a router stays that way
			lost[id], open.Routes = cluster.NoRoute, append(open.Routes, id)
		}
	}
	if len(open.Gateways)+len(open.Routes) > 0 {
		for _, answer := range l.askPeers(ctx, gateway.Interval, open) {
			for _, id := range answer.Gateways {
				if lost[id] != "" {
					confirmed[id] = lost[id]
				}
			}
		}
	}
	if !maps.Equal(confirmed, before) {
		l.lostGateways.Store(&confirmed)
		l.noteFinding()
	}
}

// silentGateways returns the lost gateways that no other node has confirmed. A node without
// quorum also reports one that has never answered, because it may have booted cut off from everything.
func (l *life) silentGateways(quorate bool) (gateways []string) {
	if !quorate {
		for _, address := range l.gateways.NeverAnswered() {
			gateways = append(gateways, address.String())
		}
	}
	confirmed := l.lostGateways.Load()
	for id, address := range l.gateways.Lost() {
		if confirmed != nil && (*confirmed)[id] == "" {
			gateways = append(gateways, address.String())
		}
	}
	slices.Sort(gateways)
	return slices.Compact(gateways)
}

// gatewayLost tells a VRRP speaker to give way. A vanished route does not suggest that this node is
// cut off, so without peers it keeps the address for the clients on its own network.
func (l *life) gatewayLost(id string) bool {
	if confirmed := l.lostGateways.Load(); confirmed != nil && (*confirmed)[id] == cluster.NoRoute {
		return slices.ContainsFunc(plugin.Members(l.d), func(m plugin.Member) bool { return m.Heard })
	}
	return l.gateways.Lost()[id].IsValid()
}

// unroutedLikePeers reports whether a default route has vanished that no other node has confirmed.
func (l *life) unroutedLikePeers() bool {
	confirmed := l.lostGateways.Load()
	return confirmed != nil && slices.ContainsFunc(l.gateways.Unrouted(), func(id string) bool { return (*confirmed)[id] == "" })
}
