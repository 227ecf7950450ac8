package postgres

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/host/cadence"
)

// answerPatience is how long a replica on a loaded host may take to confirm new WAL.
const answerPatience = 500 * time.Millisecond

// isReplica selects the rows of the cluster's replicas in pg_stat_replication.
const isReplica = "usename in ('" + conf.ReplicationRole + "', '" + conf.PasswordRole + "')"

// findLaggards returns the cluster's WAL senders that a shutdown should not wait for. It is worth
// waiting for a replica that has caught up, or that confirms commits and makes progress.
func findLaggards(ctx context.Context, s *session.Session) (laggards []int, err error) {
	goal, err := s.Row(ctx, "select pg_current_wal_flush_lsn()")
	if err != nil {
		return nil, err
	}
	began, first := time.Now(), map[int]string{}
	err = cadence.Poll(ctx, func() (bool, error) {
		behind, err := s.Rows(ctx, fmt.Sprintf(`select pid, flush_lsn, sync_priority > 0 from pg_stat_replication
			where %s and coalesce(flush_lsn, '0/0') < %s`, isReplica, session.Literal(goal[0])))
		laggards = nil
		undecided := false
		for _, row := range behind {
			pid, flushed, confirms := int(row.Number(0)), row[1], row.Bool(2)
			if _, seen := first[pid]; !seen {
				first[pid] = flushed
			}
			if !confirms || flushed == first[pid] {
				laggards, undecided = append(laggards, pid), undecided || confirms
			}
		}
		return !undecided || time.Since(began) > answerPatience, err
	})
	return laggards, err
}

// endConsumersIfAlone disconnects other programs from a primary that has lost all replicas that confirm
// its commits, as in a failover. A shutdown completes the WAL segment for the archive. If only a consumer
// received that, it would ask the next primary for a segment that is not in its history.
func endConsumersIfAlone(ctx context.Context, s *session.Session, laggards []int) error {
	confirming, err := s.Rows(ctx, "select pid from pg_stat_replication where sync_priority > 0")
	keepsUp := func(row session.Row) bool { return !slices.Contains(laggards, int(row.Number(0))) }
	if err != nil || slices.ContainsFunc(confirming, keepsUp) {
		return err
	}
	return s.Exec(ctx, `select pg_terminate_backend(pid) from pg_stat_replication
		where current_setting('synchronous_standby_names') <> '' and state in ('catchup', 'streaming')
		and not `+isReplica)
}

// endSenders has to be repeated, because a sender with a full socket needs the signal twice.
func endSenders(dir datadir.Dir, senders []int) {
	for _, pid := range senders {
		if dir.Runs(pid) {
			syscall.Kill(pid, syscall.SIGTERM)
		}
	}
}
