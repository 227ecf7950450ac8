package postgres

import (
	"context"
	"time"

	"linuxha/internal/agent/postgres/session"
)

// usualDatabase is the one that the agent, pg_rewind and psql connect to.
const usualDatabase = "postgres"

// refusalPause keeps the attempts of inspections from flooding the log of a server that refuses them.
const refusalPause = time.Second

// open connects to this node's server, in any database that takes connections.
func (in *instance) open(ctx context.Context, walSender bool) (*session.Session, error) {
	s, err := in.logIn(ctx, usualDatabase, walSender)
	for _, database := range []string{"template1", in.access().spare} {
		if database == "" || !session.Refused(err) || session.Full(err) || session.Unauthorized(err) {
			break
		}
		if s, other := in.logIn(ctx, database, walSender); other == nil {
			return s, nil
		}
	}
	return s, err
}

// connect opens a session, also if clients have used up max_connections.
func (in *instance) connect(ctx context.Context) (*session.Session, error) {
	if last := in.access(); last.refusal != nil && time.Since(last.refusedAt) < refusalPause {
		return nil, last.refusal
	}
	s, err := in.open(ctx, false)
	if session.Full(err) {
		if sender, other := in.open(ctx, true); other == nil {
			s, err = sender, nil
		}
	}
	in.noteAccess(func(a *access) {
		if a.refusal = nil; session.Refused(err) && !session.Interrupted(err) {
			a.refusal, a.refusedAt = err, time.Now()
		}
	})
	return s, err
}

// connectIn opens a superuser's session in one database. The caller closes it.
func (in *instance) connectIn(ctx context.Context, database string) (*session.Session, error) {
	return in.logIn(ctx, database, false)
}

// ask calls f with a session, which stays open for the next call.
func (in *instance) ask(ctx context.Context, f func(*session.Session) error) (err error) {
	in.mu.Lock()
	s := in.idle
	in.idle = nil
	in.mu.Unlock()
	if s != nil && s.CheckSuperuser(ctx) != nil { // it may also have been terminated
		s.Close()
		s = nil
	}
	if s == nil {
		if s, err = in.connect(ctx); err != nil {
			return err
		}
	}
	// The statistics views hide rows from other roles without an error, so f may have verified nothing.
	if err = f(s); err == nil && s.CheckSuperuser(ctx) == session.ErrNoSuperuser {
		err = session.ErrNoSuperuser
		in.update(func(s *state) { s.Enforced, s.EnforcedAt, s.K = 0, 0, 0 })
	}
	in.mu.Lock()
	if in.idle == nil && s.Usable() && s.Database == usualDatabase { // a session in a template blocks CREATE DATABASE
		in.idle, s = s, nil
	}
	in.mu.Unlock()
	if s != nil {
		s.Close()
	}
	return err
}

func (in *instance) disconnect() {
	in.mu.Lock()
	s := in.idle
	in.idle = nil
	in.mu.Unlock()
	if s != nil {
		s.Close()
	}
}

// source returns the connection string of another node's server.
func (db database) source(node, application string) (string, error) {
	addresses, err := db.addresses(node)
	if err != nil {
		return "", err
	}
	verification, err := db.verificationOf(node)
	return db.config.Source(addresses, verification, application), err
}

// connectTo opens a session with a WAL sender on another node.
func (db database) connectTo(ctx context.Context, node string) (*session.Session, error) {
	source, err := db.source(node, "ha")
	if err != nil {
		return nil, err
	}
	return session.Open(ctx, session.WALSender(source))
}
