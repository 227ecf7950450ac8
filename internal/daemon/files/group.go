package files

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// group is the connections to the nodes that keep a set.
type group struct {
	self    *member
	members []*member // by name, with self
	skipped []client.NodeFiles
}

type member struct {
	peer
	node    string
	opened  message   // the answer to opOpen
	found   tree.Tree // its files; zero for this node
	changes int
	touched bool // it was asked to install
}

// ask is call with the node's name in an error.
func (m *member) ask(request message) (message, error) {
	answer, err := m.call(request)
	if err != nil {
		err = fmt.Errorf("%s: %w", m.node, err)
	}
	return answer, err
}

func (k *Keeper) gather(ctx context.Context, block cluster.FileSet) *group {
	g := &group{self: &member{peer: &handler{Keeper: k, ctx: ctx}, node: k.Node}, skipped: []client.NodeFiles{}}
	var all []*member
	var dialing sync.WaitGroup
	state := k.State()
	for i := range state.Members {
		if m := (&member{node: state.Members[i].Name}); m.node == k.Node {
			all = append(all, g.self)
		} else if state.KeepsFiles(&state.Members[i], block) {
			all = append(all, m)
			dialing.Go(func() {
				if w, err := k.dial(ctx, m.node); err == nil {
					m.peer = w
				}
			})
		}
	}
	dialing.Wait()
	for _, m := range all {
		if m.peer == nil {
			g.skipped = append(g.skipped, client.NodeFiles{Node: m.node, Skipped: "unreachable"})
		} else {
			g.members = append(g.members, m)
		}
	}
	return g
}

func (g *group) others() []*member {
	return slices.DeleteFunc(slices.Clone(g.members), func(m *member) bool { return m == g.self })
}

func (g *group) close() {
	for _, m := range g.members {
		m.close()
	}
}
