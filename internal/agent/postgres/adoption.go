package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
)

// former is the configuration with which a server ran before its adoption.
type former struct {
	dir        string // where it is
	flat, auto string // postgresql.conf with its includes, and postgresql.auto.conf
	missing    bool   // there is no postgresql.conf
}

func (db database) readFormer() (f former, err error) {
	f.dir = db.formerDir()
	auto, _ := db.Dir.Read(filepath.Join(db.Dir.Path, conf.AutoFile)) // a server does without either file
	f.auto = string(auto)
	file := filepath.Join(f.dir, conf.ServerFile)
	if _, err := db.Dir.Read(file); errors.Is(err, fs.ErrNotExist) {
		f.missing = true
		return f, nil
	}
	if f.flat, err = conf.Flatten(db.Dir, file); err != nil {
		return f, fmt.Errorf("read the configuration in %s: %w", f.dir, err)
	}
	return f, nil
}

// formerDir returns the directory of the data's postgresql.conf. Data without one continues with the
// settings of the copy that it has replaced.
func (db database) formerDir() string {
	if !db.Dir.Unadopted() {
		return db.Dir.Path
	}
	if debian, ok := db.debian(); ok {
		return debian.Config
	}
	if !db.Dir.Exists(filepath.Join(db.Dir.Path, conf.ServerFile)) && db.lastSettings() != "" {
		return db.lastSettingsDir()
	}
	return db.Dir.Path
}

const missingSettingsHint = "copy that file there from another node's data directory or the former server; an empty file accepts the defaults"

// checkHasSettings fails for data that would run with PostgreSQL's defaults, and so without archiving.
func (db database) checkHasSettings() error {
	if f, _ := db.readFormer(); f.missing { // the other errors are reported where the settings are used
		return fmt.Errorf("%s has no %s, so the database would lose its settings", f.dir, conf.ServerFile)
	}
	return nil
}

// accessFile returns the path of the former pg_hba.conf or pg_ident.conf.
func (f former) accessFile(setting, name string) string {
	return cmp.Or(conf.Value(f.flat+f.auto, setting), filepath.Join(f.dir, name))
}

// takeOver claims the directory. The configuration of adopted data becomes one file there, so that every copy has all of it.
func (db database) takeOver() error {
	if db.Dir.Unadopted() {
		f, err := db.readFormer()
		if err != nil {
			return err
		}
		for setting, name := range map[string]string{"hba_file": conf.HBAFile, "ident_file": conf.IdentFile} {
			// A backup needs them to start without the cluster.
			if text, err := db.Dir.Read(f.accessFile(setting, name)); err == nil && f.dir != db.Dir.Path {
				if err := db.Dir.Import(name, string(text)); err != nil {
					return err
				}
			}
		}
		if err := db.Dir.Import(conf.ServerFile, conf.Adopt(f.flat, f.auto)); err != nil {
			return err
		}
	}
	return db.Dir.Claim(db.config.Name)
}

// adoptedSockets returns the adopted socket directories other than the cluster's.
func (db database) adoptedSockets() (dirs []string) {
	if db.config.Settings["unix_socket_directories"] != "" {
		return nil
	}
	for dir := range strings.SplitSeq(db.config.Adopted("unix_socket_directories"), ",") {
		dir = filepath.Clean(strings.Trim(dir, ` "`))
		if filepath.IsAbs(dir) && strings.TrimPrefix(dir, "/var") != conf.SocketDirectory {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// usableSockets leaves out those that would keep the server from starting on this node.
func (db database) usableSockets() []string {
	usual, _ := os.Stat(conf.SocketDirectory)
	return slices.DeleteFunc(db.adoptedSockets(), func(dir string) bool {
		info, _ := os.Stat(dir)
		return os.SameFile(info, usual) || db.Dir.Provide(dir) != nil
	})
}

// remarks collects the lines of a plan.
type remarks []cluster.AgentProblem

func (r *remarks) add(hint, format string, args ...any) {
	*r = append(*r, cluster.AgentProblem{Text: fmt.Sprintf(format, args...), Hint: hint, Remark: true})
}

// previewAdoption lists what the adoption of the data changes.
func (db database) previewAdoption(ctx context.Context) []cluster.AgentProblem {
	c, err := db.control(ctx)
	if err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error()})
	}
	f, err := db.readFormer()
	if err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error(), Hint: "correct it, so that the user " + db.config.User + " can read every included file"})
	}
	// The files may have been edited since the last start, and correcting them after the adoption has no effect.
	auto, _ := db.config.Guard(f.auto)
	if err := db.checkFile(ctx, conf.Adopt(f.flat, f.auto)+conf.Assignments(db.config.Settings)+auto); err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error(), Hint: "correct the files in " + f.dir + ", or " + conf.AutoFile})
	}
	var r remarks
	r.add("from then on, change settings in the postgres block", "the database in %s is adopted with the settings in %s", db.Dir.Path, f.dir)
	db.previewSettings(&r, f, c)
	db.previewAutoFile(&r, f)
	db.previewLog(&r, f)
	db.previewSlots(&r)
	if f.dir != db.lastSettingsDir() { // whose rules were not in force
		db.previewAccess(&r, f)
	}
	db.previewDebianFiles(&r)
	if db.config.Data == "" && filepath.Base(db.Dir.Path) != "ha-"+db.config.Name {
		r.add(fmt.Sprintf("for the same path on all nodes, set data = %q", db.Dir.Path), "new replicas keep their data in %s", filepath.Join(filepath.Dir(db.Dir.Path), "ha-"+db.config.Name))
	}
	if target, err := os.Readlink(filepath.Join(db.Dir.Path, "pg_wal")); err == nil && db.config.WALDirectory == "" {
		if !filepath.IsAbs(target) {
			target = filepath.Join(db.Dir.Path, target)
		}
		r.add(fmt.Sprintf("for the same layout on all nodes, set wal_directory = %q", target), "pg_wal is a link, but new replicas keep their WAL in the data directory")
	}
	return r
}

var preloadSettings = []string{"shared_preload_libraries", "session_preload_libraries"}

// shownValue returns the value of a setting as a plan may print it.
func shownValue(name, value string) string {
	_, extension, _ := strings.Cut(name, ".") // the server's own names, such as password_encryption, mislead
	if cluster.MayBeSecret(cluster.NVPair{Name: extension, Value: strings.ReplaceAll(value, ", ", ",")}) {
		return cluster.HiddenValue
	}
	return cmp.Or(value, "the default")
}

func (db database) previewSettings(r *remarks, f former, c control) {
	if db.config.Own, db.config.Limits = f.flat, c.limits(); db.Dir.Unadopted() {
		db.config.Own = conf.Adopt(f.flat, f.auto)
	}
	db.config.Sockets = db.adoptedSockets()
	before := conf.Values(f.flat + f.auto)
	var defaults []string
	for _, d := range db.config.Differences(f.flat, f.auto) {
		_, configured := db.config.Settings[d.Name]
		hint := "to keep it, set it in settings"
		if err := builtin.CheckPostgresSetting(d.Name, d.Before); err != nil {
			hint = err.Error()
		} else if configured {
			hint = ""
		}
		switch {
		case slices.Contains([]string{"data_directory", "hba_file", "ident_file", "external_pid_file", "ssl_key_file"}, d.Name): // covered by other remarks
		case db.recoveryUses(d.Name):
		case d.Name == "ssl_cert_file" && !configured:
			r.add("for clients that verify it, set ssl_cert_file and ssl_key_file in settings", "the server gets a TLS certificate from the cluster")
		case d.Name == "ssl_ca_file" && (d.Before == "" || d.Before == db.config.ClientCA):
		case d.Name == "synchronous_standby_names":
			r.add(hint, "the adoption replaces %s", d.Name)
		case before[d.Name] == "":
			defaults = append(defaults, d.Name+" = "+shownValue(d.Name, d.After))
		default:
			r.add(hint, "the adoption changes %s from %s to %s", d.Name, shownValue(d.Name, d.Before), shownValue(d.Name, d.After))
		}
	}
	r.add("", "the adoption makes replication synchronous, and replaces defaults: %s", cmp.Or(strings.Join(defaults, ", "), "none"))
	for _, name := range preloadSettings {
		if _, configured := db.config.Settings[name]; before[name] != "" && !configured {
			r.add(fmt.Sprintf("to have the plan check every node, set %s = %q in settings", name, before[name]), "every node needs the libraries %s", before[name])
		}
	}
}

// recoveryUses reports whether a setting serves only the recovery of a restored backup.
func (db database) recoveryUses(name string) bool {
	return db.needsRestore() && (name == "restore_command" || strings.HasPrefix(name, "recovery_"))
}

func (db database) previewAutoFile(r *remarks, f former) {
	rest, guarded := db.config.Guard(f.auto)
	_, archiving := conf.DisableArchiving(rest)
	names := slices.DeleteFunc(append(guarded, archiving...), db.recoveryUses)
	if len(names) > 0 {
		r.add("they keep their values, unless this plan lists a change", "the adoption comments out these lines of %s: %s", conf.AutoFile, strings.Join(names, ", "))
	}
}

func (db database) previewLog(r *remarks, f former) {
	if conf.IsOn(f.flat+f.auto+conf.Assignments(db.config.Settings), "logging_collector") {
		return
	}
	r.add(`for a complete log, set logging_collector = "on" in settings`,
		"the server's output goes to %s, which keeps only the last 8 to 16 MB and omits lines in a burst", filepath.Join(db.Dir.Aside(), conf.LogDirectory))
}

// previewSlots names the replication slots that would not follow the primary.
func (db database) previewSlots(r *remarks) {
	for _, name := range db.Dir.Slots() {
		if slots.Reserved(name) || slices.Contains(db.config.Slots, name) {
			continue
		}
		logical, exception := db.Dir.IsLogicalSlot(name), ""
		if logical && db.Version >= firstWithSlotSync {
			exception = ", unless it has failover = true"
		}
		r.add("drop it if nothing needs it; "+replication.HowSlotsFollow(logical), "slot %s stays on this node, so its consumer cannot continue after a switchover or failover%s", name, exception)
	}
}

func (db database) previewDebianFiles(r *remarks) {
	debian, ok := db.debian()
	if !ok {
		return
	}
	variables, _ := conf.ReadAssignments(db.Dir, filepath.Join(debian.Config, "environment")) // it is optional
	for _, rule := range variables {
		name, _, _ := strings.Cut(rule.Text, "=")
		if !slices.ContainsFunc(db.config.Environment, func(v string) bool { return strings.HasPrefix(v, name+"=") }) {
			r.add("to keep it, set it in environment", "the server no longer gets the variable %s from %s", name, rule.File)
		}
	}
	if text, _ := db.Dir.Read(filepath.Join(debian.Config, "pg_ctl.conf")); conf.Value(string(text), "pg_ctl_options") != "" {
		r.add("move the server's options into settings", "%s/pg_ctl.conf is no longer used", debian.Config)
	}
	if debian.Start != "disabled" {
		r.add("", "%s/start.conf is set to disabled, so that pg_ctlcluster cannot start or promote a server", debian.Config)
	}
}
