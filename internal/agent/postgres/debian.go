package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/layout"
	"linuxha/internal/cluster/replication"
)

// debian returns the entry that Debian's tools have for the data directory.
func (db database) debian() (layout.Debian, bool) {
	for _, d := range db.agent.layout.Debian(db.Dir) {
		if d.Data == db.Dir.Path {
			return d, true
		}
	}
	return layout.Debian{}, false
}

// showRunning writes the PID file by which pg_lsclusters and pg_dropcluster see a server. It must not be
// root's, or systemd would take the server for that of postgresql@.service, and a package upgrade would
// stop it. pg_ctlcluster is disabled first, because it would now restart the server outside the cluster.
func (db database) showRunning(d layout.Debian) (err error) {
	if d.Start != "disabled" {
		err = db.Dir.Publish(filepath.Join(d.Config, "start.conf"),
			"# ha runs this server, and does not read this directory. Its settings are in 'ha config show'.\ndisabled\n")
	}
	pid := db.Dir.Postmaster().PID
	if text, _ := db.Dir.Read(d.PIDFile); pid == 0 || !filepath.IsAbs(d.PIDFile) || string(text) == fmt.Sprintln(pid) {
		return err
	}
	return errors.Join(err, db.Dir.Publish(d.PIDFile, fmt.Sprintln(pid)))
}

// debianEntries returns as much of Debian's files as is readable.
func (db database) debianEntries(d layout.Debian) []conf.Entry {
	settings, _ := conf.ReadAssignments(db.Dir, filepath.Join(d.Config, conf.ServerFile))
	variables, _ := conf.ReadAssignments(db.Dir, filepath.Join(d.Config, "environment"))
	rules, _ := conf.ReadRules(db.Dir, filepath.Join(d.Config, conf.HBAFile))
	users, _ := conf.ReadRules(db.Dir, filepath.Join(d.Config, conf.IdentFile))
	return slices.Concat(settings, rules, users, variables)
}

// entriesExcept returns the entries that the others lack, on any line.
func entriesExcept(entries, others []conf.Entry) []conf.Entry {
	known := map[[2]string]bool{}
	for _, e := range others {
		known[[2]string{e.File, e.Text}] = true
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e conf.Entry) bool { return known[[2]string{e.File, e.Text}] })
}

// debianFile, aside, has the rules that Debian's files had when the agent first saw them.
const debianFile = "debian.json"

// debianEdits finds the changes that were made to Debian's files in vain.
func (db database) debianEdits(d layout.Debian) (found []replication.Finding) {
	var first []conf.Entry
	now := db.debianEntries(d)
	file := filepath.Join(db.Dir.Aside(), debianFile)
	if text, _ := db.Dir.Read(file); json.Unmarshal(text, &first) != nil {
		text, _ = json.Marshal(now)
		db.Dir.Write(file, text) // the next monitor tries again
		return nil
	}
	access := strings.Join(slices.Concat(db.config.PostgresParams.HBA, db.config.PostgresParams.Ident), "\n")
	for _, r := range entriesExcept(now, first) {
		if !conf.Covers(db.config.HBA()+access, r.Text) && !db.config.Configures(r.Text) {
			found = append(found, notInForce("move the line into the postgres block", "the edit of %s:%d has no effect", r.File, r.Line))
		}
	}
	for _, r := range entriesExcept(first, now) {
		if conf.Covers(access, r.Text) {
			found = append(found, notInForce("remove it from the postgres block too, or put it back", "a rule that was removed from %s still applies", r.File))
		}
	}
	return slices.Compact(found)
}
