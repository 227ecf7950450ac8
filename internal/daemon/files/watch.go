package files

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

const (
	scanPause     = 10 * time.Second
	maxRetryPause = 5 * time.Minute
	namedPaths    = 3 // in a report
)

// watch is the state of the background work on one set.
type watch struct {
	running    sync.Mutex // guards the fields below
	last       time.Time
	outlook    outlook
	early      time.Time // of the last scan that only the peers' reports have caused
	comparison comparison
	loneEdits  loneEdits

	// The last failure to catch up. Each attempt may reload the service, so they back off.
	failure    error
	failedWith string // the version and the local files
	retry      time.Time
	pause      time.Duration
	harmful    bool // the service has run with those files, so only a change is worth another attempt
}

// outlook is what the state means for this node's copy of a set.
type outlook struct {
	block       cluster.FileSet
	newest      cluster.FilesVersion
	source      string // a node that has newest
	reference   string // the node that all others compare their files with
	digest      string // of reference
	maintenance bool
	peers       []peerFiles
}

// inMaintenance names what is in maintenance and concerns a node's copy of a set, or returns "".
func inMaintenance(state *cluster.State, block cluster.FileSet, node string) string {
	options, path := state.Config.At(time.Now()), cluster.PathTo(state.Config.Resources, block.Resource)
	switch m := state.Member(node); {
	case options.Cluster().Maintenance:
		return "the cluster"
	case len(path) > 0 && options.Resource(path).Maintenance:
		return block.Resource
	case m != nil && state.InMaintenance(m.Incarnation):
		return node
	}
	return ""
}

func (k *Keeper) outlook(state *cluster.State, block cluster.FileSet) outlook {
	o := outlook{block: block, maintenance: inMaintenance(state, block, k.Node) != ""}
	for _, m := range partiesIn(state, block) {
		r, online := m.Files(block.ID), m.State == cluster.NodeOnline
		if !online {
			r.Digest = ""
		}
		if o.reference == "" && r.Digest != "" {
			o.reference, o.digest = m.Name, r.Digest
		}
		if m.Name == k.Node {
			continue
		}
		o.peers = append(o.peers, peerFiles{m.Name, r.Version, r.Digest, r.Edited})
		hasVersion := r.Version.Number > 0 || r.Parties != nil
		if order := r.Version.Compare(o.newest); hasVersion && (o.source == "" || order > 0 || order == 0 && online) {
			o.newest, o.source = r.Version, m.Name
		}
	}
	return o
}

// isDue reports whether to scan now. The peers' reports cause at most one further scan in a pause, or
// nodes whose files keep changing would answer each other without end.
func (w *watch) isDue(o outlook) bool {
	withFormerPeers := o
	withFormerPeers.peers = w.outlook.peers
	switch {
	case time.Since(w.last) >= scanPause, !reflect.DeepEqual(withFormerPeers, w.outlook):
	case time.Since(w.early) >= scanPause && !reflect.DeepEqual(o.peers, w.outlook.peers):
		w.early = time.Now()
	default:
		return false
	}
	w.last, w.outlook = time.Now(), o
	return true
}

// Watch starts the scans and catch-ups that are due in a group, and does not wait for them. Call it regularly,
// and when the state changes. It reports whether there is anything to watch.
func (k *Keeper) Watch(ctx context.Context, scans *sync.WaitGroup) (active bool) {
	state := k.State()
	for _, id := range k.names(state) {
		s := k.set(id)
		block, err := k.block(id)
		if err != nil {
			s.report.Store(nil)
		}
		if err != nil && !s.abandoned.Load() {
			continue
		}
		if active = true; !s.watch.running.TryLock() {
			continue
		}
		scans.Go(func() {
			defer s.watch.running.Unlock()
			o := k.outlook(state, block)
			if !s.watch.isDue(o) {
				return
			}
			if err == nil {
				k.inspect(ctx, o)
			} else if err := k.settle(ctx, s); err != nil {
				k.Log.Error("cannot clean up after a push", "files", id, "error", headline(err))
			}
		})
	}
	return active
}

// Reports returns this node's reports. Until the first scan of a set, the one in the state stands.
func (k *Keeper) Reports(state *cluster.State) map[string]cluster.FilesReport {
	reports, m := map[string]cluster.FilesReport{}, state.Member(k.Node)
	for _, block := range state.Config.Files {
		if !state.KeepsFiles(m, block) {
			continue
		}
		if r := k.set(block.ID).report.Load(); r != nil {
			reports[block.ID] = *r
		} else {
			reports[block.ID] = m.Files(block.ID)
		}
	}
	return reports
}

func (k *Keeper) publish(s *set, r cluster.FilesReport) {
	if !reflect.DeepEqual(s.report.Swap(&r), &r) {
		k.Changed()
	}
}

// headline is the part of an error that every role may read.
func headline(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// inspect scans a set, catches up or records what the nodes agree on, and publishes the report.
func (k *Keeper) inspect(ctx context.Context, o outlook) {
	s, err := k.open(ctx, o.block.ID)
	if errors.Is(err, errBusy) || ctx.Err() != nil && err != nil {
		return
	} else if err != nil {
		r := cluster.FilesReport{FilesSeen: cluster.FilesSeen{Error: headline(err)}}
		if base, err := k.set(o.block.ID).committed(); err == nil {
			r.Version, r.Missed = base.Version, o.newest.Compare(base.Version) > 0
			r.Parties = k.parties(o.block, base)
		}
		k.publish(k.set(o.block.ID), r)
		return
	}
	defer (&handler{Keeper: k, session: s}).close()
	var lacks string
	if o.newest.Compare(s.base.Version) > 0 || s.isNewcomer() {
		err = s.maybeCatchUp(ctx, o)
		lacks = firstMissing(s.found, s.agreed)
	} else {
		lacks, err = s.agree(ctx, o.peers)
	}
	r := s.report()
	r.Lacks = lacks
	switch former := s.set.report.Load(); {
	case err != nil:
		r.Error = headline(err)
	case r.Missed:
		r.Error = fmt.Sprintf("no online node has version %d from %s", s.missed.Number, s.missed.From)
	case o.reference == "" || o.reference == k.Node || o.digest == r.Digest:
	case former != nil && former.Digest == r.Digest && former.Difference.Node == o.reference && former.Difference.Digest == o.digest:
		r.Difference = former.Difference
	default:
		r.Difference = s.compareWith(ctx, o.reference)
	}
	k.publish(s.set, r)
}

func (s *session) compareWith(ctx context.Context, node string) (d cluster.FilesDifference) {
	theirs, err := s.scanOf(ctx, node)
	if err != nil {
		return cluster.FilesDifference{Node: node, Count: 1, Paths: []string{"the paths are not known yet"}}
	}
	changes := tree.Compare(s.found, theirs.Tree)
	d = cluster.FilesDifference{Node: node, Digest: theirs.Tree.Digest(), Count: len(changes)}
	for _, c := range changes[:min(len(changes), namedPaths)] {
		d.Paths = append(d.Paths, tree.Quote(c.Path()))
	}
	return d
}
