package postgres

import (
	"context"
	"errors"
	"slices"

	"linuxha/internal/agent/postgres/archive"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// recentWAL stays for consumers without a slot, unless the disk is full. It is the default of wal_keep_size.
const recentWAL = 128 << 20

// ownWAL is what a copy itself knows about its WAL.
type ownWAL struct {
	redo        replication.Position // where its next recovery begins
	end         uint64
	segmentSize uint64
	summarizes  bool
	slots       []slots.Slot
}

func (db database) askWAL(ctx context.Context, s *session.Session) (ownWAL, error) {
	// The checkpoint is read first, since a slot that is created meanwhile begins no earlier.
	row, err := s.Row(ctx, `select timeline_id, redo_lsn - '0/0',
		case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - '0/0',
		pg_size_bytes(current_setting('wal_segment_size')), current_setting('summarize_wal', true) = 'on' from pg_control_checkpoint()`)
	if err != nil {
		return ownWAL{}, err
	}
	redo := replication.Position{Timeline: uint32(row.Number(0)), Offset: row.Number(1)}
	all, err := db.readSlots(ctx, s)
	return ownWAL{redo, row.Number(2), row.Number(3), row.Bool(4), all}, err
}

// readWAL is askWAL while no server runs.
func (db database) readWAL(ctx context.Context) (w ownWAL, err error) {
	c, err := db.control(ctx)
	if err != nil {
		return w, err
	}
	w.redo = c.redo()
	w.end, w.segmentSize = w.redo.Offset, c.number("Bytes per WAL segment")
	if w.segmentSize == 0 {
		return w, errors.New("pg_controldata shows no size of the WAL segments")
	}
	f, err := db.readFormer()
	w.summarizes = conf.IsOn(f.flat+f.auto+conf.Assignments(db.newest().Settings), "summarize_wal")
	for _, name := range db.Dir.Slots() {
		restart, unreadable := db.Dir.SlotRestart(name)
		w.slots = append(w.slots, slots.Slot{Name: name, Restart: restart})
		err = errors.Join(err, unreadable)
	}
	return w, err
}

func (c control) redo() replication.Position {
	return replication.Position{Timeline: uint32(c.number("Latest checkpoint's TimeLineID")), Offset: c.offset("Latest checkpoint's REDO location")}
}

// redo returns Report.Redo, or zero if that is unknown.
func (db database) redo(ctx context.Context) replication.Position {
	if db.Dir.IsBackup() { // its recovery begins at its label, before the checkpoint in pg_control
		return replication.Position{}
	}
	c, err := db.control(ctx)
	if err != nil {
		return replication.Position{}
	}
	return c.redo()
}

// needs returns the database's record, and what the other nodes need of this copy's WAL.
func (db database) needs() (replication.Record, map[string]replication.Need) {
	s, id := db.agent.host.State(), cluster.ConfiguredID(db.name)
	r := s.Replicated(id)
	return r, replication.Needs(r, s.ReplicationContext(id), db.agent.host.Node)
}

// claimsOn returns what keeps the copy's WAL. Without a record of the database, all of it stays.
func (db database) claimsOn(w ownWAL) (retention.Claims, error) {
	record, needs := db.needs()
	unprocessed, err := db.Dir.Unprocessed(w.segmentSize, w.summarizes)
	if err != nil || record.System == "" {
		return retention.Claims{}, err
	}
	c := retention.Claims{Floor: min(w.redo.Offset, unprocessed)}
	if !db.full() {
		c.Floor = min(c.Floor, w.end-min(w.end, recentWAL))
	}
	for _, b := range record.History {
		if b.Timeline > w.redo.Timeline { // a rewind saves what has diverged since
			c.Floor = min(c.Floor, b.Start)
		}
	}
	var confirming []string // a replica may stream through a slot of that name
	for _, set := range record.Sets {
		confirming = append(confirming, set.Names(record.Epoch)...)
	}
	for _, x := range w.slots {
		if x.Restart != 0 && !x.Invalid {
			c.Slots = append(c.Slots, db.claimOf(x, confirming))
		}
	}
	peers := db.peers()
	for node, need := range needs {
		// A node's slot follows the record, which lags by seconds, and stands still in maintenance.
		peer, reports := peers[node]
		if peer.System == record.System && record.History.Includes(peer.Position) {
			need.From = max(need.From, peer.Position.Offset)
		}
		if i := slices.IndexFunc(c.Slots, func(s retention.Slot) bool { return s.Name == slotName(node) }); i >= 0 {
			s := &c.Slots[i]
			s.Node, s.From, s.Active, s.Vital = node, max(s.From, need.From), reports, need.Vital
		}
		if need.Vital && need.From != 0 { // its slot may be missing, or younger
			c.Floor = min(c.Floor, need.From)
		}
	}
	return c, nil
}

func (db database) claimOf(x slots.Slot, confirming []string) retention.Slot {
	st := db.state()
	claim := retention.Slot{Name: x.Name, From: x.Restart, Active: x.Active}
	// The archive's slot yields by itself, once its WAL is safe. A replica cannot drop a synchronised one.
	claim.Vital = x.Name == archive.Slot || slices.Contains(confirming, x.Name) || x.Synced && !st.Promoted
	// The consumer of a kept slot uses the primary's, from which a replica makes its copy again.
	isCopy := st.Source != "" && !x.Active && !x.Logical && slices.Contains(db.config.Slots, x.Name)
	claim.Foreign = !slots.Reserved(x.Name) && !isCopy
	if x.Logical { // after a crash it decodes from its saved position, which a full disk holds back
		if saved, _ := db.Dir.SlotRestart(x.Name); saved != 0 { // it may have just been dropped
			claim.From = min(claim.From, saved)
		}
	}
	return claim
}
