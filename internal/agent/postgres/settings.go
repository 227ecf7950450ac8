package postgres

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster/builtin"
)

// control is what pg_controldata shows.
type control map[string]string

func (db database) control(ctx context.Context) (control, error) {
	output, err := db.output(ctx, "pg_controldata", "-D", db.Dir.Path)
	c := control{}
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(line, ":")
		c[name] = strings.TrimSpace(value)
	}
	return c, err
}

// limits returns the values of builtin.PostgresLimits that the WAL demands of a replica.
func (c control) limits() map[string]int {
	limits := map[string]int{}
	for _, name := range builtin.PostgresLimits {
		limits[name], _ = strconv.Atoi(c[strings.Replace(name, "transaction", "xact", 1)+" setting"])
	}
	return limits
}

func (db database) write(name, content string) error {
	return db.Dir.Write(filepath.Join(db.Dir.Aside(), name), []byte(content))
}

// writeSettings writes the files that follow from the parameters.
func (db database) writeSettings(ctx context.Context, params builtin.PostgresParams) error {
	c, err := db.control(ctx)
	if err != nil {
		return err
	}
	own, _ := db.Dir.Read(filepath.Join(db.Dir.Path, conf.ServerFile)) // a server does without it too
	db.config.Own, db.config.PostgresParams = string(own), params
	db.config.Sockets = db.usableSockets()
	db.files.Lock()
	defer db.files.Unlock()
	db.config.Limits, db.issued = c.limits(), nil
	defer db.saveChoice()
	// The server may reload at any moment, and each file relies on the one before.
	for _, file := range [][2]string{{conf.IdentFile, db.config.Ident(db.agent.user)}, {conf.HBAFile, db.config.HBA()}, {conf.ServerFile, db.config.Render()}} {
		if err := db.write(file[0], file[1]); err != nil {
			return err
		}
	}
	return nil
}

func (db database) writeReplication(r conf.Replication) error {
	defer db.lockReplication()()
	return db.write(conf.ReplicationFile, r.Render())
}

// reconfigure puts changed parameters in force. Rejected settings are reported, and are no reason to
// restart a working server.
func (db database) reconfigure(ctx context.Context) error {
	if db.accept(ctx) != nil {
		return nil
	}
	return db.enact(ctx)
}

// enact has a running server load the accepted parameters.
func (db database) enact(ctx context.Context) error {
	db.launching.Lock() // a job may have written the files, and be about to start the server
	defer db.launching.Unlock()
	if !db.state().Running {
		return nil
	}
	if err := db.writeSettings(ctx, db.newest()); err != nil {
		return err
	}
	_, err := db.upkeep()
	db.reload()
	return err
}

// upkeep follows a rotation of the cluster's keys, and undoes what postgresql.auto.conf must not set.
// It reports whether the server has to reload.
func (db database) upkeep() (changed bool, err error) {
	db.files.Lock()
	defer db.files.Unlock()
	db.config.PostgresParams = db.newest()
	var secrets [][32]byte
	if derive := db.agent.host.Secrets; derive != nil {
		secrets = derive("postgres " + db.config.Name)
	}
	if db.issued == nil || !slices.Equal(secrets, db.issued) || !db.hasAdminLogin() || !db.Dir.Exists(filepath.Join(db.Dir.Aside(), conf.RootsFile)) {
		if err := db.issue(secrets); err != nil {
			return false, fmt.Errorf("issue the database's certificates: %w", err)
		}
		db.issued, changed = secrets, true
	}
	if db.config.HasOwnCertificate() {
		admitted, err := db.admitPassword()
		if err != nil {
			return changed, err
		}
		changed = changed || admitted
	}
	file := filepath.Join(db.Dir.Path, conf.AutoFile)
	auto, _ := db.Dir.Read(file) // a server does without it too
	rest, disabled := db.config.Guard(string(auto))
	if len(disabled) == 0 {
		return db.moveArchiving(rest) || changed, nil
	}
	db.log.Warn("disabled settings in postgresql.auto.conf that only the cluster's configuration may set", "settings", strings.Join(disabled, ", "))
	// They apply again when the block no longer sets them. A failure must not keep them in force.
	if err := db.addOwnSettings(conf.Movable(string(auto), disabled)); err != nil {
		db.log.Warn("cannot copy those settings to postgresql.conf", "error", err)
	}
	if slices.Contains(disabled, "synchronous_standby_names") { // the set has to be enforced again
		err = db.update(func(s *state) { s.Enforced, s.EnforcedAt, s.K = 0, 0, 0 })
	}
	return true, errors.Join(err, db.Dir.WriteSynced(file, []byte(rest)))
}

// addOwnSettings appends assignments to the data directory's postgresql.conf.
func (db database) addOwnSettings(assignments string) error {
	if assignments == "" {
		return nil
	}
	file := filepath.Join(db.Dir.Path, conf.ServerFile)
	own, err := db.Dir.Read(file)
	if err != nil || strings.HasSuffix(string(own), "\n"+assignments) {
		return err
	}
	return db.Dir.WriteSynced(file, append(own, "\n"+assignments...))
}

// moveArchiving reports whether it has moved the archive's command out of postgresql.auto.conf. After a
// failure the command stays in force, and the next monitor tries again.
func (db database) moveArchiving(auto string) bool {
	rest, disabled := conf.DisableArchiving(auto)
	if len(disabled) == 0 {
		db.findings.set("archive command")
		return false
	}
	err := db.addOwnSettings(conf.Movable(auto, disabled))
	if err == nil {
		err = db.Dir.WriteSynced(filepath.Join(db.Dir.Path, conf.AutoFile), []byte(rest))
	}
	if err != nil {
		db.findings.set("archive command", notInForce("move it into settings", "cannot move the archive command out of %s: %v", conf.AutoFile, err))
		return false
	}
	db.log.Info("moved the archive command from postgresql.auto.conf to postgresql.conf")
	return true
}

func (db database) issue(secrets [][32]byte) error {
	authority, err := certs.Derive(secrets)
	if err != nil {
		return err
	}
	node := db.agent.host.Node
	addresses, _ := db.addresses(node) // only clients that verify the host need them
	server, err := authority.Server(node, addresses)
	if err != nil {
		return err
	}
	client, err := authority.Client(conf.ReplicationRole)
	if err != nil {
		return err
	}
	if err := db.issuePassword(secrets[0]); err != nil {
		return err
	}
	return errors.Join(db.writeClientRoots(authority.Roots), db.write(conf.RootsFile, string(authority.Roots)), db.write(conf.ServerKeyFile, string(server)),
		db.write(conf.ClientKeyFile, string(client)), db.writeAdminLogin(authority))
}
