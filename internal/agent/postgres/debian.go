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
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/replication"
)

// debian returns the entry that Debian's tools have for the data directory.
func (db database) debian() (layout.Debian, bool) {
	for _, d := range db.agent.layout.Debian() {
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

// rule is a line of a configuration file, without its comment and with single spaces.
type rule struct {
	File string `json:"file"`
	Line int    `json:"-"`
	Text string `json:"text"`
}

func (r rule) same(other rule) bool { return r.File == other.File && r.Text == other.Text }

// readRules returns as much of a file and its includes as is readable.
func (db database) readRules(path string) (rules []rule) {
	conf.Walk(db.Dir, path, func(path string, number int, line string) {
		if fields := builtin.HBAFields(line); fields != nil {
			rules = append(rules, rule{path, number, strings.Join(fields, " ")})
		}
	})
	return rules
}

// debianFile, aside, has the rules that Debian's files had when the agent first saw them.
const debianFile = "debian.json"

// debianEdits finds the changes that were made to Debian's files in vain.
func (db database) debianEdits(d layout.Debian) (found []replication.Finding) {
	var now, first []rule
	for _, name := range []string{conf.ServerFile, conf.HBAFile, conf.IdentFile, "environment"} {
		now = append(now, db.readRules(filepath.Join(d.Config, name))...)
	}
	file := filepath.Join(db.Dir.Aside(), debianFile)
	if text, _ := db.Dir.Read(file); json.Unmarshal(text, &first) != nil {
		text, _ = json.Marshal(now)
		db.Dir.Write(file, text) // the next monitor tries again
		return nil
	}
	access := strings.Join(slices.Concat(db.config.PostgresParams.HBA, db.config.PostgresParams.Ident), "\n")
	for _, r := range now {
		if !slices.ContainsFunc(first, r.same) && !conf.Covers(access, r.Text) && !db.config.Configures(r.Text) {
			found = append(found, notInForce("move the line into the postgres block", "the edit of %s:%d has no effect", r.File, r.Line))
		}
	}
	for _, r := range first {
		if !slices.ContainsFunc(now, r.same) && conf.Covers(access, r.Text) {
			found = append(found, notInForce("remove it from the postgres block too, or put it back", "a rule that was removed from %s still applies", r.File))
		}
	}
	return slices.Compact(found)
}
