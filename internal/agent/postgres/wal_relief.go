package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/settings"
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
	var victim *retention.Slot
	disk := db.walDisk()
	defer func() { db.announce(victim, disk) }()
	if !disk.Tight() || report.Position.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, inspectPatience)
	defer cancel()
	return db.ask(ctx, func(s *session.Session) error {
		w, err := db.askWAL(ctx, s)
		if err != nil || db.currentJob() != nil {
			return err
		}
		if victim, err = db.trimWAL(w); victim == nil || victim.Name != db.chores.announced || !db.walDisk().Short() {
			return err
		}
		its := " from pg_replication_slots where slot_name = " + session.Literal(victim.Name)
		if err := s.Exec(ctx, "select pg_terminate_backend(active_pid, 2000)"+its+"; select pg_drop_replication_slot(slot_name)"+its); err != nil {
			return fmt.Errorf("drop slot %s: %w", victim.Name, err)
		}
		victim, err = db.afterDropping(*victim, &w)
		return err
	})
}

// makeRoom precedes a start on a full disk, where a server may not get far enough to be asked.
func (db database) makeRoom(ctx context.Context) error {
	isFull := func() bool { disk := db.walDisk(); return disk.Short() && disk.Room < leastRoom }
	if !isFull() || db.currentJob() != nil || db.needsRestore() {
		return nil
	}
	w, err := db.readWAL(ctx)
	if err != nil {
		return err
	}
	victim, err := db.trimWAL(w)
	for victim != nil && isFull() {
		if err := db.Dir.DropSlot(victim.Name); err != nil {
			return err
		}
		victim, err = db.afterDropping(*victim, &w)
	}
	return err
}

// trimWAL removes the WAL that nothing needs if room is short, and returns the slot that would go next.
func (db database) trimWAL(w ownWAL) (*retention.Slot, error) {
	claims, err := db.claimsOn(w)
	disk := db.walDisk()
	if err == nil && disk.Short() {
		err = db.Dir.DropWAL(claims.Needed(), w.segmentSize)
	}
	if err != nil {
		return nil, err
	}
	return claims.Victim(disk), nil
}

// afterDropping removes a slot's WAL, which makes the room for recording its loss.
func (db database) afterDropping(gone retention.Slot, w *ownWAL) (next *retention.Slot, err error) {
	db.log.Warn("gave up a replication slot, because its WAL would fill the disk", "slot", gone.Name)
	w.slots = slices.DeleteFunc(w.slots, func(x slots.Slot) bool { return x.Name == gone.Name })
	next, err = db.trimWAL(*w)
	db.losses.mu.Lock()
	if _, needs := db.needs(); gone.Node != "" {
		db.losses.unsaved = append(db.losses.unsaved, replicaEntry(gone.Node, needs[gone.Node].From))
	} else if !slots.Reserved(gone.Name) {
		db.losses.unsaved = append(db.losses.unsaved, gone.Name)
	}
	db.losses.mu.Unlock()
	_, unsaved := db.reviewLosses()
	return next, errors.Join(err, unsaved)
}

func (db database) announce(victim *retention.Slot, disk retention.Disk) {
	if db.chores.announced = ""; victim == nil {
		db.findings.set("retention")
		return
	}
	what, hint := "slot "+victim.Name, "free some space, or let its consumer catch up"
	if victim.Node != "" {
		what, hint = "the WAL that is kept for "+victim.Node, "free some space, or let "+victim.Node+" catch up; otherwise it is rebuilt later"
	}
	db.chores.announced = victim.Name
	db.findings.set("retention", replication.Finding{Kind: replication.DiskFills, Hint: hint,
		Text: fmt.Sprintf("%s will be given up when the disk has less than %d MB free", what, disk.Reserve()>>20)})
}

// losses guards givenUpNote, and has the entries for which the disk has had no room.
type losses struct {
	mu      sync.Mutex
	unsaved []string
}

// replicaEntry stands in givenUpNote for a node's slot, for as long as the node stays at that offset.
func replicaEntry(node string, offset uint64) string { return fmt.Sprint(node, "@", offset) }

// reviewLosses reports what was given up, and returns the nodes to which later WAL is of no use. Another
// program's slot stays reported even if it exists again: its consumer may have skipped the gap.
func (db database) reviewLosses() (stranded []string, err error) {
	db.losses.mu.Lock()
	defer db.losses.mu.Unlock()
	var entries []string
	var found []replication.Finding
	for _, entry := range append(db.readNote(givenUpNote), db.losses.unsaved...) {
		f := replication.Finding{Kind: replication.SlotFault, Text: "slot " + entry + " was dropped, because its WAL would have filled the disk",
			Hint: "initialise its consumer again, and dismiss this on that node: rm " + settings.Quote(db.notePath(givenUpNote))}
		if node, _, isReplica := strings.Cut(entry, "@"); isReplica {
			_, needs := db.needs()
			if need, has := needs[node]; !has || need.Vital || entry != replicaEntry(node, need.From) || db.peers()[node].Job != nil {
				continue
			}
			stranded = append(stranded, node)
			f.Text = "the WAL for " + node + " was given up, because it would have filled the disk"
			f.Hint = "bring back " + node + ", which is then rebuilt, or remove it"
		}
		entries, found = append(entries, entry), append(found, f)
	}
	db.findings.set("retention losses", found...)
	if err = db.writeNote(givenUpNote, entries); err == nil {
		db.losses.unsaved = nil
	}
	return stranded, err
}
