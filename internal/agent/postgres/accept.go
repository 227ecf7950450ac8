package postgres

import (
	"bytes"
	"context"
	"encoding/json"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster/builtin"
)

// A plan cannot ask a node that is offline. So each node checks the parameters again, and keeps what it has
// in place of those that its server would reject.

// acceptedFile, aside, has the choice that the configuration files were last written from.
const acceptedFile = "accepted.json"

// admission has the parameters that decide who may log in. They refer to each other, so they change together.
type admission struct {
	Clients  []netip.Prefix `json:"clients"`
	HBA      []string       `json:"hba"`
	Ident    []string       `json:"ident"`
	ClientCA string         `json:"client_ca"`
}

func admissionOf(p builtin.PostgresParams) admission {
	return admission{p.Clients, p.HBA, p.Ident, p.ClientCA}
}

func (a admission) equal(b admission) bool {
	return slices.Equal(a.Clients, b.Clients) && slices.Equal(a.HBA, b.HBA) && slices.Equal(a.Ident, b.Ident) && a.ClientCA == b.ClientCA
}

// choice is what a node uses for the parameters that a server can reject.
type choice struct {
	Settings map[string]string `json:"settings"`
	admission
	Valid bool `json:"valid"` // the admission has passed the check
}

func (c choice) in(p builtin.PostgresParams) builtin.PostgresParams {
	p.Settings, p.Clients, p.HBA, p.Ident, p.ClientCA = c.Settings, c.Clients, c.HBA, c.Ident, c.ClientCA
	return p
}

// acceptance is the outcome of the last check.
type acceptance struct {
	checking sync.Mutex              // so that an older check cannot end after a newer one
	wanted   *builtin.PostgresParams // of the last check, whatever its outcome

	mu      sync.Mutex
	offered *builtin.PostgresParams // nil until this daemon has checked any; a job's may be older
	chosen  choice
}

func (a *acceptance) last() (*builtin.PostgresParams, choice) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.offered, a.chosen
}

// newest returns the newest parameters that have been accepted.
func (db database) newest() builtin.PostgresParams {
	if offered, chosen := db.accepted.last(); offered != nil {
		return chosen.in(*offered)
	}
	if db.state().Trial.Rejected != "" { // by an earlier daemon
		if chosen, known := db.lastChoice(); known {
			return chosen.in(db.config.PostgresParams)
		}
	}
	return db.config.PostgresParams
}

func (db database) lastChoice() (c choice, known bool) {
	if offered, chosen := db.accepted.last(); offered != nil {
		return chosen, true
	}
	text, err := db.Dir.Read(filepath.Join(db.Dir.Aside(), acceptedFile))
	return c, err == nil && json.Unmarshal(text, &c) == nil
}

// saveChoice does not fail, because a full disk must not keep a server down.
func (db database) saveChoice() {
	offered, chosen := db.accepted.last()
	file := filepath.Join(db.Dir.Aside(), acceptedFile)
	text, _ := json.Marshal(chosen)
	if saved, _ := db.Dir.Read(file); offered != nil && !bytes.Equal(saved, text) {
		if err := db.Dir.WriteSynced(file, text); err != nil {
			db.log.Warn("cannot save the database's accepted parameters", "error", err)
		}
	}
}

// accept makes the parameters those of the next configuration files. It fails only on a timeout, or if the
// server cannot read the settings, and there are no earlier ones.
func (db database) accept(ctx context.Context) error {
	db.accepted.checking.Lock()
	defer db.accepted.checking.Unlock()
	return db.choose(ctx)
}

// acceptAgain repeats the last check, since the host may have been repaired.
func (db database) acceptAgain(ctx context.Context) error {
	db.accepted.checking.Lock()
	defer db.accepted.checking.Unlock()
	if wanted := db.accepted.wanted; wanted != nil {
		db.config.PostgresParams = *wanted
	}
	return db.choose(ctx)
}

func (db database) choose(ctx context.Context) error {
	params := db.config.PostgresParams
	db.accepted.wanted = &params
	last, known := db.lastChoice()
	next, rejected := db.chooseAdmission(ctx, last)
	err := db.checkSettings(ctx)
	if next.Settings = params.Settings; ctx.Err() != nil { // a check that was cut short has shown nothing
		rejected, err = "the changed configuration is not in force: its check timed out; "+db.reloadHint(), ctx.Err()
	} else if err != nil {
		rejected = "the changed configuration is not in force: " + err.Error()
		if known {
			next.Settings, err = last.Settings, nil
		} else if proven, known := db.proven(); known {
			next.Settings, err = proven.Settings, nil
		}
	}
	if err == nil {
		db.accepted.mu.Lock()
		db.accepted.offered, db.accepted.chosen = &params, next
		db.accepted.mu.Unlock()
	}
	db.changeTrial(func(t *trial) {
		if t.Rejected = rejected; t.Failed != nil && !t.Failed.equal(startupOf(next.in(params))) {
			t.Failed = nil
		}
	})
	return err
}

// chooseAdmission does not repeat the server's errors, which may quote a password.
func (db database) chooseAdmission(ctx context.Context, last choice) (_ choice, rejected string) {
	wanted := admissionOf(db.config.PostgresParams)
	if last.Valid && last.equal(wanted) { // the audit reports it if they have stopped working
		return last, ""
	}
	hbaLoaded, hbaErr := db.checkRules(ctx, conf.HBAFile, wanted.HBA)
	identLoaded, identErr := db.checkRules(ctx, conf.IdentFile, wanted.Ident)
	badHBA, badIdent := hbaErr != nil, identErr != nil
	if !badHBA && !badIdent {
		return choice{admission: wanted, Valid: hbaLoaded && identLoaded}, ""
	} else if last.Valid {
		return last, "the server keeps its earlier access rules, because hba or ident has failed the check; " + db.reloadHint()
	}
	// A server starts without any map if one line is bad, and would then not admit the agent.
	if badIdent {
		rejected, wanted.Ident = "ident is not in force: the server rejects a line", nil
	}
	// A server that keeps the rules of version 0.5 would admit the cluster's roles by their common name.
	if badHBA && wanted.ClientCA != "" {
		rejected, wanted.ClientCA = "client_ca is not in force: the server rejects a line of hba", ""
	}
	return choice{admission: wanted}, rejected
}
