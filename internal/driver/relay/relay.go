// Package relay carries a live migration from the agent on its source to the agent on its target.
// The target admits a connection only while a grant names both nodes.
package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"linuxha/internal/cluster"
)

const (
	// maxConnections bounds the connections of one migration.
	maxConnections = 4
	// grantWait is how long the target waits to learn of a grant that the source acts on already.
	grantWait = 3 * time.Second
	// setupTime bounds everything before the first relayed byte.
	setupTime = 10 * time.Second
	maxLine   = 4096
)

// Options connect a Relay to its daemon.
type Options struct {
	Node string
	// State returns the committed state, and a channel that is closed when that may have changed.
	State func() (*cluster.State, <-chan struct{})
	// Connect opens an authenticated connection that the target passes to its Serve.
	Connect func(ctx context.Context, target string) (net.Conn, error)
	// Receive opens the local end of an admitted connection.
	Receive func(ctx context.Context, resource string) (net.Conn, error)
}

// Relay is one node's end of all migrations, which share one bandwidth limit.
type Relay struct {
	o     Options
	pacer pacer

	mu   sync.Mutex
	open map[string]int // admitted connections, by resource
}

// New returns a Relay. It has nothing to close.
func New(o Options) *Relay {
	r := &Relay{o: o, open: map[string]int{}}
	r.pacer.megabits = func() int {
		state, _ := o.State()
		return state.Agreed().MigrationBandwidth
	}
	return r
}

// A connection begins with one line of JSON in each direction.
type (
	request struct {
		Resource string `json:"resource"`
	}
	answer struct {
		Error string `json:"error,omitempty"`
	}
)

// Dial connects to the agent of a resource on the target of its migration. ctx bounds only that.
func (r *Relay) Dial(ctx context.Context, resource, target string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	conn, err := r.o.Connect(ctx, target)
	if err != nil {
		return nil, fmt.Errorf("cannot connect to %s: %w", target, err)
	}
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	var a answer
	if err = json.NewEncoder(conn).Encode(request{resource}); err == nil {
		err = readLine(conn, &a)
	}
	if !keep() {
		err = context.Cause(ctx)
	}
	switch {
	case err != nil:
		err = fmt.Errorf("%s did not accept the migration: %w", target, err)
	case a.Error != "":
		err = errors.New(a.Error)
	default:
		return r.pacer.limit(conn), nil
	}
	conn.Close()
	return nil, err
}

// Serve relays a connection from the node source until either end closes it, the grant ends or
// ctx does. It closes conn, and returns why it refused or cut it.
func (r *Relay) Serve(ctx context.Context, conn net.Conn, source string) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	defer conn.Close()
	context.AfterFunc(ctx, func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(setupTime))
	var q request
	if err := readLine(conn, &q); err != nil {
		return err
	}
	refuse := func(err error) error {
		return errors.Join(err, json.NewEncoder(conn).Encode(answer{err.Error()}))
	}
	if err := r.admit(ctx, q.Resource, source); err != nil {
		return refuse(err)
	}
	defer r.leave(q.Resource)
	limited, cancel := context.WithTimeout(ctx, setupTime/2)
	local, err := r.o.Receive(limited, q.Resource)
	cancel()
	if err != nil {
		return refuse(err)
	}
	defer local.Close()
	if err := json.NewEncoder(conn).Encode(answer{}); err != nil {
		return err
	}
	conn.SetDeadline(time.Time{})

	remote := r.pacer.limit(conn)
	var copying sync.WaitGroup
	copying.Go(func() { io.Copy(local, remote); end() })
	copying.Go(func() { io.Copy(remote, local); end() })
	revoked := r.await(ctx, q.Resource, source, false)
	local.Close()
	remote.Close()
	copying.Wait()
	if revoked {
		return fmt.Errorf("the grant to migrate %s has ended, or this node is shutting down", q.Resource)
	}
	return nil
}

// admit counts a connection, which leave undoes, or returns why it is refused.
func (r *Relay) admit(ctx context.Context, resource, source string) error {
	ctx, cancel := context.WithTimeout(ctx, grantWait)
	defer cancel()
	if !r.await(ctx, resource, source, true) {
		return fmt.Errorf("%s knows of no migration of %.60s from %s", r.o.Node, resource, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open[resource] >= maxConnections {
		return fmt.Errorf("%s already has %d connections for the migration of %s", r.o.Node, maxConnections, resource)
	}
	r.open[resource]++
	return nil
}

func (r *Relay) leave(resource string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open[resource]--; r.open[resource] == 0 {
		delete(r.open, resource)
	}
}

// await waits until a migration to this node is granted, or until it is not. It returns false if
// ctx ends first.
func (r *Relay) await(ctx context.Context, resource, source string, granted bool) bool {
	for {
		state, changed := r.o.State()
		from, to := state.MigrationOf(resource)
		self := state.Member(r.o.Node)
		leaving := self != nil && self.State == cluster.NodeLeaving // it would stop the guest on arrival
		if (from == source && to == r.o.Node && !leaving) == granted {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// readLine decodes a line of JSON. It reads single bytes, because what follows is not its own.
func readLine(conn net.Conn, into any) error {
	line := make([]byte, maxLine)
	for i := range line {
		if _, err := io.ReadFull(conn, line[i:i+1]); err != nil {
			return err
		}
		if line[i] == '\n' {
			return json.Unmarshal(line[:i], into)
		}
	}
	return fmt.Errorf("the first line is longer than %d bytes", maxLine)
}
