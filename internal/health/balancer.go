package health

import (
	"fmt"

	"linuxha/internal/cluster"
)

func findBrokenBalancers(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, b := range p.Backends {
			if cluster.BackendState(b.State) == cluster.BackendBroken {
				out = append(out, problem{
					object: p.ID, resource: p.ID, text: fmt.Sprintf("%s cannot balance %s: %s", b.Node, p.ID, b.Reason),
					hint: "the node gets no share, and cannot forward connections while it holds the address",
				})
			}
		}
	}
	return out
}
