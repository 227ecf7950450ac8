package postgres

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
)

// clientCAs returns the certificates of client_ca, as the server may trust them.
func (db database) clientCAs() ([]byte, error) {
	if db.config.ClientCA == "" {
		return nil, nil
	}
	bundle, err := db.Dir.Read(db.config.ClientCA)
	if err != nil {
		return nil, err
	}
	if bundle, err = certs.Restrict(bundle, conf.CertifiedRoles...); err != nil {
		return nil, fmt.Errorf("%s: %w", db.config.ClientCA, err)
	}
	return bundle, nil
}

// checkAccess refuses the access rules that a change introduces, if they would not work here. The audit
// reports those that are configured already.
func (db database) checkAccess(ctx context.Context) []cluster.AgentProblem {
	current, _ := db.audited.database()
	was, p := current.config.PostgresParams, db.config.PostgresParams
	added := func(lines, old []string) []string {
		return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(old, line) })
	}
	if _, err := db.clientCAs(); err != nil && p.ClientCA != was.ClientCA {
		return refuse(cluster.AgentProblem{Parameter: "client_ca", Text: err.Error(), Hint: "put the file on every node, readable for the user " + p.User})
	}
	if len(added(p.HBA, was.HBA)) > 0 || p.ClientCA != was.ClientCA { // one bad line would keep the change out of force
		if err := db.checkRules(ctx, conf.HBAFile, p.HBA); err != nil {
			return refuse(cluster.AgentProblem{Parameter: "hba", Text: err.Error()})
		}
	}
	if err := db.checkRules(ctx, conf.IdentFile, added(p.Ident, was.Ident)); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "ident", Text: err.Error()})
	}
	return nil
}

// checkRules has a postmaster load the lines of pg_hba.conf or pg_ident.conf. It has no TCP port, and
// ends right afterwards for want of data. If it does not get that far, the audit is the test.
func (db database) checkRules(ctx context.Context, file string, lines []string) (rejection error) {
	if len(lines) == 0 {
		return nil
	}
	db.scratch(nil, func(dir string) error {
		authority, err := certs.Derive([][32]byte{{1}})
		if err != nil || !db.bootstrap(ctx, dir) {
			return err
		}
		key, err := authority.Server("check", nil)
		files := map[string]string{conf.HBAFile: "local all all reject\n", conf.IdentFile: "", conf.AutoFile: "", conf.ServerKeyFile: string(key),
			conf.ServerFile: conf.Assignments(map[string]string{
				"listen_addresses": "", "unix_socket_directories": dir, "shared_buffers": "1MB", "lc_messages": "C", "log_line_prefix": "%b|%e|",
				"ssl": "on", "ssl_cert_file": conf.ServerKeyFile, "ssl_key_file": conf.ServerKeyFile,
			})}
		if libraries := db.config.Settings["oauth_validator_libraries"]; libraries != "" {
			files[conf.ServerFile] += conf.Assignments(map[string]string{"oauth_validator_libraries": libraries})
		}
		files[file] = strings.Join(lines, "\n") + "\n"
		for name, text := range files {
			err = errors.Join(err, db.Dir.Write(filepath.Join(dir, name), []byte(text)))
		}
		if err := errors.Join(err, db.Dir.MakeDirectory(dir+"/base", 0o700), db.Dir.MakeDirectory(dir+"/pg_tblspc", 0o700)); err != nil {
			return err
		}
		cmd := db.command(ctx, "postgres", "-D", dir)
		cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }, time.Second // it frees its shared memory
		output, _ := cmd.CombinedOutput()
		if complaint, number := firstComplaint(string(output)); number > 0 {
			rejection = fmt.Errorf("PostgreSQL %d rejects entry %d: %s", db.Version, number, complaint)
		} else if complaint != "" {
			rejection = fmt.Errorf("PostgreSQL %d rejects an entry: %s", db.Version, complaint)
		}
		return nil
	})
	return rejection
}

// firstComplaint returns the postmaster's first message about a rule, and the rule's line if it is named.
func firstComplaint(log string) (complaint string, number int) {
	// The SQLSTATEs of a bad configuration file, regular expression and value, and of an unreadable @file.
	states := []string{"F0000", "2201B", "22023", "58P01", "42501"}
	for line := range strings.Lines(log) {
		parts := strings.SplitN(strings.TrimSpace(line), "|", 3)
		if len(parts) < 3 || parts[0] != "postmaster" || !slices.Contains(states, parts[1]) {
			continue
		}
		if text, ok := strings.CutPrefix(parts[2], "LOG:  "); !ok && complaint != "" {
			fmt.Sscanf(parts[2], "CONTEXT:  line %d", &number)
		} else if complaint != "" {
			break
		} else if ok {
			complaint = text
		}
	}
	return complaint, number
}
