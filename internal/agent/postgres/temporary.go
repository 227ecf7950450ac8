package postgres

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/agent/postgres/session"
)

// A query can be repeated, but the consumer of a lost slot needs a new copy of the data. So the
// sessions whose temporary files fill the WAL's disk are ended before any slot is given up.

// releaseTime is how long a disk may take to show the space of temporary files as free.
const releaseTime = 2 * time.Second

// temporaryFiles is what the chore limitWAL remembers of them between its rounds.
type temporaryFiles struct {
	mu    sync.Mutex
	ended []int     // the processes that the last round has told to end
	seen  time.Time // when files were last found that are expected to go away
}

// temporaryHolders returns the processes whose end would relieve the WAL's disk.
func (db database) temporaryHolders() []int {
	return retention.Holders(db.Dir.TemporaryBytes(), db.walDisk())
}

// expectRelease notes that processes hold temporary files, which they may release by themselves.
func (t *temporaryFiles) expectRelease(holders []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = nil
	if len(holders) > 0 {
		t.seen = time.Now()
	}
}

// noteEnded reports whether the space of temporary files may be about to return. A process that
// ignores its end does not renew that hope, or the disk would fill.
func (t *temporaryFiles) noteEnded(holders []int) (releasing bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isNew := func(pid int) bool { return !slices.Contains(t.ended, pid) }
	if slices.ContainsFunc(holders, isNew) {
		t.seen = time.Now()
	}
	t.ended = holders
	return time.Since(t.seen) < releaseTime
}

// endHolders ends the sessions of some processes. It cancels no query, because a session with a held
// cursor keeps its files while its commit waits, and would report that commit as successful (R10).
func (db database) endHolders(ctx context.Context, s *session.Session, holders []int) error {
	for _, pid := range holders {
		db.log.Warn("ending a session whose temporary files fill the disk, so that no replication slot is given up", "pid", pid)
		err := s.Exec(ctx, fmt.Sprintf("select pg_terminate_backend(coalesce(leader_pid, pid)) from pg_stat_activity where pid = %d", pid))
		if err != nil {
			return fmt.Errorf("end process %d: %w", pid, err)
		}
	}
	return nil
}
