package postgres

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/settings"
)

// losses has the slots that are about to be given up, and guards givenUpNote, which has those that were.
type losses struct {
	mu        sync.Mutex
	announced map[string]time.Time // since when, by slot
	unsaved   []string             // the entries of the note, while the disk has no room for it
}

// announce replaces the slots that the status names as the next to be given up.
func (db database) announce(victims []retention.Slot, disk retention.Disk) {
	db.losses.mu.Lock()
	defer db.losses.mu.Unlock()
	announced := map[string]time.Time{}
	var found []replication.Finding
	for _, victim := range victims {
		what, hint := "slot "+victim.Name, "free some space, or let its consumer catch up"
		if victim.Node != "" {
			what = "the WAL that is kept for " + victim.Node
			hint = "free some space, or let " + victim.Node + " catch up; otherwise it is rebuilt later"
		}
		since, known := db.losses.announced[victim.Name]
		if !known {
			since = time.Now()
			db.log.Warn("a replication slot will be given up before its WAL fills the disk", "slot", victim.Name)
		}
		announced[victim.Name] = since
		found = append(found, replication.Finding{Kind: replication.DiskFills, Hint: hint,
			Text: fmt.Sprintf("%s will be given up when the disk has less than %d MB free", what, disk.Reserve()>>20)})
	}
	db.losses.announced = announced
	db.findings.set("retention", found...)
}

// isDue reports whether a slot has to go, given how long its loss had been announced at some time.
func (db database) isDue(victim retention.Slot, at time.Time) bool {
	db.losses.mu.Lock()
	since, announced := db.losses.announced[victim.Name]
	db.losses.mu.Unlock()
	return announced && victim.Due(db.walDisk(), at.Sub(since))
}

// recordLoss adds a slot to givenUpNote. It returns the new entry, or "" if none is needed.
func (db database) recordLoss(slot retention.Slot) string {
	entry := slot.Name
	if slot.Node != "" {
		_, needs := db.needs()
		entry = replicaEntry(slot.Node, needs[slot.Node].From)
	} else if !slot.Foreign {
		return ""
	}
	if slices.Contains(db.readNote(givenUpNote), entry) {
		return ""
	}
	db.losses.mu.Lock()
	db.losses.unsaved = append(db.losses.unsaved, entry)
	db.losses.mu.Unlock()
	db.reviewLosses() // on a full disk, the next review saves it
	return entry
}

// replicaEntry stands in givenUpNote for a node's slot, for as long as the node stays at that offset.
func replicaEntry(node string, offset uint64) string { return fmt.Sprint(node, "@", offset) }

// reviewLosses reports what was given up, and returns the nodes to which later WAL is of no use. Another
// program's slot stays reported even if it exists again: its consumer may have skipped the gap.
func (db database) reviewLosses(withdrawn ...string) (stranded []string, err error) {
	db.losses.mu.Lock()
	defer db.losses.mu.Unlock()
	var entries []string
	var found []replication.Finding
	for _, entry := range append(db.readNote(givenUpNote), db.losses.unsaved...) {
		if slices.Contains(entries, entry) || slices.Contains(withdrawn, entry) {
			continue
		}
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
	db.losses.unsaved = nil
	if err = db.writeNote(givenUpNote, entries); err != nil {
		db.losses.unsaved = entries
	}
	return stranded, err
}
