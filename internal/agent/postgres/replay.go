package postgres

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// How long replay may stand still before that is reported, and before a seal restarts the server.
const stuckAfter, restartAfter = 5 * time.Second, 10 * time.Second

// replayWatch follows a replica's replay, across restarts of its server.
type replayWatch struct {
	mu      sync.Mutex
	ordered role   // under which owed and lag were measured
	owed    uint64 // the end of a complete record that was received
	still   standstill
	lag     lag

	sealing  standstill
	restarts int // in the present seal
}

// standstill measures how long the startup process has done nothing. One record can take minutes, so
// its use of the CPU and the disks counts as progress too.
type standstill struct {
	pid              int
	replayed, effort uint64
	since            time.Time
}

func (s *standstill) observe(r replay, now time.Time) time.Duration {
	effort, inKernel := effortOf(r.pid)
	if inKernel || s.pid != r.pid || s.replayed != r.replayed || effort > s.effort+1 && !r.paused {
		*s = standstill{r.pid, r.replayed, effort, now}
	}
	return now.Sub(s.since)
}

// effortOf counts a process's work in units of 50 ms or 1 MiB, which are far more than a reload takes.
// It also reports whether the process waits for a disk, where no signal would end it.
func effortOf(pid int) (effort uint64, inKernel bool) {
	const state, user, system = 0, 11, 12
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) <= system {
		return 0, false
	}
	var read, written, ticks uint64
	io, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	fmt.Sscanf(string(io), "rchar: %d\nwchar: %d", &read, &written)
	for _, field := range fields[user : system+1] {
		n, _ := strconv.ParseUint(field, 10, 64)
		ticks += n
	}
	return ticks/5 + (read+written)>>20, fields[state] == "D"
}

// watchReplay reports a replica whose replay is stuck, or further behind than its limit.
func (db database) watchReplay(ordered role, r replay) {
	w, now, limit, lagged := &db.replay, time.Now(), db.config.MaxLag, db.state().Lags
	source := db.peers()[ordered.Source]
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ordered != ordered { // the WAL of the former source may never arrive
		w.ordered, w.owed, w.lag = ordered, 0, lag{}
	}
	if r.received%datadir.WALPage != 0 && !r.idle() { // a page may end within a record
		w.owed = r.received
	}
	var found []replication.Finding
	if w.owed <= r.replayed || r.blocked() { // a query may delay replay, and a seal would end it
		w.still = standstill{}
	} else if w.still.observe(r, now) > stuckAfter {
		found = append(found, stuckFinding(r))
	}
	lags := lagged
	if source.Role == replication.Primary || ordered.Source != "" && w.owed != 0 {
		written := max(w.owed, source.Position.Offset)
		if lagged && !w.lag.exceeded {
			w.lag = resumeLag(written, limit, now)
		}
		w.lag.observe(written, r.replayed, limit, now)
		lags = w.lag.exceeded
	}
	if lags != lagged {
		db.update(func(s *state) { s.Lags = lags }) // the next inspection tries again
	}
	if lags {
		found = append(found, replication.Finding{
			Kind: replication.Lags, Text: fmt.Sprintf("the replica is more than %s behind the primary", limit),
			Hint: "look for long queries, a slow disk or a slow network there, or raise max_lag",
		})
	}
	db.findings.set("replay", found...)
}

func stuckFinding(r replay) replication.Finding {
	if r.paused {
		return replication.Finding{Kind: replication.ReplayStuck, Text: "the replay of WAL is paused", Hint: "run SELECT pg_wal_replay_resume() on that replica"}
	}
	return replication.Finding{Kind: replication.ReplayStuck, Text: "the replay of WAL is stuck", Hint: "see the server's log; 'ha node standby' and 'ha node online' restart it"}
}

// forgetReplay ends the findings of a replica that has become the primary.
func (db database) forgetReplay() {
	db.findings.set("replay")
	if db.state().Lags {
		db.update(func(s *state) { s.Lags = false }) // the next inspection tries again
	}
}

// sealIsStuck reports whether a seal should restart the server. The wait doubles with each restart, so
// that replay gets through whatever merely looks like a standstill.
func (w *replayWatch) sealIsStuck(r replay, now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	stuck := w.sealing.observe(r, now) > restartAfter<<w.restarts
	if stuck {
		w.restarts++
	}
	return stuck
}

func (w *replayWatch) sealed() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sealing, w.restarts = standstill{}, 0
}

// endStuckReplica does without a clean shutdown, which would wait for the startup process. All that
// the replica has confirmed is on its disk, and the next server replays it (R3).
func (db database) endStuckReplica(ctx context.Context) error {
	db.log.Warn("restarting the replica, because its replay is stuck")
	if err := db.update(disown); err != nil {
		return err
	}
	if result := db.agent.servers.Run(ctx, db.process("stop", "postgres")); result.Code != cluster.CodeOK {
		return fmt.Errorf("stop the server: %s", result.Reason)
	}
	return nil
}
