// Package archive keeps a database's WAL archive complete when the primary changes.
//
// A server archives only the segments of its own timeline. The nodes tell each other which segments
// are archived, and each keeps the others. A segment of an earlier timeline that is not archived is
// supplied by the first node that has it, and is a gap if none has.
package archive

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/spawn"
)

// The files in the agent's directory.
const (
	ledgerFile = "archive.json"
	waiverFile = "archive-waive" // an administrator creates it
)

// patience is how long an archiver may be silent before that means something.
const patience = 30 * time.Second

// Copy is what a round knows of this node's copy.
type Copy struct {
	Node   string
	Report replication.Report
	Peers  map[string]replication.Report
	// Command is archive_command if the cluster's configuration has it.
	Command string
	// Shell prepares a command line as the server would run it.
	Shell func(line string) spawn.Job
	Log   string // the file for its output
	// Ask queries the server, and Reload has it read its configuration, which also wakes its archiver.
	Ask    Asker
	Reload func()
	// AskSource queries the server that a replica follows.
	AskSource Asker
}

// Status is the outcome of a round.
type Status struct {
	Archive    *replication.Archive
	Unarchived int
	Findings   []replication.Finding
}

// Keeper does one copy's part. Its methods may take long, apart from Status.
type Keeper struct {
	dir datadir.Dir
	log *slog.Logger

	turn chan struct{} // a lock for the files and the next fields, for which a stop need not wait
	ledger
	stored    []byte
	copy      Copy
	server    *server          // nil if it was not asked in this round
	held      map[uint64]file  // the inherited segments that are here and not archived
	refused   map[uint64]error // the last failure to supply each
	supplying bool
	// Since when each of these has been the same.
	timeline, oldest, supplied, failing since
	// When the source was last asked, and the archiver woken.
	asked, woken time.Time

	mu     sync.Mutex
	status Status
}

// since measures how long a value stays the same. The empty one has no age.
type since struct {
	value string
	time  time.Time
}

func (s *since) set(value string) {
	if s.value != value {
		*s = since{value, time.Now()}
	}
}

func (s since) exceeds(d time.Duration) bool { return s.value != "" && time.Since(s.time) > d }

// New returns the keeper of a data directory.
func New(dir datadir.Dir, log *slog.Logger) *Keeper {
	return &Keeper{dir: dir, log: log, turn: make(chan struct{}, 1), refused: map[uint64]error{}}
}

func (k *Keeper) aside(name string) string { return filepath.Join(k.dir.Aside(), name) }

// locked runs f with the ledger, and stores what it changes.
func (k *Keeper) locked(ctx context.Context, f func() error) error {
	select {
	case k.turn <- struct{}{}:
		defer func() { <-k.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if k.stored == nil {
		if text, _ := k.dir.Read(k.aside(ledgerFile)); json.Unmarshal(text, &k.ledger) != nil {
			k.ledger = ledger{} // the other nodes have one too
		}
		k.stored, _ = json.Marshal(k.ledger)
	}
	defer k.store() // or the next round does
	return f()
}

// store writes the ledger. That must succeed before a status file is changed: with an outdated Own, the
// change would count as the archiver's work.
func (k *Keeper) store() error {
	text, _ := json.Marshal(k.ledger)
	if path := k.aside(ledgerFile); !bytes.Equal(text, k.stored) && k.dir.WriteSynced(path, text) != nil {
		if err := k.dir.Write(path, text); err != nil { // that works on a full disk
			return err
		}
	}
	k.stored = text
	return nil
}

// Status returns the outcome of the last round.
func (k *Keeper) Status() Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status
}

// Round brings the ledger up to date, keeps what is not archived, and begins to supply it until ctx ends.
func (k *Keeper) Round(ctx context.Context, c Copy) error {
	return k.locked(ctx, func() (err error) {
		k.copy, k.server = c, k.askServer(ctx, c)
		k.configure()
		var files listing
		if k.Size != 0 {
			if files, err = k.list(k.intact()); err != nil {
				return err
			}
			k.learn(ctx, files)
		}
		var status Status
		if k.held = nil; k.open() {
			k.takeStock(files)
		}
		if k.server != nil {
			err = errors.Join(k.retain(ctx, files), k.driveArchiver(files))
		}
		if k.open() {
			status = k.judge(files)
			k.beginSupply(ctx)
		}
		if err == nil {
			k.failing.set("")
		} else if k.failing.set("retain"); k.failing.exceeds(patience) {
			status.Findings = append(status.Findings, replication.Finding{Kind: replication.ArchiveFails,
				Text: "cannot secure the WAL that is not archived: " + err.Error(), Hint: "fix that cause; a failover could leave a gap"})
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		k.status = status
		return err
	})
}

// intact reports whether pg_wal is that of a complete copy. A job reports partial data from its start,
// but a rebuild leaves the old copy alone until it has the new one.
func (k *Keeper) intact() bool {
	if job := k.copy.Report.Job; job != nil && (job.Kind == replication.Rebuild || job.Kind == replication.Rewind) {
		return k.dir.Examine().System == k.System
	}
	return k.copy.Report.Data == replication.Present
}

// configure takes the settings from the server. It drops a ledger that no longer applies.
func (k *Keeper) configure() {
	s, system := k.server, k.copy.Report.System
	if s != nil && !s.archives || system != "" && system != k.System {
		k.ledger = ledger{}
	}
	if s != nil && s.archives {
		k.System, k.Size, k.Command = system, s.segmentSize, s.command
	} else if k.Command != "" {
		k.Command = cmp.Or(k.copy.Command, k.Command)
	}
}

// peers returns the reports of the other nodes that have a ledger of this database.
func (k *Keeper) peers() map[string]replication.Report {
	peers := maps.Clone(k.copy.Peers)
	maps.DeleteFunc(peers, func(_ string, r replication.Report) bool { return r.Archive == nil || r.Archive.System != k.System })
	return peers
}

func (k *Keeper) isPrimary() bool { return k.copy.Report.Role == replication.Primary }

// spansOf returns the segments of the ledger's history among the files that match.
func (k *Keeper) spansOf(files listing, match func(file) bool) spans {
	var all spans
	for _, f := range files.segments {
		if match(f) && f.name == k.name(f.start) {
			all = append(all, k.segment(f.start))
		}
	}
	return all.with()
}

// takeStock finds the segments that this node could supply, and removes those aside that are archived.
func (k *Keeper) takeStock(files listing) {
	k.held = map[uint64]file{}
	r := k.copy.Report
	replayed := min(r.Position.Offset, k.shared(r.History))
	for _, f := range files.segments {
		complete := f.aside || f.ready || f.start+k.Size <= replayed || f.done && r.Position.IsZero()
		switch {
		case f.name != k.name(f.start):
		case k.Done.has(f.start) && f.aside:
			k.remove(k.path(f)) // or in the next round
		case k.lacks(f.start) && complete && f.start < k.inherited():
			k.held[f.start] = f
		}
	}
	maps.DeleteFunc(k.refused, func(start uint64, _ error) bool { return k.held[start].name == "" })
}

// duty returns the segments that no node before this one has: the primary is first, and the others
// follow by name.
func (k *Keeper) duty() []uint64 {
	settled := k.Done
	for node, r := range k.peers() {
		if !k.isPrimary() && (r.Role == replication.Primary || node < k.copy.Node) {
			settled = settled.with(k.reported(r.Archive, r.Archive.Held)...)
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k.held)), settled.has)
}

// Copied tells of a new copy of another node's data. Should it be promoted before it has heard what is
// archived, it must not take its WAL for the archive's beginning.
func (k *Keeper) Copied(ctx context.Context, system string) error {
	return k.locked(ctx, func() error {
		if !k.open() || k.System != system {
			k.ledger = ledger{System: system, Since: k.dir.SegmentSize()}
		}
		return k.store()
	})
}

// Rescue sets aside the segments before an offset that are not archived, because the copy is about
// to be overwritten. No server may be running. Those from needed on stay in place as well.
func (k *Keeper) Rescue(ctx context.Context, before, needed uint64) error {
	return k.locked(ctx, func() error {
		content := k.dir.Examine()
		if content.Data != replication.Present {
			return nil
		}
		if k.System != content.System {
			k.ledger = ledger{System: content.System}
		}
		if k.Size = cmp.Or(k.Size, k.dir.SegmentSize()); k.Size == 0 {
			return nil
		}
		files, err := k.list(true)
		k.credit(files)
		k.Own, k.held = 0, nil
		if k.open() {
			err = errors.Join(err, k.store())
		}
		for _, f := range files.segments {
			ours := f.name == k.name(f.start)
			if err == nil && !f.aside && f.start+k.Size <= before && (ours && (f.ready || f.done) && k.lacks(f.start) || !ours && f.ready) {
				err = errors.Join(k.setAside(f, f.start+k.Size > needed), ctx.Err())
			}
		}
		return err
	})
}
