package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/layout"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/gate"
	"linuxha/internal/host/spawn"
)

// Prepare reports what would keep this node from holding a copy of the database.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem {
	problems := a.prepare(ctx, op)
	if ctx.Err() != nil { // a program that was killed has neither found nor excluded a fault
		return refuse(cluster.AgentProblem{Text: "the checks of the database timed out", Hint: "check the node's load and disks, and try again"})
	}
	return problems
}

func (a *Agent) prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem {
	replaces := op.Action == plugin.PrepareAdoption
	op.Action = "prepare"
	db, err := a.instance(op.Name).database(ctx, op)
	if errors.As(err, new(layout.NotInstalled)) {
		return []cluster.AgentProblem{{Text: err.Error(), Unsafe: true, Hint: "install it (apt install postgresql, or dnf install postgresql-server), set bin, or leave this node out of nodes"}}
	} else if err != nil {
		return refuse(plugin.Invalid(err)...)
	}
	for _, program := range []string{"initdb", "pg_basebackup", "pg_controldata", "pg_rewind", "pg_waldump"} {
		if err := spawn.CheckProgram(db.Program(program)); err != nil {
			return refuse(cluster.AgentProblem{Text: err.Error(), Hint: "install PostgreSQL's server and client programs"})
		}
	}
	if err := cmp.Or(db.checkStart(ctx), db.checkLibrarySettings(ctx)); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "settings", Text: err.Error()})
	}
	if problems := db.checkAccess(ctx); problems != nil {
		return problems
	}
	if rivals := db.rivals(); rivals != nil {
		return slices.Concat(refuse(rivals...), db.previewBesideServer(ctx), db.checkTLSFiles(), db.checkTrust())
	}
	if replaces {
		return db.checkReplacement(ctx)
	}
	return slices.Concat(db.checkData(ctx), db.checkWALDirectory(), db.checkTLSFiles(), db.checkTrust(), db.checkGate())
}

// checkGate only warns: the database runs without a gate, and a fence device may cover the node.
func (db database) checkGate() []cluster.AgentProblem {
	if db.config.PromoteAfter == cluster.AfterFencing {
		return nil
	}
	if err := gate.Check(); err != nil {
		return []cluster.AgentProblem{{Parameter: cluster.PromoteAfterParam, Remark: true,
			Text: fmt.Sprintf("the gate cannot be loaded: %v; a failover from this node would wait for its fencing", err)}}
	}
	return nil
}

// refuse makes problems count even if the other nodes have none: creation waits for every node.
func refuse(problems ...cluster.AgentProblem) []cluster.AgentProblem {
	for i := range problems {
		problems[i].Unsafe = true
	}
	return problems
}

// rivals finds the servers that have, or at the next boot would take, the port or the data.
func (db database) rivals() (problems []cluster.AgentProblem) {
	port := db.config.Port
	for _, other := range db.agent.layout.Debian(db.Dir) {
		dir := db.Dir
		dir.Path = other.Data
		postmaster, name := dir.Postmaster(), other.Version+" "+other.Name
		running := postmaster.PID != 0 && !manages(dir, postmaster)
		switch {
		case other.Data == db.Dir.Path && (other.Start == "auto" || running):
			problems = append(problems, cluster.AgentProblem{
				Text: fmt.Sprintf("Debian's PostgreSQL cluster %s/%s is running or starts at boot, but only ha may start a server in %s", other.Version, other.Name, other.Data),
				Hint: fmt.Sprintf("if it holds the database or a replica, run 'pg_ctlcluster %s stop' and write \"disabled\" into %s; otherwise delete it with 'pg_dropcluster --stop %[1]s'",
					name, filepath.Join(other.Config, "start.conf")),
			})
		case other.Data != db.Dir.Path && (other.Start == "auto" && other.Port == port || running && postmaster.Port == port):
			problems = append(problems, cluster.AgentProblem{
				Text: fmt.Sprintf("Debian's PostgreSQL cluster %s/%s has port %d, now or at the next boot", other.Version, other.Name, port),
				Hint: fmt.Sprintf("to use its data, set adopt = %q; to keep it beside the new database, set another port; to delete it, run 'pg_dropcluster --stop %s'", db.agent.host.Node, name),
			})
		}
	}
	if db.config.Adopt != "" {
		for _, unit := range db.agent.layout.Units() {
			problems = append(problems, cluster.AgentProblem{Text: fmt.Sprintf("the unit %s is enabled and could start a server on the adopted data", unit),
				Hint: fmt.Sprintf("run 'systemctl disable --now %s'", unit)})
		}
	}
	if p := db.rivalUnit(); p != nil && db.Dir.ClaimedBy() != db.config.Name { // from then on, the audit reports it
		problems = append(problems, *p)
	}
	// The instance's own server has the port, or is about to. A test could take it away.
	if _, started := db.agent.states.Get(db.name); problems == nil && !started && db.Dir.Postmaster().PID == 0 && db.portInUse() {
		problems = append(problems, cluster.AgentProblem{Text: fmt.Sprintf("another program is listening on port %d", port), Hint: "stop it, or set another port"})
	}
	return problems
}

// rivalUnit returns a problem if a distribution's unit could take the data or the port at the next boot.
func (db database) rivalUnit() *cluster.AgentProblem {
	for _, s := range db.agent.layout.Services(db.Dir) {
		if s.Data == db.Dir.Path || s.Port == db.config.Port || db.config.Adopt != "" {
			return &cluster.AgentProblem{Text: "the unit " + s.Unit + " is enabled, and would start a server in " + s.Data + " outside the cluster",
				Hint: "run 'systemctl disable --now " + s.Unit + "'"}
		}
	}
	return nil
}

func (db database) portInUse() bool {
	listener, err := net.Listen("tcp", net.JoinHostPort(strings.Trim(db.config.Listen, "*"), strconv.Itoa(db.config.Port)))
	if err == nil {
		listener.Close()
	}
	return errors.Is(err, syscall.EADDRINUSE)
}

// checkData reports data that the cluster would leave untouched, and what an adoption changes.
func (db database) checkData(ctx context.Context) []cluster.AgentProblem {
	if db.currentJob() != nil {
		return nil
	}
	c, node, path := db.examine(), db.agent.host.Node, db.Dir.Path
	st, started := db.agent.states.Get(db.name)
	if db.agent.host.State().Replicated(cluster.ConfiguredID(db.name)).Epoch != 0 {
		db.config.Adopt = "" // it selects only the first primary
	}
	remark := func(text, hint string) []cluster.AgentProblem {
		return []cluster.AgentProblem{{Text: text, Hint: hint, Remark: true}}
	}
	switch {
	case st.Running && c.System != st.Dir.Examine().System, st.Running && st.Dir.Path != path:
		return refuse(cluster.AgentProblem{Text: cmp.Or(c.Problem, fmt.Sprintf("the database runs in %s, and would not be found in %s", st.Dir.Path, path)),
			Hint: "to move it, stop the database, move the directory on every node, and then change data; a new major version needs pg_upgrade"})
	case c.Data == replication.Unusable && (started || c.Label.Copy != 0): // the status shows it; other changes must stay possible
		return remark(c.Problem, "")
	case c.Data == replication.Unusable:
		return append(refuse(cluster.AgentProblem{Text: c.Problem}), db.previewBesideServer(ctx)...)
	case started || c.Label.Copy != 0 && db.Dir.ClaimedBy() == db.config.Name:
		return nil
	case c.Data != replication.Present && db.config.Adopt == node && db.Dir.ClaimedBy() == "":
		return refuse(cluster.AgentProblem{Text: "there is no database to adopt in " + path, Hint: "set data to its directory, or adopt to the node that has it"})
	case c.Data != replication.Present:
		return nil
	case db.config.Adopt == "", db.config.Adopt != node && db.agent.host.Configured(db.name):
		return remark(path+" holds a database that the cluster did not create, and is left untouched",
			fmt.Sprintf("to make it the database, run 'ha resource stop %s', 'ha wait' and 'ha postgres adopt %[1]s %s' after this change; otherwise move it away", db.config.Name, node))
	case db.config.Adopt != node:
		return remark(path+" is kept if it is a replica of the adopted database, with its own postgresql.conf, and rewound if it is ahead of that; any other database there is left untouched, and this node then gets no replica", "")
	}
	if problems := db.checkAdoptable(ctx, c); problems != nil {
		return problems
	}
	if db.needsRestore() {
		return append(remark(path+" holds "+db.describeData(ctx), ""), db.previewAdoption(ctx)...)
	}
	return db.previewAdoption(ctx)
}

// previewBesideServer checks data to adopt while its old server still runs, so that the findings come
// before the downtime. It only reads the data directory.
func (db database) previewBesideServer(ctx context.Context) []cluster.AgentProblem {
	if db.config.Adopt != db.agent.host.Node || db.Dir.ClaimedBy() != "" || db.Dir.Postmaster().PID == 0 {
		return nil
	}
	c := db.Dir.Examine()
	if c.Data != replication.Present || c.Version != db.Version {
		return nil
	}
	return append(db.checkAdoptable(ctx, c), db.previewAdoption(ctx)...)
}

// checkAdoptable reports why a complete database cannot become the cluster's.
func (db database) checkAdoptable(ctx context.Context, c datadir.Content) []cluster.AgentProblem {
	if control, err := db.control(ctx); err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error()})
	} else if control["wal_level setting"] == "minimal" {
		return refuse(cluster.AgentProblem{Text: "the database in " + db.Dir.Path + " has wal_level = minimal", Hint: "set wal_level = replica, then start and stop it once"})
	}
	if err := db.checkUnlogged(c); err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error(), Hint: unloggedHint})
	}
	if err := db.checkHasSettings(); err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error(), Hint: missingSettingsHint})
	}
	return nil
}
