package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"

	"linuxha/internal/host/cadence"
)

var (
	errNoSystemd = errors.New("connect to systemd: this host does not run systemd")
	errClosed    = errors.New("connect to systemd: the daemon is stopping")
)

// pollPause is the time between two questions to systemd.
const pollPause = 100 * time.Millisecond

// call puts a question to systemd, and repeats it until there is an answer or ctx ends. systemd
// does not answer during daemon-reexec or a restart of D-Bus, and that says nothing about a unit.
func call[T any](ctx context.Context, a *Agent, question func(*dbus.Conn) (T, error)) (answer T, err error) {
	for {
		var conn *dbus.Conn
		if conn, err = a.connect(ctx); err == nil {
			answer, err = question(conn)
		}
		if !unanswered(err) || !cadence.Sleep(ctx, pollPause) {
			return answer, err
		}
	}
}

// unanswered reports whether err is a failure of the connection, as opposed to a refusal.
func unanswered(err error) bool {
	reply, isReply := errors.AsType[godbus.Error](err)
	if !isReply {
		return err != nil && err != errNoSystemd && err != errClosed
	}
	switch name := strings.TrimPrefix(reply.Name, "org.freedesktop.DBus.Error."); name {
	case "NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner", "Timeout", "TimedOut", "NoMemory", "LimitsExceeded":
		return true
	default:
		return strings.HasPrefix(name, "Spawn.") // the bus has tried to start the missing systemd
	}
}

func hasSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// connect returns the connection to systemd.
func (a *Agent) connect(ctx context.Context) (*dbus.Conn, error) {
	select {
	case a.connecting <- struct{}{}:
		defer func() { <-a.connecting }()
	case <-ctx.Done():
		return nil, fmt.Errorf("connect to systemd: %w", context.Cause(ctx))
	}
	if a.life.Err() != nil {
		return nil, errClosed
	}
	if a.conn != nil && a.conn.Connected() {
		return a.conn, nil
	}
	if !hasSystemd() {
		return nil, errNoSystemd
	}
	// The connection outlives the operation; dialling must not.
	life, hangUp := context.WithCancel(a.life)
	defer context.AfterFunc(ctx, hangUp)()
	updates, problems := make(chan *dbus.PropertiesUpdate, 256), make(chan error, 16)
	conn, err := dbus.NewWithContext(life)
	if err == nil {
		// First, because the library reads the subscriber without a lock when a signal arrives.
		conn.SetPropertiesSubscriber(updates, problems)
		err = subscribe(conn)
	}
	if err != nil {
		hangUp()
		return nil, fmt.Errorf("connect to systemd: %w", err)
	}
	go func() {
		defer hangUp()
		a.follow(conn, updates, problems)
	}()
	a.conn = conn
	return conn, nil
}

// subscribe asks systemd for its signals. systemd 257 remembers its subscribers by their names on
// the bus, which a restarted bus assigns again. So a new connection may already be subscribed.
func subscribe(conn *dbus.Conn) error {
	err := conn.Subscribe()
	if reply, _ := errors.AsType[godbus.Error](err); reply.Name == "org.freedesktop.systemd1.AlreadySubscribed" {
		return nil
	}
	return err
}

// property returns a property of a unit that is a text.
func (a *Agent) property(ctx context.Context, unit, name string) (string, error) {
	p, err := call(ctx, a, func(conn *dbus.Conn) (*dbus.Property, error) { return conn.GetUnitPropertyContext(ctx, unit, name) })
	if err != nil {
		return "", fmt.Errorf("query unit %s: %w", unit, err)
	}
	text, ok := p.Value.Value().(string)
	if !ok {
		return "", fmt.Errorf("query unit %s: %s is not a string", unit, name)
	}
	return text, nil
}

// properties returns all properties of a unit, including those of its type.
func (a *Agent) properties(ctx context.Context, unit string) (map[string]any, error) {
	all, err := call(ctx, a, func(conn *dbus.Conn) (map[string]any, error) { return conn.GetAllPropertiesContext(ctx, unit) })
	if err != nil {
		return nil, fmt.Errorf("query unit %s: %w", unit, err)
	}
	return all, nil
}

// jobs lists what systemd has queued.
func (a *Agent) jobs(ctx context.Context) ([]dbus.JobStatus, error) {
	jobs, err := call(ctx, a, func(conn *dbus.Conn) ([]dbus.JobStatus, error) { return conn.ListJobsContext(ctx) })
	if err != nil {
		return nil, fmt.Errorf("list the jobs of systemd: %w", err)
	}
	return jobs, nil
}
