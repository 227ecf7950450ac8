package postgres

import (
	"context"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// Settings that a running server accepts may keep the next one from starting, on every node at once. So
// each start is a trial. After one that fails, servers start with the last settings that passed, and
// reload the configured ones when they are up.

// provenFile, aside, has the startup of the last server that passed its trial.
const provenFile = "proven.json"

// startup is the part of the parameters that can keep a server from starting.
type startup struct {
	Settings    map[string]string `json:"settings"`
	HBA         []string          `json:"hba"`
	Environment []string          `json:"environment,omitempty"`
}

func startupOf(p builtin.PostgresParams) startup { return startup{p.Settings, p.HBA, p.Environment} }

func (s startup) equal(other startup) bool {
	return maps.Equal(s.Settings, other.Settings) && slices.Equal(s.HBA, other.HBA) && slices.Equal(s.Environment, other.Environment)
}

// trial is what an instance remembers of its settings and its servers' starts.
type trial struct {
	Rejected string   `json:"rejected,omitempty"` // why the configured parameters are not in force
	Pending  *startup `json:"pending,omitempty"`  // of the server that is starting
	Fallback bool     `json:"fallback,omitempty"` // that server has the proven startup instead of the configured one
	Failed   *startup `json:"failed,omitempty"`   // the configured one, if a server has given up with it before it was up
	Reason   string   `json:"reason,omitempty"`
}

func (t trial) problem() string {
	if t.Rejected != "" || t.Failed == nil || !t.Fallback {
		return t.Rejected
	}
	return "the server does not start with the changed configuration, and was started with the previous one: " + t.Reason
}

// changeTrial also puts the trial on file for the next daemon, if the instance is started.
func (in *instance) changeTrial(change func(*trial)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	change(&in.trial)
	if s, started := in.agent.states.Get(in.name); started && s.Trial != in.trial {
		s.Trial = in.trial
		in.agent.states.Put(in.name, s) // this daemon does without it
	}
}

func (db database) proven() (s startup, ok bool) {
	text, err := db.Dir.Read(filepath.Join(db.Dir.Aside(), provenFile))
	return s, err == nil && json.Unmarshal(text, &s) == nil
}

// startable returns the parameters for the next server, and whether they are a fallback.
func (db database) startable() (params builtin.PostgresParams, fallback bool) {
	params = db.newest()
	proven, known := db.proven()
	db.mu.Lock()
	defer db.mu.Unlock()
	if failed := db.trial.Failed; !known || failed == nil || !failed.equal(startupOf(params)) || failed.equal(proven) {
		return params, false
	}
	params.Settings, params.HBA, params.Environment = proven.Settings, proven.HBA, proven.Environment
	return params, true
}

func (in *instance) beginTrial(params builtin.PostgresParams, fallback bool) {
	in.changeTrial(func(t *trial) { t.Pending, t.Fallback = new(startupOf(params)), fallback })
}

func (in *instance) takeTrial() (pending *startup, fallback bool) {
	in.changeTrial(func(t *trial) { pending, fallback, t.Pending = t.Pending, t.Fallback, nil })
	return pending, fallback
}

// passTrial is due when the server accepts connections.
func (db database) passTrial(ctx context.Context) {
	pending, fallback := db.takeTrial()
	var err error
	if pending == nil {
		return
	} else if fallback {
		err = db.writeSettings(ctx, db.newest())
		db.reload()
	} else if proven, known := db.proven(); !known || !proven.equal(*pending) {
		text, _ := json.Marshal(pending)
		err = db.Dir.WriteSynced(filepath.Join(db.Dir.Aside(), provenFile), text)
	}
	if err != nil {
		db.log.Warn("cannot update the database's configuration files", "error", err)
	}
}

// endTrial is due before the server is stopped.
func (in *instance) endTrial(ctx context.Context) { in.judgeTrial(in.probe(ctx)) }

// judgeTrial ends the trial of a server that has not come up. Without evidence against the settings,
// the next server tries them again.
func (in *instance) judgeTrial(end event.Result) {
	pending, fallback := in.takeTrial()
	if pending == nil || !gaveUp(end) {
		return
	}
	if fallback { // the settings are not the cause
		pending = nil
	}
	in.changeTrial(func(t *trial) { *t = trial{Rejected: t.Rejected, Failed: pending, Reason: whyEnded(end)} })
}

// gaveUp reports whether the postmaster has exited with an error that settings can cause. The output
// may begin with that of earlier servers.
func gaveUp(end event.Result) bool {
	last := end.Output[max(0, strings.LastIndex(end.Output, "FATAL:  ")):]
	switch {
	case end.ExitCode != 1: // it was stopped or killed
		return false
	case containsAny(last, "replication slot") && containsAny(last, "wal_level", "max_replication_slots"):
		return true
	case containsAny(last, "startup process", "restart_after_crash"): // recovery or another child has failed
		return false
	}
	// The kernel's limits on shared memory give the same error as a full disk.
	return !containsAny(last, "No space left") || containsAny(last, "shared memory segment", "semaphores")
}

// retrySettings has the next server try the configured settings again.
func (in *instance) retrySettings() {
	in.changeTrial(func(t *trial) { *t = trial{Rejected: t.Rejected} })
}
