package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster/replication"
)

// Retained WAL is given up before it fills its disk. The agent removes the segments itself, as
// pg_archivecleanup would. A server does that only in a checkpoint, which takes minutes, needs room, and
// on a replica has to come from a working primary.

func (db database) walDisk() retention.Disk {
	size, room := db.Dir.WALDisk()
	return retention.Disk{Size: size, Room: room}
}

// limitWAL is the chore that gives up at most one slot, and only one that an earlier round has announced.
func (db database) limitWAL(ctx context.Context, report replication.Report) error {
	began := time.Now()
	if disk := db.walDisk(); !disk.Tight() || report.Job != nil {
		db.announce(nil, disk)
		return nil
	}
	if report.Position.IsZero() { // what makeRoom has announced stays
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, inspectPatience)
	defer cancel()
	return db.ask(ctx, func(s *session.Session) error {
		w, err := db.askWAL(ctx, s)
		if err != nil || db.currentJob() != nil {
			return err
		}
		victim, err := db.trimWAL(w)
		if victim == nil {
			return err
		}
		holders := db.temporaryHolders()
		if !db.isDue(*victim, began) {
			db.chores.temporary.expectRelease(holders)
			return nil
		}
		if err := db.endHolders(ctx, s, holders); err != nil {
			db.log.Warn("cannot end a session whose temporary files fill the disk", "error", err)
		}
		if db.chores.temporary.noteEnded(holders) {
			return nil
		}
		_, err = db.giveUp(*victim, &w, func(name string) error {
			its := " from pg_replication_slots where slot_name = " + session.Literal(name)
			return s.Exec(ctx, "select pg_terminate_backend(active_pid, 2000)"+its+"; select pg_drop_replication_slot(slot_name)"+its)
		})
		return err
	})
}

// makeRoom precedes a start on a full disk, where a server may not get far enough to be asked. A slot
// that is not due yet stays for this attempt.
func (db database) makeRoom(ctx context.Context) error {
	isFull := func() bool { disk := db.walDisk(); return disk.Short() && disk.Room < leastRoom }
	if !isFull() || db.currentJob() != nil || db.needsRestore() {
		return nil
	}
	if err := db.Dir.DropTemporary(); err != nil {
		db.log.Warn("cannot remove the temporary files of the last server", "error", err)
	}
	w, err := db.readWAL(ctx)
	if err != nil {
		return err
	}
	victim, err := db.trimWAL(w)
	for victim != nil && isFull() && db.isDue(*victim, time.Now()) {
		victim, err = db.giveUp(*victim, &w, db.Dir.DropSlot)
	}
	return err
}

// trimWAL removes the WAL that nothing needs if room is short. It announces the slots that would go
// next, and returns the first.
func (db database) trimWAL(w ownWAL) (*retention.Slot, error) {
	claims, err := db.claimsOn(w)
	if err != nil {
		return nil, err
	}
	disk := db.walDisk()
	if disk.Short() {
		removed, err := db.Dir.DropWAL(claims.Needed(), w.segmentSize)
		if removed > 0 {
			db.log.Info("removed old WAL regardless of wal_keep_size, because the disk is nearly full", "segments", removed)
		}
		if err != nil {
			return nil, err
		}
	}
	victims := claims.Victims(disk)
	db.announce(victims, disk)
	if len(victims) == 0 {
		return nil, nil
	}
	return &victims[0], nil
}

// giveUp drops a slot and removes its WAL. The loss is recorded first, so that neither a timeout nor
// the daemon's end hides it.
func (db database) giveUp(victim retention.Slot, w *ownWAL, drop func(name string) error) (next *retention.Slot, err error) {
	entry := db.recordLoss(victim)
	if err := drop(victim.Name); err != nil {
		mayStillDrop := db.state().Running && !session.Refused(err)
		if !mayStillDrop && slices.Contains(db.Dir.Slots(), victim.Name) {
			db.reviewLosses(entry)
		}
		return nil, fmt.Errorf("drop slot %s: %w", victim.Name, err)
	}
	db.log.Warn("gave up a replication slot, because its WAL would fill the disk", "slot", victim.Name)
	w.slots = slices.DeleteFunc(w.slots, func(x slots.Slot) bool { return x.Name == victim.Name })
	next, err = db.trimWAL(*w)
	_, unsaved := db.reviewLosses()
	return next, errors.Join(err, unsaved)
}
