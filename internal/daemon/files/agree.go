package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// peerFiles is what the state tells of another node whose files count for an agreement.
type peerFiles struct {
	node    string
	version cluster.FilesVersion
	digest  string // "": the node is offline, or cannot read its files
	edited  bool   // an agreement there changes only this, and calls for a new comparison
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

// comparison is the result of the last agree. It stands while its inputs do; they are "" if it is not final.
type comparison struct{ inputs, lacks string }

// agree makes each path current that is the same on all nodes that answer. It returns an agreed file
// that this node lacks, unless they have all deleted it.
func (s *session) agree(ctx context.Context, peers []peerFiles) (lacks string, err error) {
	current := s.agreed.Agree(s.found, s.agreed) // this only renews the ACLs
	last, inputs := &s.set.watch.comparison, fmt.Sprint(s.found.Digest(), s.base.Version, peers)
	if last.inputs == inputs {
		return last.lacks, s.setCurrent(ctx, current, s.base.Unseen)
	}
	online := withVersion(peers, s.base.Version)
	scans := s.scansOf(ctx, online)
	var trees []tree.Tree
	for _, scan := range scans {
		trees = append(trees, scan.Tree)
	}
	common := current.Agree(s.found, trees...)
	allAnswered, changed := len(scans) == len(online), !common.Same(current)
	last.inputs = ""
	if allAnswered {
		last.lacks = cmp.Or(firstMissing(s.found, common), s.firstUnseen(online, scans))
	}
	if isAlone := len(scans) == 0 && len(s.otherHosts()) > 0; isAlone && changed {
		common = s.set.watch.loneEdits.agree(current, s.found)
		s.saveSuperseded(common)
	} else {
		s.set.watch.loneEdits = loneEdits{}
	}
	err = s.setCurrent(ctx, common, s.unseenAfter(common, scans))
	if err == nil && allAnswered && !changed {
		last.inputs = inputs
	}
	return last.lacks, err
}

// loneEditTime is how long a change can be undone on a node that has no other to compare with.
const loneEditTime = 5 * time.Minute

// loneEdits is an earlier scan of such a node. Only age tells a deployment from an edit there.
type loneEdits struct {
	found tree.Tree
	since time.Time
}

// agree returns current with the changes that have lasted for loneEditTime.
func (l *loneEdits) agree(current, found tree.Tree) tree.Tree {
	if l.found.IsZero() {
		*l = loneEdits{found, time.Now()}
	}
	if time.Since(l.since) < loneEditTime {
		return current
	}
	earlier := l.found
	*l = loneEdits{}
	return current.Agree(found, earlier)
}

// scansOf returns the scans of the peers that answer, by node. It asks one node for each digest
// other than this node's.
func (s *session) scansOf(ctx context.Context, peers []peerFiles) map[string]message {
	scans := map[string]message{}
	byDigest := map[string]message{s.found.Digest(): {Tree: s.found}}
	for _, p := range peers {
		if scan, known := byDigest[p.digest]; known {
			scans[p.node] = scan
		} else if scan, err := s.scanOf(ctx, p.node); err == nil {
			scans[p.node], byDigest[scan.Tree.Digest()] = scan, scan
		}
	}
	return scans
}

// scanOf returns another node's answer to opScan.
func (s *session) scanOf(ctx context.Context, node string) (message, error) {
	ctx, cancel := context.WithTimeout(ctx, scanPause)
	defer cancel()
	answer, err := s.ask(ctx, node, message{Op: opScan, Set: s.block.ID})
	if err == nil && !answer.Tree.Scope.Equal(s.found.Scope) {
		err = fmt.Errorf("%s has another revision of the files block", node)
	}
	return answer, err
}

// setCurrent stores a current version whose new contents are all on this node's disk.
func (s *session) setCurrent(ctx context.Context, current tree.Tree, u unseen) error {
	if current.Equal(s.base.Current) && maps.EqualFunc(u, s.base.Unseen, slices.Equal) {
		return nil
	}
	next := new(*s.base)
	next.Current, next.Unseen = current, u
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

func isMissing(found, agreed tree.Entry) bool {
	return found.Kind == "" && (agreed.Kind == tree.File || agreed.Kind == tree.Link)
}

// firstMissing returns a file or link of agreed that found does not have, or "".
func firstMissing(found, agreed tree.Tree) string {
	for _, c := range tree.Compare(found, agreed) {
		if isMissing(c.Old, c.New) {
			return tree.Quote(c.Path())
		}
	}
	return ""
}
