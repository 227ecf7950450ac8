package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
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
func (db database) writeSettings(ctx context.Context) error {
	c, err := db.control(ctx)
	if err != nil {
		return err
	}
	db.files.Lock()
	defer db.files.Unlock()
	if db.accepted != nil {
		db.config.PostgresParams = *db.accepted
	}
	db.config.Limits, db.issued = c.limits(), nil
	return errors.Join(db.write(conf.ServerFile, db.config.Render()),
		db.write(conf.HBAFile, db.config.HBA()), db.write(conf.IdentFile, db.config.Ident(db.agent.user)))
}

func (db database) writeReplication(r conf.Replication) error {
	return db.write(conf.ReplicationFile, r.Render())
}

// checkSettings has the server's program read the configured settings. A single bad one would make a
// running server ignore every reload, and so every order.
func (db database) checkSettings(ctx context.Context) error {
	if len(db.config.Settings) == 0 {
		return nil
	}
	dir, err := os.MkdirTemp("", "ha-postgres-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, conf.ServerFile)
	if err := errors.Join(os.WriteFile(file, []byte(conf.Assignments(db.config.Settings)), 0o600), os.Chown(file, db.Dir.UID, -1), os.Chmod(dir, 0o711)); err != nil {
		return err
	}
	output, err := db.output(ctx, "postgres", "-C", "port", "-D", dir)
	for line := range strings.Lines(output) {
		if _, complaint, ok := strings.Cut(line, "LOG:  "); err != nil && ok && !strings.Contains(line, "postgresql.auto.conf") {
			complaint, _, _ = strings.Cut(strings.TrimSpace(complaint), " in file ")
			return fmt.Errorf("PostgreSQL %d rejects a setting: %s", db.Version, complaint)
		}
	}
	return err
}

// accept makes the parameters those of the next configuration files, if the server can read them.
func (db database) accept(ctx context.Context) error {
	rejected, err := "", db.checkSettings(ctx)
	if err != nil {
		rejected = "the changed configuration is not in force: " + err.Error()
	} else {
		db.files.Lock()
		db.accepted = &db.config.PostgresParams
		db.files.Unlock()
	}
	db.mu.Lock()
	db.rejected = rejected
	db.mu.Unlock()
	return err
}

// reconfigure puts changed parameters in force. Rejected settings are reported, and are no reason to
// restart a working server.
func (db database) reconfigure(ctx context.Context) error {
	if db.accept(ctx) != nil {
		return nil
	}
	db.launching.Lock() // a job may have written the files, and be about to start the server
	defer db.launching.Unlock()
	if !db.state().Running {
		return nil
	}
	if err := db.writeSettings(ctx); err != nil {
		return err
	}
	_, err := db.upkeep()
	db.reload()
	return err
}

// upkeep follows a rotation of the cluster's keys, and undoes what ALTER SYSTEM must not do. It
// reports whether the server has to reload.
func (db database) upkeep() (changed bool, err error) {
	db.files.Lock()
	defer db.files.Unlock()
	var secrets [][32]byte
	if derive := db.agent.host.Secrets; derive != nil {
		secrets = derive("postgres " + db.config.Name)
	}
	if db.issued == nil || !slices.Equal(secrets, db.issued) || !db.hasAdminLogin() {
		if err := db.issue(secrets); err != nil {
			return false, fmt.Errorf("issue the database's certificates: %w", err)
		}
		db.issued, changed = secrets, true
	}
	file := filepath.Join(db.Dir.Path, "postgresql.auto.conf")
	auto, _ := db.Dir.Read(file) // a server does without it too
	rest, removed := conf.Guard(string(auto))
	if len(removed) == 0 {
		return changed, nil
	}
	db.log.Warn("removed settings from postgresql.auto.conf that only the cluster's configuration may set", "settings", strings.Join(removed, ", "))
	if slices.Contains(removed, "synchronous_standby_names") { // the set has to be enforced again
		err = db.update(func(s *state) { s.Enforced, s.EnforcedAt, s.K = 0, 0, 0 })
	}
	return true, errors.Join(err, db.Dir.WriteSynced(file, []byte(rest)))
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
	return errors.Join(db.write(conf.RootsFile, string(authority.Roots)), db.write(conf.ServerKeyFile, string(server)),
		db.write(conf.ClientKeyFile, string(client)), db.writeAdminLogin(authority))
}
