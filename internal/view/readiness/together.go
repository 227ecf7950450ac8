package readiness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

// plainRestarts answers for many processes by few runs of the scheduler, until that has run
// limit times. It lets one primitive die in each circle at once, and keeps the answers for those
// in which nothing happens but restarts: they do not depend on the others.
func (m *Model) plainRestarts(limit int) map[report.Fault]report.Scenario {
	out, circleOf := map[report.Fault]report.Scenario{}, m.circles()
	left := map[*cluster.Service][]string{} // primitives that are yet to die, by circle
	for _, v := range m.agreed.Services() {
		left[circleOf(v.ID)] = append(left[circleOf(v.ID)], v.Parts...)
	}
	for len(left) > 1 && m.runs < limit {
		f, d := &failure{}, &damage{survivors: m.present, apart: true}
		for circle, parts := range left {
			if f.processes, left[circle] = append(f.processes, parts[0]), parts[1:]; len(parts) == 1 {
				delete(left, circle)
			}
		}
		m.kill(d, f)
		r, effects := m.recover(d), map[*cluster.Service][]report.Effect{}
		if r.fences { // that hits other circles, too
			continue
		}
		for _, e := range r.effects() {
			effects[circleOf(e.Service)] = append(effects[circleOf(e.Service)], e)
		}
		for _, id := range f.processes {
			fault := report.Fault(report.ProcessFault + ":" + id)
			s := report.Scenario{Faults: []report.Fault{fault}, Text: fault.Text(), Quorate: true, Effects: effects[circleOf(id)]}
			m.joinDatabases(&s)
			if sum(&s); !slices.ContainsFunc(s.Effects, func(e report.Effect) bool { return e.Outcome != report.Restarts }) {
				out[fault] = s
			}
		}
	}
	return out
}

// circles finds the services that orders and colocations tie to each other, and returns what
// names the circle of a resource by one of them. A constraint on a tag or a template, or by a
// set that refers to another, makes one circle of all.
func (m *Model) circles() func(id string) *cluster.Service {
	joined, all := map[*cluster.Service]*cluster.Service{}, false
	circleOf := func(id string) *cluster.Service {
		v := m.agreed.ServiceOf(id)
		for joined[v] != nil {
			v = joined[v]
		}
		return v
	}
	tie := func(sets []cluster.ResourceSet, names ...string) {
		for _, set := range sets {
			names, all = append(names, set.Resources...), all || set.Ref != ""
		}
		names = without(names, "")
		for _, name := range names {
			if a, b := circleOf(names[0]), circleOf(name); a == nil || b == nil {
				all = true
			} else if a != b {
				joined[b] = a
			}
		}
	}
	for _, o := range m.config.Orders {
		tie(o.Sets, o.First, o.Then)
	}
	for _, c := range m.config.Colocations {
		tie(c.Sets, c.Resource, c.With)
	}
	if all {
		return func(string) *cluster.Service { return nil }
	}
	return circleOf
}
