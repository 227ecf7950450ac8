package daemon

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/detect"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/config"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/health"
)

// otherManagers is what this host knows of Pacemaker, Patroni and keepalived.
type otherManagers struct {
	handover host.Host
	looking  sync.Mutex // so that an older result cannot replace a newer one
	facts    atomic.Pointer[health.Managers]
}

// watchManagers looks periodically, and after a change of the configuration.
func (l *coreRun) watchManagers() {
	var due time.Time
	var revision uint64
	for {
		changed := l.d.Changed()
		state, _ := l.d.State()
		if state.Revision != revision || time.Now().After(due) {
			began := time.Now()
			l.d.findManagers()
			revision, due = state.Revision, began.Add(min(max(sparePause, spareRest*time.Since(began)), maxSparePause)-plugin.ReportPause/2)
			if l.d.migrates() {
				if err := l.d.managers.handover.NoteActivity(handoverNode{l.d}, state); err != nil {
					l.d.log.Warn("cannot record that ha manages the services", "error", err)
				}
			}
		}
		if !l.d.migrates() { // only then does a short end of the maintenance matter
			changed = nil
		}
		select {
		case <-changed:
		case <-l.ended:
			return
		case <-cadence.Next(plugin.ReportPause):
		}
	}
}

func (d *Daemon) migrates() bool { return d.managers.facts.Load().Unfinished != "" }

func (d *Daemon) findManagers() {
	d.managers.looking.Lock()
	defer d.managers.looking.Unlock()
	state, _ := d.State()
	cfg := &state.Config
	record, _ := handoverNode{d}.Load() // 'ha migrate' reports a damaged file
	phase := steps.Phase(record.Phase)
	facts := &health.Managers{HandedBack: phase == steps.Returned && len(cfg.Resources) > 0 && host.Parked(state)}
	if phase.Unfinished() {
		facts.Unfinished = record.Phase
	}
	if expected := facts.HandedBack || phase.Unfinished() && host.Paused(cfg); !expected {
		var uses []cluster.AgentUse
		for _, u := range config.Uses(cfg) {
			uses = append(uses, u.AgentUse)
		}
		for _, c := range detect.Local(string(d.root)).Find(uses) {
			facts.Conflicts = append(facts.Conflicts, c.Problem())
		}
	}
	d.managers.facts.Store(facts)
}

// withConflicts adds to the problems of uses that another manager controls them too.
func (d *Daemon) withConflicts(problems []cluster.AgentProblem, uses []cluster.AgentUse) []cluster.AgentProblem {
	problems = slices.Clip(problems)
	for _, c := range detect.Local(string(d.root)).Find(uses) {
		problems = append(problems, c.Problem())
	}
	return problems
}

func (d *Daemon) answerHandover(ctx context.Context, by string, q *client.HandoverQuestion) (*client.HandoverView, error) {
	if d.root.path() != "/" {
		return nil, errors.New("a daemon with --root does not control this host's Pacemaker")
	}
	if q.Do != host.Look {
		d.log.Info("migration step", "action", q.Do, "phase", q.Record.Phase, "by", by)
		defer d.findManagers()
	}
	return d.managers.handover.Answer(ctx, handoverNode{d}, q)
}

// handoverNode keeps the progress of 'ha migrate' outside the log, so that it shows without quorum.
type handoverNode struct{ d *Daemon }

func (n handoverNode) file() string { return n.d.root.path("var/lib/ha/migration.json") }

func (n handoverNode) Current() *cluster.State {
	state, _ := n.d.State()
	return state
}

func (n handoverNode) Load() (r client.HandoverRecord, err error) {
	if err = readJSON(n.file(), &r); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return r, err
}

func (n handoverNode) Store(r client.HandoverRecord) error { return writeJSON(n.file(), r, 0o600) }
