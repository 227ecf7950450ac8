package daemon

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/claim"
)

// followClaims passes the configuration, and what the other nodes do, to the claims of virtual IPs.
func (l *life) followClaims() {
	agent := l.runner.Addresses()
	for {
		changed := l.d.Changed()
		state, local := l.d.State()
		if m := state.Member(local.Node); m != nil && !state.IsWitness(m) {
			agent.Claims().Configure(l.claimsIn(state))
		}
		for _, id := range state.Agreed().ClaimedAddresses() {
			agent.Claims().Update(id, func(x *claim.Schedule) { tellOfPeers(x, id, state, local) })
		}
		select {
		case <-l.ended:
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
func (l *life) claimsIn(s *cluster.State) map[string]claim.Config {
	all, inspected := map[string]claim.Config{}, l.spare.Load()
	for _, id := range s.Agreed().ClaimedAddresses() {
		_, params := s.Config.FenceParams(s.Config.FindResource(id))
		c, _, err := claim.Parse(params)
		if v := s.Agreed().ServiceOf(id); v.Stopped || s.Config.Bans(v.ID, l.d.settings.Node) || inspected != nil && slices.Contains(inspected.Excluded, id) {
			c.Verify = "" // it needs no access to the provider, but keeps what it knows
		}
		if err == nil {
			all[id] = c
		}
	}
	return all
}

// claimChanges returns the commands that report this node's claims and notify commands.
func (l *life) claimChanges(s *cluster.State, m *cluster.Member) []cluster.Command {
	if s.FormatInUse() < cluster.FormatClaims {
		return nil
	}
	reports := l.runner.Addresses().Reports()
	maps.DeleteFunc(reports, func(id string, _ cluster.ClaimReport) bool { return s.Config.FindResource(id) == nil })
	if s.FormatInUse() < cluster.FormatGuard { // a cleanup rewrites the report, and older nodes would drop the field
		for id, r := range reports {
			r.Claimed = time.Time{}
			reports[id] = r
		}
	}
	return m.SetClaims(reports)
}

// AwaitsVerify reports whether the verify command of a virtual IP has yet to run.
func (l *life) AwaitsVerify(id string) bool { return l.runner.Addresses().Claims().AwaitsVerify(id) }

// cleanUpClaims carries out 'ha resource cleanup'.
func (l *life) cleanUpClaims(m *cluster.Member) {
	for _, id := range m.WithClaims() {
		if m.Claim(id).Cleaned {
			l.runner.Addresses().CleanUp(id)
		}
	}
}

// withOwnClaims adds the reports that this node cannot commit.
func (l *life) withOwnClaims(s *cluster.State, local *event.Local) *cluster.State {
	var changes []cluster.AttributeChange
	if m := s.Member(local.Node); m != nil {
		for _, c := range l.claimChanges(s, m) {
			changes = append(changes, *c.Attribute)
		}
	}
	return s.WithAttributes(changes)
}
