package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

func findBrokenBalancers(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, b := range p.Backends {
			if cluster.BackendState(b.State) == cluster.BackendBroken {
				out = append(out, problem{
					object: p.ID, resource: p.ID, text: fmt.Sprintf("%s cannot balance %s: %s", b.Node, p.ID, b.Reason),
					hint: "the node gets no share, and may serve all connections itself while it holds the address",
				})
			}
		}
	}
	return out
}

func findSplitBalancers(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		var pairs []string
		for _, b := range p.Backends {
			for _, other := range b.Unreached {
				pairs = append(pairs, min(b.Node, other)+" and "+max(b.Node, other))
			}
		}
		if slices.Sort(pairs); pairs != nil {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("nodes do not reach each other on the network of %s: %s", p.ID, strings.Join(slices.Compact(pairs), ", ")),
				hint: "they pass no connections to each other; check their switch ports and VLANs",
			})
		}
	}
	return out
}

func findClosedPorts(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		nodes := map[uint16][]string{}
		for _, b := range p.Backends {
			for _, port := range b.ClosedPorts {
				nodes[port] = append(nodes[port], b.Node)
			}
		}
		var parts []string
		for _, port := range slices.Sorted(maps.Keys(nodes)) {
			parts = append(parts, fmt.Sprintf("port %d on %s", port, strings.Join(nodes[port], ", ")))
		}
		if parts != nil {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("%s sends connections to where no server listens: %s", p.ID, strings.Join(parts, "; ")),
				hint: "make the server listen there on all addresses, or remove the port from 'balance'",
			})
		}
	}
	return out
}
