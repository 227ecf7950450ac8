package files

import (
	"maps"
	"slices"

	"linuxha/internal/daemon/files/tree"
)

// unseen is what was agreed since the last push while nodes were absent. For each of them, it has the
// changes that lead from the current version back to the one that it knows.
type unseen map[string][]tree.Change

// knownTo returns the agreed version without what a node has not seen. The rest counts as an edit
// when that node pushes, so that its older files do not replace a deployment without --force.
// For the name "", it leaves out what any node has not seen.
func (u unseen) knownTo(node string, agreed tree.Tree) tree.Tree {
	if node != "" {
		return agreed.Apply(u[node])
	}
	for _, absent := range slices.Sorted(maps.Keys(u)) {
		agreed = agreed.Apply(u[absent])
	}
	return agreed
}

// otherHosts includes the nodes from which the resource is banned, since a ban can end.
func (s *session) otherHosts() (nodes []string) {
	state := s.State()
	for i := range state.Members {
		if m := &state.Members[i]; m.Name != s.Node && !state.IsWitness(m) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// unseenAfter returns what is unseen once the scanned nodes have agreed on current.
func (s *session) unseenAfter(current tree.Tree, scans map[string]message) unseen {
	u := unseen{}
	for _, node := range s.otherHosts() {
		known := s.base.Unseen.knownTo(node, s.agreed)
		if scan, present := scans[node]; present {
			known = known.Agree(current, scan.Tree)
		}
		if changes := tree.Compare(current, known); len(changes) > 0 {
			u[node] = changes
		}
	}
	return u
}

// firstUnseen returns a file or link that was agreed without this node and is missing here, or "".
func (s *session) firstUnseen(peers []peerFiles, scans map[string]message) string {
	for _, p := range peers {
		scan := scans[p.node]
		for _, c := range scan.Unseen[s.Node] {
			if isMissing(s.found.Find(c.Path()), scan.Tree.Find(c.Path())) {
				return tree.Quote(c.Path())
			}
		}
	}
	return ""
}
