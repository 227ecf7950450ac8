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
	if served := m.agreed.ServiceOf(m.param(v, cluster.ServesParam)); served != nil {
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
