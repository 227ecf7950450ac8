package relay

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/internal/cluster"
)

// target is the node beta, whose agent echoes what it receives.
type target struct {
	relay    *Relay
	received atomic.Int32
	broken   error

	mu      sync.Mutex
	state   *cluster.State
	changed chan struct{}
}

func newTarget() *target {
	b := &target{state: &cluster.State{}, changed: make(chan struct{})}
	b.relay = New(Options{Node: "beta", State: b.State, Receive: func(context.Context, string) (net.Conn, error) {
		if b.broken != nil {
			return nil, b.broken
		}
		b.received.Add(1)
		near, far := net.Pipe()
		go io.Copy(far, far)
		return near, nil
	}})
	return b
}

func (b *target) State() (*cluster.State, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.state, b.changed
}

func (b *target) grant(resource string, nodes ...string) {
	g := cluster.Grant{Resource: resource, Instance: resource, Role: cluster.GrantStarted}
	for _, n := range nodes {
		g.Holders = append(g.Holders, cluster.Incarnation{Node: n})
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.state = (&cluster.State{Grants: []cluster.Grant{g}}).WithConfig(cluster.Config{})
	close(b.changed)
	b.changed = make(chan struct{})
}

// dial connects from alpha for the resource mail.
func (b *target) dial(t *testing.T) (net.Conn, error) {
	source := New(Options{Node: "alpha", State: b.State, Connect: func(context.Context, string) (net.Conn, error) {
		near, far := net.Pipe()
		go b.relay.Serve(t.Context(), far, "alpha")
		return near, nil
	}})
	return source.Dial(t.Context(), "mail", "beta")
}

func (b *target) mustDial(t *testing.T) net.Conn {
	t.Helper()
	conn, err := b.dial(t)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func echo(conn net.Conn, size int) error {
	sent := bytes.Repeat([]byte("0123456789\n"), size/11)
	go conn.Write(sent)
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(conn, got); err != nil {
		return err
	}
	if !bytes.Equal(got, sent) {
		return errors.New("the bytes differ")
	}
	return nil
}

func TestRefusedWithoutItsGrant(t *testing.T) {
	for name, grant := range map[string][]string{
		"no migration":     {"mail", "alpha"},
		"another resource": {"shop", "alpha", "beta"},
		"another source":   {"mail", "gamma", "beta"},
		"another target":   {"mail", "alpha", "gamma"},
		"the reverse":      {"mail", "beta", "alpha"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newTarget()
				b.grant(grant[0], grant[1:]...)
				if _, err := b.dial(t); err == nil || err.Error() != "beta knows of no migration of mail from alpha" {
					t.Errorf("got %v", err)
				}
				if b.received.Load() != 0 {
					t.Error("the agent was reached")
				}
			})
		})
	}
}

func TestRelayedWhileTheGrantLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTarget()
		time.AfterFunc(time.Second, func() { b.grant("mail", "alpha", "beta") }) // the target lags
		conn := b.mustDial(t)
		time.Sleep(2 * setupTime)
		b.grant("mail", "alpha", "beta") // some other change
		if err := echo(conn, 1<<20); err != nil {
			t.Fatal(err)
		}
		b.grant("mail", "alpha")
		if _, err := conn.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("after the grant: %v", err)
		}
	})
}

func TestConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTarget()
		b.grant("mail", "alpha", "beta")
		b.broken = errors.New("libvirt on beta is not responding")
		for range maxConnections + 1 { // none of these keeps a place
			if _, err := b.dial(t); err == nil || err.Error() != b.broken.Error() {
				t.Fatalf("got %v", err)
			}
			synctest.Wait()
		}
		b.broken = nil
		var last net.Conn
		for range maxConnections {
			last = b.mustDial(t)
		}
		if _, err := b.dial(t); err == nil || !strings.Contains(err.Error(), "already has 4 connections") {
			t.Fatalf("got %v", err)
		}
		last.Close()
		synctest.Wait()
		b.mustDial(t)
	})
}

func TestSilentTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := New(Options{Connect: func(context.Context, string) (net.Conn, error) {
			near, _ := net.Pipe()
			return near, nil
		}})
		if _, err := source.Dial(t.Context(), "mail", "beta"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

// The clock is simulated, so the duration is exact.
func TestMigrationsShareTheBandwidth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTarget()
		b.grant("mail", "alpha", "beta")
		began := time.Now()
		var both sync.WaitGroup
		for range 2 {
			conn := b.mustDial(t)
			both.Go(func() {
				if err := echo(conn, 15_625_000); err != nil { // 125 Mbit in each direction
					t.Error(err)
				}
			})
		}
		both.Wait()
		if took := time.Since(began); took < time.Second-2*burst || took > time.Second+2*burst {
			t.Errorf("500 Mbit took %v", took)
		}
	})
}
