package postgres

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// way is a way to log in as a superuser. One statement can close any of them on all nodes.
type way int

const (
	asAdmin       way = iota // the cluster's role, which a new or adopted database lacks
	asOwner                  // the role of the system user
	byCertificate            // the cluster's role, if version 0.5 has written pg_hba.conf
	ways
)

// access is what the agent remembers of its logins to the current server.
type access struct {
	way       way    // that worked last
	spare     string // a database to use if the usual ones take no connections
	refusal   error  // of the last attempt, by every way and in every database
	refusedAt time.Time
	usedUp    bool // only reserved connections are left
}

var errNotReady = errors.New("the server does not accept connections")

func (in *instance) access() access {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.seen.access
}

func (in *instance) noteAccess(change func(*access)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	change(&in.seen.access)
}

// loginBy returns a connection string of this node's server.
func (in *instance) loginBy(w way, database string) (string, error) {
	s := in.state()
	postmaster := s.Dir.Postmaster()
	if !postmaster.Ready {
		return "", errNotReady
	}
	options := map[string]string{
		"host": postmaster.Socket, "port": strconv.Itoa(postmaster.Port), "user": conf.AdminRole, "dbname": database,
		"application_name": "ha", "sslmode": "disable",
	}
	switch w {
	case asOwner:
		options["user"] = s.User
	case byCertificate:
		run, host := in.agent.host.Run, strings.Replace(in.agent.listen, "*", "127.0.0.1", 1)
		verification := conf.Verification{RootsFile: adminFile(run, in.name, ".crt")}
		if admin, _ := readAdminLogin(run, in.name); admin.TrustDir != "" {
			// After an error, this login fails.
			verification, _ = readVerification(s.Dir.Read, trustFile(admin.TrustDir, in.agent.host.Node))
		}
		maps.Copy(options, verification.Options([]string{host}, adminFile(run, in.name, ".pem")))
		options["connect_timeout"] = "5" // a firewall must not turn a refusal into a hang
	}
	return conf.ConnectionString(options), nil
}

// logIn opens a superuser's session in one database, by the first way that the server accepts.
func (in *instance) logIn(ctx context.Context, database string, walSender bool) (_ *session.Session, refusal error) {
	first := in.access().way
	for i := range ways {
		w := (first + i) % ways
		login, err := in.loginBy(w, database)
		if err != nil {
			return nil, err
		}
		if walSender {
			login = session.WALSender(login)
		}
		s, err := session.OpenSuperuser(ctx, login)
		switch {
		case err == nil:
			in.noteAccess(func(a *access) { a.way = w })
			return s, nil
		case session.NoDatabase(err) || session.Full(err) || ctx.Err() != nil:
			return nil, err
		case session.Refused(err):
			if refusal == nil {
				refusal = err
			}
		case w != byCertificate: // a firewall or a certificate shows nothing about the server
			return nil, err
		}
	}
	return nil, refusal
}

// noteSpare remembers a database of the users.
func (in *instance) noteSpare(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, "select min(datname::text) from pg_database where datallowconn and datconnlimit <> -2 and not datistemplate and datname <> '"+usualDatabase+"'")
	if err == nil {
		in.noteAccess(func(a *access) { a.spare = row[0] })
	}
	return err
}

func refusalFinding(refusal error) replication.Finding {
	hint := "see the server's log"
	switch {
	case session.Full(refusal):
		hint = "close some connections, or raise max_connections and max_wal_senders"
	case session.NoDatabase(refusal):
		hint = "as a superuser, create the database " + usualDatabase + " or allow connections to it"
	case session.Unauthorized(refusal):
		hint = "as a superuser, run: ALTER ROLE " + conf.AdminRole + " LOGIN SUPERUSER"
	}
	return replication.Finding{Kind: replication.RefusesAgent, Text: "the server runs, but refuses the agent: " + session.Reason(refusal), Hint: hint}
}

// countConnections notes whether the server has room for an ordinary user, as it has for the agent.
func (in *instance) countConnections(ctx context.Context, s *session.Session) error {
	usedUp, err := s.Holds(ctx, `select count(*) >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
			- coalesce(current_setting('reserved_connections', true)::int, 0)
		from pg_stat_get_activity(null) where backend_type = 'client backend' and pid <> pg_backend_pid()`)
	in.noteAccess(func(a *access) { a.usedUp = usedUp })
	return err
}
