package serving

import (
	"cmp"
	"context"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/survey"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/health"
)

// A virtual router advertises on one interface, so a dead link that keeps its carrier goes unnoticed on
// the others. A backup therefore asks for the holder's addresses there. Silence only raises a problem,
// because it does not show which of the two nodes has the dead link.

// watchHolders probes the addresses that other nodes hold on interfaces without advertisements.
func (sv *Serving) watchHolders(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(plugin.ReportPause):
		}
		state, local := sv.Daemon.State()
		var places []survey.Held
		if m := state.Member(sv.Node); m != nil && !state.IsWitness(m) {
			places = sv.unadvertisedPlaces(&state.Config, local)
		}
		sv.holders.Probe(ctx, places)
	}
}

// unadvertisedPlaces returns one address for each such interface of the virtual routers that a peer holds.
func (sv *Serving) unadvertisedPlaces(cfg *cluster.Config, local *event.Local) (places []survey.Held) {
	for _, ip := range cfg.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err != nil || !ip.VRRP || ip.Claimed || ip.Gateway == "none" || !sv.isBackup(local, ip.ID) {
			continue
		}
		companions, advertising := sv.companionPlaces(cfg, ip), cfg.Param(cfg.FindResource(ip.ID), "vrrp_link")
		if len(companions) == 0 && advertising == "" {
			continue
		}
		all := append([]survey.Address{sv.placeOf(prefix.Addr(), ip.Link)}, companions...)
		covered := map[string]bool{cmp.Or(advertising, all[0].Interface): true}
		for _, place := range all {
			if !covered[place.Interface] {
				covered[place.Interface] = true
				places = append(places, survey.Held{Resource: ip.ID, Address: place})
			}
		}
	}
	return places
}

// isBackup reports whether another node holds a VRRP address, while this node's speaker runs and has its
// links. In standby the cables may be moved, and a missing link is a problem of its own.
func (sv *Serving) isBackup(local *event.Local, id string) bool {
	if sv.checks.Health(id) == plugin.Absent || slices.Contains(local.Holds, heartbeat.NoLinkFor(id)) {
		return false
	}
	address := heartbeat.AddressOf(id)
	holds := func(p event.PeerView) bool { return p.Heard && slices.Contains(p.Holds, address) }
	return !slices.Contains(local.Holds, address) && slices.ContainsFunc(local.Peers, holds)
}

// silentHolders returns the addresses of other nodes that have stopped answering this one.
func (sv *Serving) silentHolders() (silent []health.SilentHolder) {
	for _, a := range sv.holders.Lost() {
		silent = append(silent, health.SilentHolder{Resource: a.Resource, Address: a.IP.String(), Interface: a.Interface})
	}
	return silent
}
