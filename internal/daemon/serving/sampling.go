package serving

import (
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// entrance is a resource at which the clients of a service arrive on one node.
type entrance struct {
	*cluster.Service
	named      *cluster.NamedService
	isClaimed  bool // Its holder cannot tell whether the network delivers the address.
	recorder   *recorder
	ports      portLapse
	conditions conditions
}

// sampler feeds the recorders with what this node knows. Only keepStating uses it.
type sampler struct {
	sv        *Serving
	state     *cluster.State // of which the entrances are
	entrances []*entrance
}

// sample takes one sample of each entrance. flags are what the heartbeats say.
func (s *sampler) sample(state *cluster.State, local *event.Local, flags []heartbeat.Address) {
	if s.state == nil || state.ReconfiguredSince(s.state) {
		s.configure(state)
	}
	now, hasMoved := time.Now(), false
	found := findings{at: now, state: state, local: local, flags: flags, lostGateways: s.sv.addressesWithLostGateway()}
	for _, e := range s.entrances {
		byHand := s.servesByHand(found, e.named)
		x := sample{at: now, holds: byHand || s.holds(e, local), byHand: byHand, canCommit: local.CanCommit()}
		if !x.holds && e.recorder.since.IsZero() {
			continue
		}
		x.works = x.holds && s.sv.works(e.named.Main.Parts)
		if e.VRRP && e.named.Main.Stateless && !e.isClaimed {
			hasLostGateway, _ := s.sv.GatewayLost(e.ID)
			x.elected = !hasLostGateway
		}
		x.isLogged = x.canCommit && !byHand && slices.Contains(state.Facts.Service(e.Service).On, s.sv.Node)
		e.conditions.follow(found, e.named, e.Service)
		e.ports.follow(s.sv, state, e.Service, now)
		x.lapses = s.lapses(e)
		hasMoved = hasMoved || x.holds != e.recorder.holds()
		e.recorder.take(x)
	}
	if hasMoved {
		s.publishClients()
	}
}

// publishClients tells the checks whose clients this node receives.
func (s *sampler) publishClients() {
	parts := map[string]bool{}
	for _, e := range s.entrances {
		for _, part := range e.named.Main.Parts {
			parts[part] = parts[part] || e.recorder.holds()
		}
	}
	s.sv.withClients.Store(&parts)
}

// configure finds the entrances, and keeps what is known of those that stay.
func (s *sampler) configure(state *cluster.State) {
	known := map[string]*entrance{}
	for _, e := range s.entrances {
		known[e.ID] = e
	}
	addresses := map[string]cluster.VirtualIP{}
	for _, ip := range state.Config.VirtualIPs() {
		addresses[ip.ID] = ip
	}
	s.state, s.entrances = state, nil
	for _, n := range cluster.NamedServices(state) {
		for _, v := range entrancesOf(n, addresses) {
			hasEvidence := state.HasHiddenOutages(n.Main) || state.Agreed().EndpointsOf(v) != nil
			if !hasEvidence {
				continue
			}
			e := known[v.ID]
			if e == nil {
				e = &entrance{recorder: &recorder{node: s.sv.Node, resource: v.ID, note: s.sv.journal.note}}
			}
			delete(known, v.ID)
			e.Service, e.named, e.isClaimed = v, n, addresses[v.ID].Claimed
			s.entrances = append(s.entrances, e)
		}
	}
	for _, gone := range known {
		gone.recorder.take(sample{at: time.Now()})
	}
	s.publishClients()
}

// entrancesOf returns the addresses that lead to one instance of a clone, or else the service's main resource.
// Each instance of a clone then speaks for itself.
func entrancesOf(n *cluster.NamedService, addresses map[string]cluster.VirtualIP) []*cluster.Service {
	isBalanced := func(v *cluster.Service) bool { return addresses[v.ID].Balance != "" }
	direct := slices.DeleteFunc(slices.Clone(n.Addresses), isBalanced)
	if n.Main.IsPlainClone() && len(direct) > 0 {
		return direct
	}
	return []*cluster.Service{n.Main}
}

func (s *sampler) holds(e *entrance, local *event.Local) bool {
	if e.VRRP {
		return slices.Contains(local.Holds, heartbeat.AddressOf(e.ID))
	}
	for _, part := range e.Parts {
		active, promoted := s.sv.checks.Runs(part)
		if !active || e.Promotable && !promoted {
			return false
		}
	}
	return true
}

// servesByHand reports whether the clients of a database reach a server here that the cluster did not start.
func (s *sampler) servesByHand(f findings, n *cluster.NamedService) bool {
	own := f.ownCopy(n)
	if !own.Report.Foreign || f.state.Replicated(own.Resource).Primary.Node != f.local.Node {
		return false
	}
	isMissing := func(address *cluster.Service) bool {
		return !cluster.IsReadAddress(n, address) && !s.sv.works(address.Parts)
	}
	return !slices.ContainsFunc(n.Addresses, isMissing)
}

// works reports whether primitives run here, and each passes its checks or serves some page.
func (sv *Serving) works(parts []string) bool {
	for _, part := range parts {
		if active, _ := sv.checks.Runs(part); !active {
			return false
		}
		if sv.checks.Health(part) != plugin.Healthy && !sv.checks.Results([]string{part}).Serves() {
			return false
		}
	}
	return true
}

// lapses returns all evidence of failures, with reasons that name their subject.
func (s *sampler) lapses(e *entrance) (all []check.Lapse) {
	for _, part := range e.named.Main.Parts {
		for _, l := range s.sv.checks.Lapses(part) {
			l.Key = part + "/" + l.Key
			switch {
			case l.Reason == cluster.MonitorHung:
			case l.Site == "":
				l.Reason = cluster.Finding{Reason: l.Reason}.Describe(part, s.sv.Node)
			case e.named.Main.IsPlainClone():
				l.Reason = l.Site + " failed: " + l.Reason
			default: // The history has no sites of other services.
				continue
			}
			all = append(all, l)
		}
	}
	for _, l := range append(e.conditions.lapses(), e.ports.Lapse) {
		if l.Confirmed {
			all = append(all, l)
		}
	}
	return all
}
