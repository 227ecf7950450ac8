package postgres

import (
	"context"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// The statement that lets the agent into a replica again arrives in the WAL. So a replica that refuses
// every login must still come to follow the primary, and is sealed for that like a mute one. It is not
// sealed for a failover, because its promotion could not be verified.

// lockedOut reports whether the server refuses every login, other than for a connection limit.
func (in *instance) lockedOut() bool {
	refusal := in.access().refusal
	return refusal != nil && !session.Full(refusal)
}

// needsSource reports whether a replica follows no node, or another one than the primary.
func (in *instance) needsSource(st state) bool {
	needs := st.Source == ""
	for node, peer := range in.peers() {
		if peer.Role == replication.Primary {
			if node == st.Source {
				return false
			}
			needs = true
		}
	}
	return needs && !st.Promoted
}

// sealAsOrdered carries out the order Seal. Only that of a failover has an epoch.
func (db database) sealAsOrdered(ctx context.Context, epoch uint64) error {
	err := db.seal(ctx, epoch, time.Now().Add(orderPatience))
	if epoch == 0 && session.Refused(err) && db.lockedOut() {
		return db.sealByRestart(ctx)
	}
	return err
}

// sealByRestart needs no login: it reads the WAL while no server runs, and starts one without a source.
func (db database) sealByRestart(ctx context.Context) error {
	if err := db.shutDown(ctx); err != nil {
		return err
	}
	end, err := db.endOfWAL(ctx)
	if err != nil {
		return err
	}
	own, err := db.Dir.History(end.Timeline)
	if err != nil {
		return err
	}
	if err := db.Dir.ForgetAfter(own); err != nil {
		return err
	}
	if err := db.launch(ctx, conf.Sealed); err != nil {
		return err
	}
	// Without the lock file, the next order could not signal the server.
	if err := cadence.Poll(ctx, func() (bool, error) { return db.Dir.Postmaster().PID != 0 || !db.alive(ctx), nil }); err != nil {
		return err
	}
	return db.update(func(s *state) { s.role = role{Sealed: true, Mute: end} })
}
