package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// peerFiles is what the state tells of another node whose files count for an agreement.
type peerFiles struct {
	node    string
	version cluster.FilesVersion
	digest  string // "": the node is offline, or cannot read its files
}

func withVersion(peers []peerFiles, v cluster.FilesVersion) []peerFiles {
	return slices.DeleteFunc(slices.Clone(peers), func(p peerFiles) bool { return p.digest == "" || p.version.Compare(v) != 0 })
}

// partiesIn returns the nodes that keep a set, without the newcomers.
func partiesIn(state *cluster.State, block cluster.FileSet) (members []*cluster.Member) {
	newcomers := cluster.FilesNewcomers(state, block)
	for i := range state.Members {
		if m := &state.Members[i]; state.KeepsFiles(m, block) && !slices.Contains(newcomers, m.Name) {
			members = append(members, m)
		}
	}
	return members
}

// parties returns FilesHeld.Parties for this node's report.
func (k *Keeper) parties(block cluster.FileSet, r *record) (ids []uint64) {
	state := k.State()
	if r.Current.IsZero() || state.FormatInUse() < cluster.FormatAgreedFiles {
		return nil
	}
	for _, m := range partiesIn(state, block) {
		ids = append(ids, m.RaftID)
	}
	return ids
}

// comparison is the result of the last agree that has asked other nodes. It stands while no digest changes.
type comparison struct{ digests, lacks string }

// agree makes each path current that is the same on all nodes. It returns an agreed file that this
// node lacks, unless all online nodes have deleted it.
func (s *session) agree(ctx context.Context, peers []peerFiles) (lacks string, err error) {
	current := s.agreed.Agree(s.found, s.agreed) // this only renews the ACLs
	if s.found.Same(current) {
		return "", s.setCurrent(ctx, current)
	}
	last, digests := &s.set.watch.comparison, fmt.Sprint(s.found.Digest(), current.Digest(), peers)
	if last.digests == digests {
		return last.lacks, s.setCurrent(ctx, current)
	}
	online := withVersion(peers, s.base.Version)
	trees, err := s.differingTrees(ctx, online)
	if err != nil { // the next scan asks again
		return firstMissing(s.found, current), s.setCurrent(ctx, current)
	}
	common := current.Agree(s.found, trees...)
	lacks = firstMissing(s.found, common)
	if len(online) == len(peers) && !common.Same(current) {
		return lacks, s.setCurrent(ctx, common)
	}
	*last = comparison{digests, lacks}
	return lacks, s.setCurrent(ctx, current)
}

// differingTrees asks one node for each digest other than this node's.
func (s *session) differingTrees(ctx context.Context, peers []peerFiles) (trees []tree.Tree, err error) {
	seen := map[string]bool{s.found.Digest(): true}
	for _, p := range peers {
		if seen[p.digest] {
			continue
		}
		theirs, err := s.scanOf(ctx, p.node)
		if err != nil {
			return nil, err
		}
		trees, seen[theirs.Digest()] = append(trees, theirs), true
	}
	return trees, nil
}

// scanOf returns the files that another node has now.
func (s *session) scanOf(ctx context.Context, node string) (tree.Tree, error) {
	ctx, cancel := context.WithTimeout(ctx, scanPause)
	defer cancel()
	answer, err := s.ask(ctx, node, message{Op: opScan, Set: s.block.ID})
	if err == nil && !answer.Tree.Scope.Equal(s.found.Scope) {
		err = fmt.Errorf("%s has another revision of the files block", node)
	}
	return answer.Tree.Unmask(s.found), err
}

// setCurrent stores a current version whose new contents are all on this node's disk.
func (s *session) setCurrent(ctx context.Context, current tree.Tree) error {
	if current.Scope.Equal(s.base.Current.Scope) && slices.Equal(current.Entries, s.base.Current.Entries) {
		return nil
	}
	next := new(*s.base)
	next.Current = current
	err := s.storeFound(ctx, current)
	if err == nil {
		err = s.set.save(recordFile, next)
	}
	if err == nil {
		s.base, s.agreed = next, current
		s.set.record.Store(next)
	}
	err = cmp.Or(err, s.set.prune(s.base))
	if errors.Is(err, tree.ErrChanged) { // a deployment is under way
		return nil
	}
	return err
}

// storeFound stores those contents of a tree that are on the disk.
func (s *session) storeFound(ctx context.Context, t tree.Tree) error {
	t.Entries = slices.DeleteFunc(slices.Clone(t.Entries), func(e tree.Entry) bool { return !e.Same(s.found.Find(e.Path)) })
	lacking, err := s.set.lacking(t)
	if err != nil {
		return err
	}
	return s.set.add(ctx, lacking, s.files().Read)
}

// firstMissing returns a file or link of agreed that found does not have, or "".
func firstMissing(found, agreed tree.Tree) string {
	for _, c := range tree.Compare(found, agreed) {
		if c.Old.Kind == "" && c.New.Kind != tree.Directory {
			return tree.Quote(c.Path())
		}
	}
	return ""
}
