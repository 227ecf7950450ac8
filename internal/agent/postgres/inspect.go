package postgres

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

const (
	inspectPatience  = 10 * time.Second // for a server's answers
	settingsInterval = time.Second      // between two readings of the configuration files
	stalledAfter     = 3 * time.Second  // of a commit's wait
)

// observations are what inspections remember of the current server.
type observations struct {
	access
	symptoms

	flushed  uint64 // a primary's last position
	timeline uint32 // that a replica has reached
	startup  startupSample
	hung     bool  // the last monitor got no answer
	laggards []int // the WAL senders that were behind when the demotion began

	waiter       string // the oldest commit that waits
	waitingSince time.Time

	replies map[string]time.Time // when the last reply of each replica was first seen
	silence silence

	settingsRead time.Time
	restartDue   []string
	problem      string
	readOnly     bool
	awaitsReplay bool

	transactionIDs transactionIDs

	stalledAt    replication.Position
	stalledSince time.Time
	receiver     int // replay.receiver at the last inspection
	stranded     struct {
		role
		at replication.Position
	}
}

// examine returns what the data directory holds, as far as this instance can use it.
func (db database) examine() datadir.Content {
	c := db.Dir.Examine()
	unusable := func(problem string) datadir.Content {
		return datadir.Content{Data: replication.Unusable, Problem: problem}
	}
	p := db.Dir.Postmaster()
	if claim := db.Dir.ClaimedBy(); claim != "" && claim != db.config.Name && c.Data != replication.Empty {
		if db.config.Adopt != db.agent.host.Node || p.PID != 0 || db.agent.startedIn(db.Dir.Path, db.name) || c.Data == replication.Partial {
			return unusable(fmt.Sprintf("%s belongs to the database %q; move it away, or set data to another directory", db.Dir.Path, claim))
		}
		c.Label = datadir.Label{} // it is adopted anew
	}
	if db.isForeign(p) {
		return unusable(fmt.Sprint(db.checkNoServer()))
	}
	restored := !db.state().Running && db.Dir.AwaitsRecovery() // maybe from another cluster, which had the same IDs
	if restored {
		c.Label = datadir.Label{}
	}
	if c.Label.Node != db.agent.host.Node {
		c.Inherited, c.Label = c.Label.Copy, datadir.Label{}
	}
	if c.Data == replication.Present && c.Version != db.Version { // by its label, it can be rebuilt after a major upgrade
		return datadir.Content{Data: replication.Unusable, Label: c.Label,
			Problem: fmt.Sprintf("%s was written by PostgreSQL %d, but the configured version is %d", db.Dir.Path, c.Version, db.Version)}
	}
	return c
}

// isForeign reports whether a postmaster runs that neither the cluster nor one of its jobs has started.
func (db database) isForeign(p datadir.Postmaster) bool {
	return p.PID != 0 && !manages(db.Dir, p) && db.state().Tool.PID == 0 && db.Dir.Runs(p.PID)
}

func (db database) inspect(ctx context.Context) replication.Report {
	db.mu.Lock()
	job, problem := db.job, cmp.Or(db.failure.text, db.trial.problem())
	db.mu.Unlock()
	if job != nil {
		return replication.Report{Data: replication.Partial, Role: replication.Down, Job: db.progress(job), Problem: problem}
	}
	c, st := db.examine(), db.state()
	if db.config.Adopt == db.agent.host.Node && db.Dir.ClaimedBy() != db.config.Name {
		if err := db.checkUnlogged(c); err != nil {
			problem = err.Error() + "; " + unloggedHint
		}
	}
	problem = cmp.Or(c.Problem, problem)
	report := replication.Report{Data: c.Data, System: c.System, Copy: c.Label.Copy, Inherited: c.Inherited, Role: replication.Down, Problem: problem}
	report.Vanished = c.Data == replication.Empty && db.Dir.ClaimedBy() == ""
	report.Foreign = c.Data == replication.Unusable && db.isForeign(db.Dir.Postmaster()) && !db.Dir.IsStandby()
	report.ByHand = st.Sealed && db.Dir.WrittenByHand()
	db.recallFaults(c)
	if report.Full = db.full(); report.Full {
		// It comes first, as the likely cause of any other problem.
		report.Problem = strings.TrimSuffix(fullDisk(db.Dir.Path)+"; "+problem, "; ")
	}
	if c.Data != replication.Present {
		return report
	}
	if !st.Running || !db.alive(ctx) {
		if report.Full {
			report.Redo = db.redo(ctx)
		}
		return report
	}
	if ready := db.Dir.Postmaster().Ready; !ready || st.Sealed && !st.Mute.IsZero() {
		return db.inspectMute(st, report)
	} else if !st.Mute.IsZero() {
		db.update(func(s *state) { s.Mute = replication.Position{} }) // it is asked from now on
	}
	db.passTrial(ctx)
	ctx, cancel := context.WithTimeout(ctx, inspectPatience)
	defer cancel()
	asked := report
	err := db.ask(ctx, func(s *session.Session) error {
		r, err := readReplay(ctx, s)
		if err == nil && r.pid != 0 {
			err = db.inspectReplica(ctx, s, st.role, r, &asked)
		} else if err == nil {
			err = db.inspectPrimary(ctx, s, st.role, &asked)
		}
		if err == nil {
			if err := db.inspectSettings(ctx, s, &asked); err != nil {
				asked.Problem = cmp.Or(asked.Problem, "the settings cannot be read: "+err.Error())
			}
		}
		return err
	})
	if err != nil || db.state().Launches != st.Launches {
		report.Role = replication.Starting
		if db.lockedOut() && db.needsSource(st) {
			report.Role = replication.Replica // so that it is sealed
		} else if session.Refused(err) && db.access().refusal == nil {
			report.Problem = cmp.Or(report.Problem, "the server cannot be inspected: "+err.Error())
		}
		return report
	}
	return asked
}

// inspectMute completes the report of a server that is not asked.
func (db database) inspectMute(st state, report replication.Report) replication.Report {
	report.Role = replication.Starting
	if history, err := db.Dir.History(st.Mute.Timeline); err == nil && !st.Mute.IsZero() {
		report.Role, report.Position, report.History = replication.Replica, st.Mute, history
		report.Epoch, report.Source, report.Sealed = st.Epoch, st.Source, st.Sealed
	} else if !st.Promoted && db.mute() {
		report.Role = replication.Replica // so that it is sealed
	} else {
		report.Recovers = db.sampleStartup().works
	}
	return report
}

func (db database) inspectPrimary(ctx context.Context, s *session.Session, ordered role, report *replication.Report) (err error) {
	report.Role, report.Enforced, report.EnforcedAt = replication.Primary, ordered.Enforced, ordered.EnforcedAt
	if report.Position, err = db.flushed(ctx, s); err != nil {
		return err
	}
	if report.History, err = db.Dir.History(report.Position.Timeline); err != nil {
		return err
	}
	if kept, err := s.Holds(ctx, "select current_setting('synchronous_standby_names') = "+session.Literal(ordered.Standbys)); err != nil {
		return err
	} else if !kept { // by an edit of postgresql.auto.conf, which the next Require undoes
		report.Enforced, report.EnforcedAt = 0, 0
	}
	if report.Stalled, err = db.stalled(ctx, s); err != nil {
		return err
	}
	rows, err := s.Rows(ctx, `select lower(application_name), flush_lsn - '0/0', replay_lsn - '0/0', `+streamIsFull+`, concat(pid, ' ', reply_time) from pg_stat_replication
		where application_name ilike 'ha\_e%' and state in ('catchup', 'streaming') order by 1, 2`)
	db.mu.Lock()
	defer db.mu.Unlock()
	replies := map[string]time.Time{}
	for _, row := range rows { // an idle replica replies every second too, with the time of its own clock
		since := cmp.Or(db.seen.replies[row[4]], time.Now())
		replies[row[4]] = since
		report.Streams = append(report.Streams, replication.Stream{
			Name: row[0], Flushed: row.Number(1), Replayed: row.Number(2), Full: row.Bool(3), Stalled: time.Since(since) > hangsAfter,
		})
	}
	db.seen.replies = replies
	if err == nil {
		report.LastReply = db.seen.silence.follow(ordered.Standbys, replies, time.Now())
	}
	return err
}

// stalled reports whether a commit has been waiting since an inspection some time ago. The server
// shows only when its statement began.
func (db database) stalled(ctx context.Context, s *session.Session) (bool, error) {
	rows, err := s.Rows(ctx, `select concat(pid, ' ', query_start) from pg_stat_get_activity(null)
		where wait_event = 'SyncRep' order by query_start, pid limit 1`)
	oldest := ""
	if len(rows) > 0 {
		oldest = rows[0][0]
	}
	db.mu.Lock()
	defer db.mu.Unlock()
	if oldest != db.seen.waiter {
		db.seen.waiter, db.seen.waitingSince = oldest, time.Now()
	}
	return oldest != "" && time.Since(db.seen.waitingSince) > stalledAfter, err
}

func (db database) inspectReplica(ctx context.Context, s *session.Session, ordered role, r replay, report *replication.Report) (err error) {
	// Without its order, the replica is sealed and pointed at its source again.
	if r.paused {
		if outgrown, _ := db.outgrown(ctx, s); outgrown {
			ordered = role{}
		}
	}
	if source, err := db.source(ordered.Source, db.streamName(ordered.Name)); err == nil && r.source != conf.Following(source).Source {
		ordered = role{} // the source's addresses or certificate, or the name, have changed
	}
	report.Role, report.Epoch, report.Source = replication.Replica, ordered.Epoch, ordered.Source
	if report.Position, report.History, err = db.replayed(ctx, s); err != nil {
		return err
	}
	report.Sealed = ordered.Sealed && r.receiver == 0 && r.source == "" && report.Position.Offset == ordered.SealedAt
	db.watchReplay(ordered, r)
	if ordered.Source != "" {
		report.Stranded = db.stranded(ordered, r, report.Position)
	}
	return err
}
