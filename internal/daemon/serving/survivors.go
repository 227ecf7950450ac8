package serving

import (
	"context"

	"linuxha/internal/cluster"
)

// announceAfterSurvivors announces this node's addresses again when a fenced node is heard again.
// A host that has survived its fencing resets itself then, but it has answered for its former
// addresses meanwhile, and clients would keep its MAC address until the next periodic announcement.
// Proof that it has survived can take until its next boot, so every return counts.
// So does that of a revoked node: if its clock was stopped, its gate has closed late.
func (sv *Serving) announceAfterSurvivors(ctx context.Context) {
	silent := map[string]bool{} // since it was fenced or revoked
	for {
		changed := sv.Daemon.Changed()
		state, local := sv.Daemon.State()
		for _, p := range local.Peers {
			if p.Heard && silent[p.Node] && local.Quorate {
				sv.runner.AnnounceAgain()
			}
			m := state.Member(p.Node)
			silent[p.Node] = !p.Heard && (silent[p.Node] || m != nil && (m.State == cluster.NodeFenced || len(m.BarredGates()) > 0))
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
