package postgres

import (
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/settings"
)

// slotNote is a file with names of slots. It is beside the data, so it outlasts a rewind or rebuild.
type slotNote string

const (
	keptNote    slotNote = "kept-slots"   // the option slots, as it was last in force
	lackedNote  slotNote = "lacked-slots" // what a promotion of this replica would lose
	erasedNote  slotNote = "erased-slots"
	givenUpNote slotNote = "given-up-slots"
)

func (db database) notePath(note slotNote) string { return filepath.Join(db.Dir.Aside(), string(note)) }

func (db database) readNote(note slotNote) []string {
	text, _ := db.Dir.Read(db.notePath(note)) // most copies have none
	return strings.Fields(string(text))
}

func (db database) writeNote(note slotNote, names []string) error {
	if names = slices.Compact(slices.Sorted(slices.Values(names))); slices.Equal(names, db.readNote(note)) {
		return nil
	}
	return db.Dir.WriteSynced(db.notePath(note), []byte(strings.Join(names, "\n")+"\n"))
}

// noteErased records slots that are about to be erased. A full disk must not hold up the repair of a copy.
func (db database) noteErased(names []string) {
	if names = slices.DeleteFunc(names, slots.Reserved); len(names) == 0 {
		return
	}
	if err := db.writeNote(erasedNote, append(db.readNote(erasedNote), names...)); err != nil {
		db.log.Warn("cannot record the replication slots that this copy loses", "slots", strings.Join(names, ", "), "error", err)
	}
}

// noteLacked records the slots that a replica lacks, and counts them as erased once it is the primary.
// The only other node that knows of them may never return.
func (db database) noteLacked(server slots.Server) error {
	if server.Primary {
		if err := db.writeNote(erasedNote, append(db.readNote(erasedNote), db.readNote(lackedNote)...)); err != nil {
			return err
		}
	} else if server.Source == nil {
		return nil
	}
	return db.writeNote(lackedNote, server.Pending())
}

// lostSlots reports the erased slots, and forgets those that the primary has.
func (db database) lostSlots(server slots.Server) []replication.Finding {
	erased := db.readNote(erasedNote)
	if slices.ContainsFunc(erased, server.OnPrimary) {
		erased = slices.DeleteFunc(erased, server.OnPrimary)
		db.writeNote(erasedNote, erased) // the next round tries again
	}
	return server.Losses(erased, settings.Quote(db.notePath(erasedNote)))
}

// markStaleSlots marks the logical slots of a copy that replays another node's WAL. That node vacuums
// catalog rows which they need, and decoding without those skips changes or fails. Later versions
// invalidate such a slot themselves. A full disk must not hold up a failover, so each round tries again.
func (db database) markStaleSlots() {
	if db.Version >= firstWithStandbyDecoding {
		return
	}
	for _, name := range db.Dir.Slots() {
		if !db.Dir.IsLogicalSlot(name) {
			continue
		}
		if err := db.Dir.MarkSlotStale(name); err != nil {
			db.log.Warn("cannot mark a logical slot as stale; drop it before this node is the primary again", "slot", name, "error", err)
		}
	}
}
