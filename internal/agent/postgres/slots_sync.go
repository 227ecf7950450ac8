package postgres

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster/replication"
)

// The major versions that introduced logical slots on replicas, and their synchronisation.
const firstWithStandbyDecoding, firstWithSlotSync = 16, 17

// replicationLocks has a mutex for each conf.ReplicationFile. It is not the instance's, because a round
// of the slotKeeper may outlive its agent, and must never undo an order.
var replicationLocks sync.Map

func (db database) replicationFile() string {
	return filepath.Join(db.Dir.Aside(), conf.ReplicationFile)
}

func (db database) lockReplication() (unlock func()) {
	entry, _ := replicationLocks.LoadOrStore(db.replicationFile(), new(sync.Mutex))
	mu := entry.(*sync.Mutex)
	mu.Lock()
	return mu.Unlock
}

// primaryRole returns the role that a Promote or Require orders. The consumers of failover slots wait for
// a set from the same reload as the commits do. No fault of a slot fails the order.
func (db database) primaryRole(ctx context.Context, s *session.Session, order replication.Order) conf.Replication {
	r := conf.Replication{Standbys: standbys(order)}
	if db.Version < firstWithSlotSync {
		return r
	}
	all, err := db.readSlots(ctx, s)
	if err == nil && !slices.ContainsFunc(all, func(x slots.Slot) bool { return x.Failover }) {
		return r
	}
	awaited := slots.Awaited(conf.ParseStandbys(r.Standbys))
	for _, name := range awaited {
		if _, exists := slots.Find(all, name); !exists { // early releases of 17 reject an unknown name
			changeSlots(ctx, s, []slots.Step{{Action: slots.Create, Slot: name}}) // the next round reports a failure
		}
	}
	r.Slots = db.config.AwaitSlots(awaited)
	return r
}

// endSlotWorker ends the process that synchronises slots. It may be waiting for a dead primary, and a
// promotion would wait for it.
func (db database) endSlotWorker(ctx context.Context, s *session.Session) error {
	if db.Version < firstWithSlotSync {
		return nil
	}
	return s.Exec(ctx, "select pg_terminate_backend(pid) "+fromSlotWorker)
}

const fromSlotWorker = "from pg_stat_get_activity(null) where backend_type = 'slotsync worker'"

// needsHotStandby reports whether a replica would refuse to start with hot_standby off.
func (db database) needsHotStandby(ctx context.Context, s *session.Session) (bool, error) {
	if db.Version < firstWithStandbyDecoding {
		return false, nil
	}
	return s.Holds(ctx, "select count(*) > 0 from pg_replication_slots where slot_type = 'logical' and not temporary")
}

// synchroniseSlots turns the server's synchronisation of failover slots on or off. file is the text of
// conf.ReplicationFile that belongs to the role.
func (db database) synchroniseSlots(ctx context.Context, s *session.Session, server slots.Server, ordered role, file string) (err error) {
	var wanted conf.SlotSync
	switch {
	case !server.Synchronises():
	case server.Primary:
		wanted, err = db.config.AwaitSlots(server.Awaited), db.logSnapshot(ctx, s, server)
	default:
		wanted, err = db.replicaSync(ctx, s, server, ordered, conf.CopySlots(ordered.Name).In(file) == file)
	}
	if text := wanted.In(file); text != file {
		err = errors.Join(err, db.swapReplication(file, text))
	}
	return err
}

// swapReplication replaces conf.ReplicationFile, unless an order has done so meanwhile.
func (db database) swapReplication(old, text string) error {
	if _, err := db.upkeep(); err != nil {
		return err
	}
	defer db.lockReplication()()
	if now, err := db.Dir.Read(db.replicationFile()); err != nil || string(now) != old {
		return err
	}
	defer db.reload()
	return db.write(conf.ReplicationFile, text)
}

func (db database) logSnapshot(ctx context.Context, s *session.Session, server slots.Server) error {
	if !server.NeedsSnapshot(db.slotKeeper.snapshot) {
		return nil
	}
	// The transaction moves the slot's xmin past that of the copy.
	if _, err := writeRecord(ctx, s); err != nil {
		return err
	}
	row, err := s.Row(ctx, "select pg_log_standby_snapshot() - '0/0'")
	if err == nil {
		db.slotKeeper.snapshot = row.Number(0)
	}
	return err
}

// replicaSync returns a replica's settings. One whose stream slot is missing, invalid or taken gets no
// WAL, so it uses the slot only after it has seen it free, and only while it streams.
func (db database) replicaSync(ctx context.Context, s *session.Session, server slots.Server, ordered role, on bool) (conf.SlotSync, error) {
	row, err := s.Row(ctx, `select current_setting('wal_level') = 'logical' and exists (select from pg_stat_wal_receiver where status = 'streaming'),
		(select max(pid) `+fromSlotWorker+`)`)
	if err != nil || !row.Bool(0) {
		return conf.HoldSlots, err
	}
	if on {
		if server.Pending() != nil || server.Outdated() != nil {
			db.signal(int(row.Number(1))) // it sleeps for up to 30 s
		}
		return conf.CopySlots(ordered.Name), nil
	}
	primary, err := db.connectTo(ctx, ordered.Source)
	if err != nil {
		return conf.HoldSlots, err
	}
	defer primary.Close()
	originals, err := db.readSlots(ctx, primary)
	if own, _ := slots.Find(originals, ordered.Name); own.Restart == 0 || own.Active || own.Invalid {
		return conf.HoldSlots, err
	}
	return conf.CopySlots(ordered.Name), db.endSlotWorker(ctx, s)
}
