package cli

import (
	"fmt"
	"io"
	"slices"

	"linuxha/client"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// printChecks prints where each health check of some primitives passes.
func printChecks(out io.Writer, st style, primitives []*client.Resource) {
	t := &table{}
	t.add(st.bold("CHECK"), st.bold("RESOURCE"), st.bold("PASSES ON"), st.bold("NOT ON"))
	for _, p := range primitives {
		for _, c := range p.Checks {
			var passing, others []string
			for _, r := range c.Results {
				switch r.State {
				case client.CheckPassing:
					passing = append(passing, r.Node)
				case client.CheckFailing:
					others = append(others, r.Node)
				default:
					others = append(others, fmt.Sprintf("%s (%s)", r.Node, r.State))
				}
			}
			t.add(c.Name, p.ID, someNodes(passing), st.warn(someNodes(others)))
		}
	}
	if len(t.rows) > 1 {
		fmt.Fprintln(out)
		t.print(out)
	}
}

// withFailingSites returns the primitives that have several checks, of which one fails.
func withFailingSites(s *client.Status) (out []*client.Resource) {
	for i := range s.Resources {
		for _, p := range primitivesOf(&s.Resources[i]) {
			if len(p.Checks) > 1 && slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.Unhealthy != "" }) {
				out = append(out, p)
			}
		}
	}
	return out
}

func servesInPart(p *client.Resource) bool {
	return slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.ServesInPart })
}

// checkedFor returns the primitives whose checks matter to r: its own, and those behind a virtual IP.
func checkedFor(s *client.Status, r *client.Resource) []*client.Resource {
	primitives := primitivesOf(r)
	for _, x := range s.Services {
		if x.ID == r.ID && x.Serves != "" {
			primitives = append(primitives, primitivesOf(status.Find(s.Resources, x.Serves))...)
		}
	}
	return primitives
}

// checkProblems returns the problems that the checks of these primitives' services cause.
func checkProblems(s *client.Status, primitives []*client.Resource) (out []string) {
	for _, w := range s.Warnings {
		if w.Code != health.Unhealthy && w.Code != health.Overloaded {
			continue
		}
		service := status.Find(s.Resources, w.Service)
		if service != nil && slices.ContainsFunc(primitives, func(p *client.Resource) bool { return contains(service, p.ID) }) {
			out = append(out, w.Text+"; "+w.Hint)
		}
	}
	return out
}
