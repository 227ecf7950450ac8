package postgres

import (
	"context"
	"errors"
	"strconv"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// usualDatabase is the one that the agent, pg_rewind and psql connect to.
const usualDatabase = "postgres"

var errNotReady = errors.New("the server does not accept connections")

// login returns the connection string of this node's server.
func (in *instance) login() (string, error) {
	s := in.state()
	postmaster := s.Dir.Postmaster()
	if !postmaster.Ready {
		return "", errNotReady
	}
	return conf.ConnectionString(map[string]string{
		"host": postmaster.Socket, "port": strconv.Itoa(postmaster.Port), "user": s.User, "dbname": usualDatabase,
		"application_name": "ha", "sslmode": "disable",
	}), nil
}

// open connects to this node's server, also if the usual database has been dropped.
func (in *instance) open(ctx context.Context, walSender bool) (*session.Session, error) {
	login, err := in.login()
	if err != nil {
		return nil, err
	}
	if walSender {
		login = session.WALSender(login)
	}
	s, err := session.Open(ctx, login)
	if session.NoDatabase(err) {
		return session.Open(ctx, login+" dbname=template1")
	}
	return s, err
}

// connect opens a session, also if clients have used up max_connections.
func (in *instance) connect(ctx context.Context) (*session.Session, error) {
	s, err := in.open(ctx, false)
	if session.Full(err) {
		return in.open(ctx, true)
	}
	return s, err
}

// ask calls f with a session, which stays open for the next call.
func (in *instance) ask(ctx context.Context, f func(*session.Session) error) (err error) {
	in.mu.Lock()
	s := in.idle
	in.idle = nil
	in.mu.Unlock()
	if s != nil && s.Exec(ctx, ";") != nil { // it may have been terminated
		s.Close()
		s = nil
	}
	if s == nil {
		if s, err = in.connect(ctx); err != nil {
			return err
		}
	}
	err = f(s)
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
	return db.config.Source(addresses, application), err
}

// connectTo opens a session with a WAL sender on another node.
func (db database) connectTo(ctx context.Context, node string) (*session.Session, error) {
	source, err := db.source(node, "ha")
	if err != nil {
		return nil, err
	}
	return session.Open(ctx, session.WALSender(source))
}

// connectIn opens a superuser's session in one database. The caller closes it.
func (in *instance) connectIn(ctx context.Context, database string) (*session.Session, error) {
	login, err := in.login()
	if err != nil {
		return nil, err
	}
	return session.Open(ctx, login+" "+conf.ConnectionString(map[string]string{"dbname": database}))
}
