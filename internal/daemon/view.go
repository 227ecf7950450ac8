package daemon

import (
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/standby"
	"linuxha/internal/view/status"
)

// view is what readers see: the newest applied state and the node's own view of
// the world, both read-only.
type view struct {
	settings *Settings

	mu      sync.Mutex
	state   *cluster.State
	local   *event.Local
	localAt time.Time
	changed chan struct{}

	deriving sync.Mutex // guards derived; the loop never takes it
	derived  status.Cache

	formerQuorum atomic.Pointer[time.Time] // see Daemon.formerQuorum
}

func (v *view) init(s *Settings) {
	v.settings, v.changed = s, make(chan struct{})
	v.forget()
}

// forget begins anew with a core that knows nothing yet but what it is called.
func (v *view) forget() {
	v.set(func() {
		v.state, v.local = &cluster.State{Config: cluster.Config{Name: v.settings.Cluster}}, &event.Local{Node: v.settings.Node, Contact: -1}
	})
}

func (v *view) setState(s *cluster.State) { v.set(func() { v.state = s }) }
func (v *view) setLocal(l *event.Local)   { v.set(func() { v.local, v.localAt = l, time.Now() }) }

func (v *view) set(change func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	change()
	close(v.changed)
	v.changed = make(chan struct{})
}

// State returns the applied state and this node's own view. Before there are any they
// hold names only. Both are read-only.
func (d *Daemon) State() (*cluster.State, *event.Local) {
	d.view.mu.Lock()
	defer d.view.mu.Unlock()
	return d.view.state, aged(d.view.state, d.view.local, time.Since(d.view.localAt))
}

// aged corrects the view of a loop that has stalled beyond its lease. Nothing may fence this node, so
// its health checks and claims have to end by themselves, as its gates do.
func aged(s *cluster.State, local *event.Local, age time.Duration) *event.Local {
	const refresh = 2 * time.Second // a running loop replaces its view well within this
	if !local.Quorate || age < refresh || len(s.Agreed().Revocable()) == 0 || age < refresh+s.Lease() {
		return local
	}
	stale := *local
	stale.Quorate, stale.ClosedGates = false, s.Agreed().Revocable()
	return &stale
}

// View returns the status of State. The caller's goroutine derives it, so the loop must not call it.
func (d *Daemon) View() *status.View {
	d.view.deriving.Lock()
	defer d.view.deriving.Unlock()
	state, local := d.State()
	if local.StandbyEnded {
		state = standby.Lifted(state, local.Node)
	}
	v := d.view.derived.Of(d.withOwnFindings(state, local), local, time.Now())
	// A daemon that has never had quorum would go by the last event, which may be weeks older.
	if t := d.view.formerQuorum.Load(); t != nil && local.Contact < 0 && !v.AsOf.IsZero() && t.After(v.AsOf) {
		v.AsOf = t.UTC()
	}
	return v
}

// Changed is closed when what State returns next changes.
func (d *Daemon) Changed() <-chan struct{} {
	d.view.mu.Lock()
	defer d.view.mu.Unlock()
	return d.view.changed
}

// withOwnFindings adds what this node has found and cannot commit.
func (d *Daemon) withOwnFindings(state *cluster.State, local *event.Local) *cluster.State {
	if l := d.coreRun.Load(); l != nil && !local.CanCommit() {
		return l.serving.WithOwnFindings(state, local)
	}
	return state
}
