package crm

import (
	"fmt"
	"slices"

	"linuxha/internal/scheduler"
)

// find returns a resource or instance by its id or name.
func (m *monitor) find(id string) *surveyed {
	if found := m.findAll(id); len(found) > 0 {
		return found[0]
	}
	return nil
}

// findAll also returns the other instances, if id names what is in a clone or bundle.
func (m *monitor) findAll(id string) (found []*surveyed) {
	var look func(rs []*surveyed)
	look = func(rs []*surveyed) {
		for _, r := range rs {
			if r.ID == id || r.Name == id || r.Config != nil && r.Config.ID == id {
				found = append(found, r)
			}
			look(r.Parts)
			for _, parts := range r.Replicas {
				look(parts)
			}
		}
	}
	look(m.survey.Resources)
	return found
}

// locate prints the nodes on which a resource runs.
func (c *call) locate(m *monitor, w *resourceWish) {
	var at []*scheduler.SurveyedNode
	promoted := map[string]bool{}
	primitives(m.findAll(w.resource), func(p *surveyed) {
		for _, n := range p.Nodes {
			if !slices.Contains(at, n) {
				at = append(at, n)
			}
			promoted[n.Name] = promoted[n.Name] || m.role(p) == "Promoted"
		}
	})
	if len(at) == 0 {
		fmt.Fprintf(c.err, "resource %s is NOT running\n", w.resource)
	}
	for _, n := range at {
		switch {
		case w.quiet:
			fmt.Fprintln(c.out, n.Name)
		case promoted[n.Name]:
			fmt.Fprintf(c.out, "resource %s is running on: %s Promoted\n", w.resource, n.Name)
		default:
			fmt.Fprintf(c.out, "resource %s is running on: %s\n", w.resource, n.Name)
		}
	}
}
