package postgres

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/host/cadence"
)

// answerPatience is how long a replica on a loaded host may take to confirm new WAL.
const answerPatience = 500 * time.Millisecond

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
			where usename = '%s' and coalesce(flush_lsn, '0/0') < %s`, conf.ReplicationRole, session.Literal(goal[0])))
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

// endSenders has to be repeated, because a sender with a full socket needs the signal twice.
func endSenders(dir datadir.Dir, senders []int) {
	for _, pid := range senders {
		if dir.Runs(pid) {
			syscall.Kill(pid, syscall.SIGTERM)
		}
	}
}
