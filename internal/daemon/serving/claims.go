package serving

import (
	"context"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/claim"
)

// followClaims passes the configuration, and what the other nodes do, to the claims of virtual IPs.
func (sv *Serving) followClaims(ctx context.Context) {
	agent := sv.runner.Addresses()
	for {
		changed := sv.Daemon.Changed()
		state, local := sv.Daemon.State()
		if m := state.Member(local.Node); m != nil && !state.IsWitness(m) {
			agent.Claims().Configure(sv.claimsIn(state))
		}
		for _, id := range state.Agreed().ClaimedAddresses() {
			agent.Claims().Update(id, func(x *claim.Schedule) { tellOfPeers(x, id, state, local) })
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

func tellOfPeers(x *claim.Schedule, id string, s *cluster.State, local *event.Local) {
	partitioned := false
	for _, p := range local.Peers {
		switch m := s.Member(p.Node); {
		case m == nil || s.IsWitness(m):
		case !p.Heard:
			partitioned = partitioned || !m.Off()
		case local.Quorate && m.Claim(id).Delivered:
			if x.Superseded(); s.FailsBehind(m, id) { // another attempt can lose nothing
				x.Forgive()
			}
		}
	}
	x.Partitioned(time.Now(), partitioned)
}

// claimsIn returns those of the virtual IPs that this node may hold.
func (sv *Serving) claimsIn(s *cluster.State) map[string]claim.Config {
	all, inspected := map[string]claim.Config{}, sv.Spares()
	for _, id := range s.Agreed().ClaimedAddresses() {
		_, params := s.Config.ParamsOf(s.Config.FindResource(id))
		c, _, err := claim.Parse(params)
		if v := s.Agreed().ServiceOf(id); v.Stopped || s.Config.Bans(v.ID, sv.Node) || inspected != nil && slices.Contains(inspected.Excluded, id) {
			c.Verify = "" // it needs no access to the provider, but keeps what it knows
		}
		if err == nil {
			all[id] = c
		}
	}
	return all
}

// claimChanges returns the commands that report this node's claims and notify commands.
func (sv *Serving) claimChanges(s *cluster.State, m *cluster.Member) []cluster.Command {
	if s.FormatInUse() < cluster.FormatClaims {
		return nil
	}
	reports := sv.runner.Addresses().Reports()
	maps.DeleteFunc(reports, func(id string, _ cluster.ClaimReport) bool { return s.Config.FindResource(id) == nil })
	for id, r := range reports { // a cleanup rewrites the report, and older nodes would drop these fields
		if s.FormatInUse() < cluster.FormatGuard {
			r.Claimed = time.Time{}
		}
		if s.FormatInUse() < cluster.FormatRoutes {
			r.RouteFailure = ""
		}
		reports[id] = r
	}
	return m.SetClaims(reports)
}

// AwaitsVerify reports whether the verify command of a virtual IP has yet to run.
func (sv *Serving) AwaitsVerify(id string) bool {
	return sv.runner.Addresses().Claims().AwaitsVerify(id)
}

// cleanUpClaims carries out 'ha resource cleanup'.
func (sv *Serving) cleanUpClaims(m *cluster.Member) {
	for _, id := range m.WithClaims() {
		if m.Claim(id).Cleaned {
			sv.runner.Addresses().CleanUp(id)
		}
	}
}

// withOwnClaims adds the reports that this node cannot commit.
func (sv *Serving) withOwnClaims(s *cluster.State, local *event.Local) *cluster.State {
	var changes []cluster.AttributeChange
	if m := s.Member(local.Node); m != nil {
		for _, c := range sv.claimChanges(s, m) {
			changes = append(changes, *c.Attribute)
		}
	}
	return s.WithAttributes(changes)
}
