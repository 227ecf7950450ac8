package readiness

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
)

// holder returns the node that has a VRRP address by up: the present holder if it is still fit, else the
// first node with a speaker and an instance of all that its sync group serves, beginning with the holder
// of the address that it follows. Priorities may choose another.
func (m *Model) holder(v *cluster.Service, up map[Place]cluster.Presence) []string {
	fit := m.instances(v, up)
	_, balanced := m.State.Behind(v.ID)
	for _, served := range m.needs(v) {
		serving, _ := m.where(served, up)
		if balanced && len(serving) > 0 { // an unhealthy holder forwards to the others
			serving = m.instances(served, up)
		}
		fit = without(fit, without(fit, serving...)...)
	}
	left := slices.Clone(fit)
	fit = slices.DeleteFunc(fit, func(node string) bool { return m.cutOff(v, node, left) != "" })
	isUnfit := func(node string) bool { return m.whyUnfit(v, node) != "" }
	if better := slices.DeleteFunc(slices.Clone(fit), isUnfit); len(better) > 0 {
		fit = better
	}
	if i := slices.IndexFunc(fit, func(node string) bool { return slices.Contains(m.Holders[v.ID], node) }); i >= 0 {
		return fit[i : i+1]
	}
	if followed := m.agreed.ServiceOf(m.param(v, cluster.FollowsParam)); followed != nil {
		if beside := m.holder(followed, up); len(beside) > 0 && slices.Contains(fit, beside[0]) {
			return beside
		}
	}
	return fit[:min(len(fit), 1)]
}

// cutOff says why clients would not reach a VRRP address on one of the nodes that are left, or
// returns "". Its sole holder gets the benefit of the doubt.
func (m *Model) cutOff(v *cluster.Service, node string, left []string) string {
	link, holders := m.electionLink(v), m.Holders[v.ID]
	unplugged := func(node string) bool {
		return m.broken.unplugs(node, link) || m.fitness.Faults(v, node).Disconnected()
	}
	// A node that hears no advertisements also holds the address. Of several holders it is the one
	// that reaches no other speaker; in a pair it may be either one.
	isolated := func() bool {
		others := without(m.instances(v, m.up), node)
		return (len(others) > 1 || len(left) == 1) && !slices.ContainsFunc(others, func(other string) bool { return !m.Deaf[Path{node, other, link}] })
	}
	deafTo := func(holder string) bool {
		return m.Deaf[Path{node, holder, link}] && (len(holders) == 1 || isolated() && !unplugged(holder))
	}
	switch {
	case slices.Equal(holders, []string{node}):
	case m.Unable[Place{v.ID, node}] != "":
		return node + " cannot hold it: " + m.Unable[Place{v.ID, node}]
	case unplugged(node), slices.ContainsFunc(holders, deafTo):
		return "clients may not reach " + node
	case slices.Contains(m.Unfit[v.ID], node):
		return node + " is not eligible to hold it"
	}
	return ""
}

// electionLink returns the link that a node needs to hold a VRRP address, or 0. An address outside
// the links' networks, such as a site's IPv6 address, needs that of its sync group.
func (m *Model) electionLink(v *cluster.Service) int {
	for _, id := range append([]string{v.ID}, m.syncGroups[v.ID]...) {
		member := m.agreed.ServiceOf(id)
		ip, bits, _ := strings.Cut(m.param(member, "address"), "/")
		if link := m.linkOf(ip, bits); link != 0 && (id == v.ID || !member.Stopped) {
			return link
		}
	}
	return 0
}

// announceTime is how long arp_rate may hold back the last announcement when all VRRP addresses move.
func (m *Model) announceTime(v *cluster.Service) time.Duration {
	rate, err := strconv.Atoi(m.param(v, "arp_rate"))
	if err != nil {
		rate = builtin.DefaultARPRate
	}
	isIPv6 := func(address string) bool { return strings.Contains(address, ":") }
	n := len(slices.DeleteFunc(m.State.Config.VRRPAddresses(), isIPv6))
	if rate <= 0 || n == 0 || isIPv6(m.param(v, "address")) {
		return 0
	}
	return time.Duration((n-1)/rate) * time.Second
}

func (m *Model) instances(v *cluster.Service, up map[Place]cluster.Presence) []string {
	on, _ := v.Where(m.State.Members, presenceIn(up))
	return on
}

func (m *Model) param(v *cluster.Service, name string) string {
	return m.State.Config.Param(m.State.Config.FindResource(v.ID), name)
}

// takeover is the effect on a VRRP address whose holder fails.
func (m *Model) takeover(v *cluster.Service, to []string) report.Effect {
	e := report.Effect{Service: v.ID, Outcome: report.Moves, To: to}
	stages := []report.Stage{{Name: "detect", Takes: cluster.VRRPTimeout(&m.State.Config, v.ID), Basis: report.Configured}}
	if wait := m.announceTime(v); wait > 0 {
		stages = append(stages, report.Stage{Name: "start", Takes: wait, Basis: report.Configured})
	}
	var claim time.Duration
	for i := range m.State.Members {
		claim = max(claim, m.State.Members[i].Claim(v.ID).Took)
	}
	if claim > 0 { // announcements do not matter then
		stages = append(stages[:1], report.Stage{Name: "start", Takes: claim, Basis: report.Measured})
	}
	setStages(&e, stages)
	return e
}

func (m *Model) served(address *cluster.Service) *cluster.Service {
	served, _ := m.State.Behind(address.ID)
	return served
}

// needs returns the services behind a VRRP address and behind the rest of its sync group. A
// stopped address takes no part in the group's election.
func (m *Model) needs(address *cluster.Service) (all []*cluster.Service) {
	for _, id := range append([]string{address.ID}, m.syncGroups[address.ID]...) {
		member := m.agreed.ServiceOf(id)
		if served := m.served(member); served != nil && !slices.Contains(all, served) && (member == address || !member.Stopped) {
			all = append(all, served)
		}
	}
	return all
}

// fronts reports whether the node of an instance holds a VRRP address that serves it.
func (m *Model) fronts(at Place) bool {
	return m.agreed.Stateless(at.Resource) && slices.ContainsFunc(m.agreed.Services(), func(v *cluster.Service) bool {
		return v.VRRP && m.served(v) == m.agreed.ServiceOf(at.Resource) && slices.Contains(m.holder(v, m.up), at.Node)
	})
}

// hiddenFromSpeaker reports whether neither a monitor nor a check notices a death.
func (m *Model) hiddenFromSpeaker(x death) bool {
	if x.unnoticed == "" {
		return false
	}
	checks, has := m.State.ChecksOn(m.State.Member(x.Node).Incarnation, m.Now)[x.Resource]
	return !has || checks.Paused
}

// followAddresses lets each VRRP address share the fate of the instance that has died behind it.
func (r *recovery) followAddresses() {
	for _, v := range r.m.agreed.Services() {
		if v.VRRP && r.fates[v] == nil {
			if f := r.addressFate(v); f != nil {
				r.fates[v] = f
			}
		}
	}
}

// addressFate returns what the deaths do to a VRRP address, or nil if it goes on serving.
func (r *recovery) addressFate(v *cluster.Service) *fate {
	from, to, needs := r.m.holder(v, r.m.up), r.m.holder(v, r.up), r.m.needs(v)
	hiddenDeath := func(among ...*cluster.Service) int {
		return slices.IndexFunc(r.dead, func(x death) bool {
			return slices.Contains(from, x.Node) && slices.Contains(among, r.m.agreed.ServiceOf(x.Resource)) && r.m.hiddenFromSpeaker(x)
		})
	}
	hit := slices.IndexFunc(needs, func(served *cluster.Service) bool { return r.fates[served] != nil })
	switch own := hiddenDeath(r.m.served(v)); {
	case own >= 0:
		return &fate{away: true, interrupted: true, waits: r.dead[own].unnoticed}
	case hiddenDeath(needs...) >= 0: // the sync group stays, and its other addresses serve
		return nil
	case len(to) > 0 && !slices.Equal(from, to):
		return &fate{elected: to}
	case len(to) == 0 && len(from) > 0 && hit >= 0:
		return r.fates[needs[hit]]
	}
	return nil
}

// unplaced is the effect on a stateless service that the survivors of a damage do not run. It needs
// neither quorum nor fencing, so the cause is never a fence device.
func (m *Model) unplaced(v *cluster.Service, d *damage) report.Effect {
	rest := *d
	for _, node := range without(m.present, d.survivors...) {
		rest.lost = append(rest.lost, loss{node: node})
	}
	e := report.Effect{Service: v.ID, Outcome: report.Stops, Why: "it does not run on " + List(d.survivors), Mend: mendPlace(m.State, v, d.survivors)}
	if !slices.ContainsFunc(d.survivors, func(node string) bool { return !m.State.Standby(node) }) {
		e.Why = "only nodes in standby are left: " + List(d.survivors)
	} else if i := slices.IndexFunc(d.survivors, func(node string) bool { return v.VRRP && m.cutOff(v, node, d.survivors) != "" }); i >= 0 {
		e.Why, e.Mend = m.cutOff(v, d.survivors[i], d.survivors), &report.Mend{Command: "ha status"}
	} else if own := (&report.Scenario{Effects: m.recover(&rest).effects()}).On(v.ID); own != nil && own.Outcome.Lasting() {
		e = *own
	}
	return e
}
