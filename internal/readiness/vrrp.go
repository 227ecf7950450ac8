package readiness

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// holder returns the node that has a VRRP address by up: the present holder if it is still fit, else the
// first node with a speaker and an instance of what that serves. Priorities may choose another.
func (m *Model) holder(v *cluster.Service, up map[Place]cluster.Presence) []string {
	fit := m.instances(v, up)
	if served := m.served(v); served != nil {
		fit = without(fit, without(fit, m.instances(served, up)...)...)
	}
	if i := slices.IndexFunc(fit, func(node string) bool { return slices.Contains(m.Holders[v.ID], node) }); i >= 0 {
		return fit[i : i+1]
	}
	return fit[:min(len(fit), 1)]
}

func (m *Model) instances(v *cluster.Service, up map[Place]cluster.Presence) []string {
	on, _ := v.Where(m.State.Members, presenceIn(up))
	return on
}

func (m *Model) param(v *cluster.Service, name string) string {
	return m.State.Config.Param(m.State.Config.FindResource(v.ID), name)
}

// takeover is the effect on a VRRP address whose holder fails. A backup waits for three to four advertisements.
func (m *Model) takeover(v *cluster.Service, to []string) Effect {
	interval := 100 * time.Millisecond
	if ms := settings.Milliseconds(m.param(v, "vrrp_interval")); ms > 0 {
		interval = time.Duration(ms) * time.Millisecond
	} else if m.param(v, "vrrp_version") == "2" {
		interval = time.Second
	}
	e := Effect{Service: v.ID, Outcome: Moves, To: to}
	setStages(&e, []Stage{{Name: "detect", Takes: 4 * interval, Basis: Configured}})
	return e
}

func (m *Model) served(address *cluster.Service) *cluster.Service {
	served, _ := m.State.Behind(address.ID)
	return served
}

// fronts reports whether the node of an instance holds a VRRP address that serves it.
func (m *Model) fronts(at Place) bool {
	return m.agreed.Stateless(at.Resource) && slices.ContainsFunc(m.agreed.Services(), func(v *cluster.Service) bool {
		return v.VRRP && m.served(v) == m.agreed.ServiceOf(at.Resource) && slices.Contains(m.holder(v, m.up), at.Node)
	})
}

// followAddresses lets each VRRP address share the fate of the instance that has died behind it.
func (r *recovery) followAddresses() {
	for _, v := range r.m.agreed.Services() {
		if !v.VRRP || r.fates[v] != nil {
			continue
		}
		on := r.m.holder(v, r.m.up)
		if to := r.m.holder(v, r.up); len(to) > 0 && !slices.Equal(on, to) {
			r.fates[v] = &fate{elected: to}
		} else if len(to) == 0 && len(on) > 0 && r.fates[r.m.served(v)] != nil {
			r.fates[v] = r.fates[r.m.served(v)]
		}
	}
}

// unplaced is the effect on a stateless service that the survivors of a damage do not run. It needs
// neither quorum nor fencing, so the cause is never a fence device.
func (m *Model) unplaced(v *cluster.Service, d *damage) Effect {
	rest := *d
	for _, node := range without(m.present, d.survivors...) {
		rest.lost = append(rest.lost, loss{node: node})
	}
	e := Effect{Service: v.ID, Outcome: Stops, Why: "it does not run on " + List(d.survivors), Mend: mendPlace(m.State, v, d.survivors)}
	if !slices.ContainsFunc(d.survivors, func(node string) bool { return !m.State.Config.Standby(node) }) {
		e.Why = "only nodes in standby are left: " + List(d.survivors)
	} else if own := (&Scenario{Effects: m.recover(&rest).effects()}).On(v.ID); own != nil && own.Outcome.Lasting() {
		e = *own
	}
	return e
}
