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
	running sync.Mutex // guards the fields below
	last    time.Time
	outlook outlook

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
	for i := range state.Members {
		m := &state.Members[i]
		r, online := m.Files(block.ID), m.State == cluster.NodeOnline
		if order := r.Version.Compare(o.newest); m.Name != k.Node && (order > 0 || order == 0 && online) {
			o.newest, o.source = r.Version, m.Name
		}
		if o.reference == "" && online && r.Digest != "" {
			o.reference, o.digest = m.Name, r.Digest
		}
	}
	return o
}

// Watch starts the scans and catch-ups that are due, and does not wait for them. Call it regularly,
// and when the state changes. It reports whether there is anything to watch.
func (k *Keeper) Watch(ctx context.Context) (active bool) {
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
		go func() {
			defer s.watch.running.Unlock()
			o := k.outlook(state, block)
			if time.Since(s.watch.last) < scanPause && reflect.DeepEqual(o, s.watch.outlook) {
				return
			}
			if s.watch.last, s.watch.outlook = time.Now(), o; err == nil {
				k.inspect(ctx, o)
			} else if err := k.settle(ctx, s); err != nil {
				k.Log.Error("cannot clean up after a push", "files", id, "error", headline(err))
			}
		}()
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

// inspect scans a set, catches up if it has to, and publishes the report.
func (k *Keeper) inspect(ctx context.Context, o outlook) {
	s, err := k.open(ctx, o.block.ID)
	if errors.Is(err, errBusy) || ctx.Err() != nil && err != nil {
		return
	} else if err != nil {
		r := cluster.FilesReport{FilesSeen: cluster.FilesSeen{Error: headline(err)}}
		if base, err := k.set(o.block.ID).committed(); err == nil {
			r.Version, r.Missed = base.Version, o.newest.Compare(base.Version) > 0
		}
		k.publish(k.set(o.block.ID), r)
		return
	}
	defer (&handler{Keeper: k, session: s}).close()
	if o.newest.Compare(s.base.Version) > 0 {
		err = s.maybeCatchUp(ctx, o)
	}
	r := s.report()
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
	ctx, cancel := context.WithTimeout(ctx, scanPause)
	defer cancel()
	theirs, err := s.ask(ctx, node, message{Op: opScan, Set: s.block.ID})
	if err != nil || !theirs.Tree.Scope.Equal(s.found.Scope) {
		return cluster.FilesDifference{Node: node, Count: 1, Paths: []string{"the paths are not known yet"}}
	}
	changes := tree.Compare(s.found, theirs.Tree)
	d = cluster.FilesDifference{Node: node, Digest: theirs.Tree.Digest(), Count: len(changes)}
	for _, c := range changes[:min(len(changes), namedPaths)] {
		d.Paths = append(d.Paths, tree.Quote(c.Path()))
	}
	return d
}

func (s *session) maybeCatchUp(ctx context.Context, o outlook) error {
	if o.newest.Compare(s.missed) > 0 {
		s.missed = o.newest
		if err := s.set.save(missedFile, s.missed); err != nil {
			return err
		}
		s.publish(s.set, s.report())
	}
	w, attempt := &s.set.watch, fmt.Sprint(o.newest, o.source, s.found.Digest())
	switch {
	case o.maintenance:
		return errors.New("it waits for the end of maintenance")
	case attempt != w.failedWith:
		w.pause = scanPause / 4
	case w.harmful, time.Now().Before(w.retry):
		return w.failure
	}
	if w.failure = s.catchUp(ctx, o.source); w.failure == nil {
		s.Log.Info("this node has caught up with a push", "files", s.block.ID, "version", s.base.Version.Number)
		return nil
	}
	s.Log.Warn("this node cannot catch up with a push", "files", s.block.ID, "error", headline(w.failure))
	w.pause = min(2*w.pause, maxRetryPause)
	w.failedWith, w.harmful, w.retry = attempt, s.loaded && ctx.Err() == nil, time.Now().Add(w.pause)
	return w.failure
}

func (s *session) catchUp(ctx context.Context, source string) error {
	ctx, cancel := context.WithTimeout(ctx, pushTime)
	defer cancel()
	current, err := s.ask(ctx, source, message{Op: opCurrent, Set: s.block.ID})
	if err != nil {
		return err
	}
	if !current.Version.Includes(s.base.Version) {
		return fmt.Errorf("%s and %s have pushed without knowing of each other", s.base.Version.From, current.Version.From)
	}
	n, err := s.plan(current.Tree)
	if err != nil {
		return err
	}
	if name := firstEdit(n); name != "" {
		return fmt.Errorf("%s was edited there", name)
	}
	if err := s.stage(ctx, current.Version, source); err != nil {
		return err
	}
	if _, err := s.install(ctx); err != nil {
		return err
	}
	return s.commit()
}
