package postgres

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// libpq verifies no certificate that has expired, or whose root CA is unknown. Neither would stop a single
// server, so the replication then goes on as conf.PasswordRole, whose login authenticates the server as well.

// issuePassword writes the file from which this node's clients take the password. The caller holds db.files.
func (db database) issuePassword(secret [32]byte) (err error) {
	if db.password, err = certs.DerivePassword(secret); err != nil {
		return err
	}
	return db.write(conf.PasswordFile, "*:*:*:"+conf.PasswordRole+":"+db.password.Text+"\n")
}

// admitPassword completes the access rules of a server that an earlier version has started. It reports
// whether it has changed them.
func (db database) admitPassword() (bool, error) {
	rules, err := db.Dir.Read(filepath.Join(db.Dir.Aside(), conf.HBAFile))
	if err != nil || strings.Contains(string(rules), conf.PasswordRules) { // The next start writes a missing file.
		return false, nil
	}
	return true, db.write(conf.HBAFile, conf.PasswordRules+string(rules))
}

// ensurePassword gives the role on a primary the password of this node's current key.
func (db database) ensurePassword(ctx context.Context, s *session.Session) error {
	db.files.Lock()
	verifier := db.password.Verifier
	db.files.Unlock()
	if verifier == "" { // The first upkeep has yet to derive it.
		return nil
	}
	// The verifier is enough to pose as the server, so it must appear in no log or view.
	isSet, err := s.Holds(ctx, fmt.Sprintf(`select sha256(convert_to(rolpassword, 'UTF8')) = decode('%x', 'hex')
		and rolvaliduntil = 'infinity' from pg_authid where rolname = '%s'`,
		sha256.Sum256([]byte(verifier)), conf.PasswordRole))
	if err != nil || isSet {
		return err
	}
	own, err := db.connectIn(ctx, s.Database)
	if err != nil {
		return err
	}
	defer own.Close()
	if err := own.Exec(ctx, withoutTraces); err != nil {
		return err
	}
	return own.Exec(ctx, "alter role "+conf.PasswordRole+" valid until 'infinity' password "+session.Literal(verifier))
}

// withoutTraces keeps the text of a session's statements to itself.
const withoutTraces = `set log_statement = none; set log_min_duration_statement = -1; set log_min_duration_sample = -1;
	set log_transaction_sample_rate = 0; set log_min_error_statement = panic; set track_activities = off;
	set pg_stat_statements.track_utility = off`
