package archive

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
)

// learn brings the ledger to the newest primary's history, and adds what has been archived.
func (k *Keeper) learn(ctx context.Context, files listing) {
	own, wasOpen := k.copy.Report, k.open()
	if k.isPrimary() || k.followsPrimaryOn(own.History) {
		k.follow(own.History)
	}
	for _, r := range k.peers() {
		k.follow(r.Archive.History)
	}
	if !k.open() {
		return
	}
	for _, r := range k.peers() {
		k.Done = k.Done.with(k.reported(r.Archive, r.Archive.Done)...)
		k.Histories = max(k.Histories, r.Archive.Histories)
	}
	k.begin(files, wasOpen)
	k.credit(files)
	if k.server != nil {
		if k.Own = 0; k.isPrimary() {
			k.Own = own.Position.Timeline
		}
		if start, ok := datadir.SegmentStart(k.server.archived, k.Size); ok && k.name(start) == k.server.archived {
			k.Done = k.Done.with(k.segment(start))
		}
		k.creditSource(ctx)
	}
	k.timeline.set(k.name(k.inherited()))
}

// followsPrimaryOn reports whether this is a replica whose source is the primary of a history.
func (k *Keeper) followsPrimaryOn(history replication.History) bool {
	source := k.copy.Peers[k.copy.Report.Source]
	return source.Role == replication.Primary && source.Position.Timeline == history.Timeline()
}

// begin settles where the archive begins: WAL from before any ledger counts as archived, unless it
// still waits on some node. Only a primary decides that, since a replica's guess would hide the others'
// gaps. No WAL has the offset 0, so that is the mark of the decision.
func (k *Keeper) begin(files listing, wasOpen bool) {
	waiting := k.spansOf(files, func(f file) bool { return f.ready || f.aside })
	first := max(k.inherited(), k.Size)
	switch {
	case k.Done.has(0):
		k.Since = 0
	case k.isPrimary():
		for _, r := range k.peers() {
			waiting = waiting.with(k.reported(r.Archive, r.Archive.Held)...)
		}
		k.Done, k.Since = k.Done.with(waiting.gaps(min(first, cmp.Or(k.Since, first)))...), 0
	case !wasOpen:
		k.Since = waiting.with(k.segment(first))[0].From
	}
}

// credit adds the work of this node's archiver.
func (k *Keeper) credit(files listing) {
	var reached uint64
	for _, f := range files.segments {
		if timelineOf(f.name) != k.Own {
			continue
		}
		if reached = f.start; !f.done || f.ready || f.aside {
			break
		}
		reached += k.Size
	}
	k.creditUpTo(k.Own, reached)
}

// creditSource adds the work of a primary's archiver, if its report has no ledger. Version 0.5 keeps
// none, and as the leader passes none on.
func (k *Keeper) creditSource(ctx context.Context) {
	source := k.copy.Peers[k.copy.Report.Source]
	reached := k.floor(source.Position.Offset)
	if source.Archive != nil || !k.followsPrimaryOn(k.History) || reached <= k.unarchived() || time.Since(k.asked) < retryPause {
		return
	}
	k.asked = time.Now()
	oldest, err := k.copy.AskSource.row(ctx, fmt.Sprintf(`select left(min(name collate "C"), 24)
		from pg_ls_dir('pg_wal/archive_status', false, false) name where name ~ '^%08X.{16}[.]ready$'
		having starts_with(pg_walfile_name(pg_current_wal_lsn()), '%08[1]X')`, k.History.Timeline()))
	if err != nil {
		return // the WAL is kept meanwhile
	}
	if start, waits := datadir.SegmentStart(oldest[0], k.Size); waits {
		reached = min(reached, start)
	}
	k.creditUpTo(k.History.Timeline(), reached)
}

// creditUpTo relies on an archiver going through its timeline in order.
func (k *Keeper) creditUpTo(timeline uint32, reached uint64) {
	x := k.extent(timeline)
	k.Done = k.Done.with(replication.Span{From: x.From, To: min(x.To, reached)})
}
