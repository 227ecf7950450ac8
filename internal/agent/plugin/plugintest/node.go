// Package plugintest has a fake plugin.Node, with which a feature is tested without a daemon.
package plugintest

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Boot is the boot id of every fake node.
const Boot = "boot"

// Node is a daemon whose log is committed at once. It applies commands with the real State.Apply.
type Node struct {
	// Notified receives the notices. If it is nil, they are dropped.
	Notified func(event.Notice)
	// Peers has the servers that Dial reaches, by node and protocol.
	Peers map[string]map[string]plugin.Server

	mu      sync.Mutex
	state   *cluster.State
	local   *event.Local
	changed chan struct{}
	woken   map[plugin.Loop]int
}

// New returns a node that has quorum and may report. All members are online, and the first is this node.
func New(self string, others ...string) *Node {
	state := &cluster.State{Format: cluster.Format, Index: 1, Lineage: cluster.Lineage{ID: "test"}}
	for _, name := range append([]string{self}, others...) {
		incarnation := cluster.Incarnation{Node: name, Counter: 1, Boot: Boot}
		state.Members = append(state.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Incarnation: incarnation, Reported: true})
	}
	slices.SortFunc(state.Members, func(a, b cluster.Member) int { return strings.Compare(a.Name, b.Name) })
	local := &event.Local{Node: self, Incarnation: state.Member(self).Incarnation, Quorate: true}
	return &Node{state: state, local: local, changed: make(chan struct{}), woken: map[plugin.Loop]int{}}
}

// Change publishes changed copies of the state and of this node's view. Only the list of members is
// copied with them, so change must replace any other slice instead of writing to it.
func (n *Node) Change(change func(*cluster.State, *event.Local)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	state, local := *n.state, *n.local
	state.Members = slices.Clone(state.Members)
	change(&state, &local)
	n.state, n.local = &state, &local
	n.signal()
}

// Configure publishes a new revision of the configuration.
func (n *Node) Configure(cfg cluster.Config) {
	n.Change(func(state *cluster.State, _ *event.Local) {
		*state = *state.WithConfig(cfg)
		state.Revision++
	})
}

// SetQuorate gives the node quorum, or takes it away.
func (n *Node) SetQuorate(quorate bool) {
	n.Change(func(_ *cluster.State, local *event.Local) { local.Quorate = quorate })
}

// Self returns this node's member in the present state.
func (n *Node) Self() *cluster.Member {
	state, local := n.State()
	return state.Member(local.Node)
}

// Woken returns how often a loop has been woken.
func (n *Node) Woken(loop plugin.Loop) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.woken[loop]
}

// signal wakes the readers of Changed. The caller holds the mutex.
func (n *Node) signal() {
	close(n.changed)
	n.changed = make(chan struct{})
}

func (n *Node) State() (*cluster.State, *event.Local) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state, n.local
}

func (n *Node) Changed() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

func (n *Node) AwaitApplied(ctx context.Context, index uint64) {
	for ctx.Err() == nil {
		changed := n.Changed()
		if state, _ := n.State(); state.Index > index {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (n *Node) Commit(_ context.Context, commands ...cluster.Command) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.local.CanCommit() {
		return errors.New("no quorum")
	}
	for i := range commands {
		if cluster.PermissionFor(&commands[i], n.local.Incarnation) == cluster.RequestNever {
			return errors.New("only the leader may propose this command")
		}
	}
	entry := &cluster.Entry{Version: cluster.Format, Time: time.Now(), Proposer: n.local.Incarnation, Commands: commands, Atomic: true}
	state, rejections := n.state.Apply(n.state.Index+1, entry)
	n.state = state
	n.signal()
	for _, rejection := range rejections {
		if rejection != nil {
			return errors.New(rejection.Text)
		}
	}
	return nil
}

func (n *Node) Report(ctx context.Context, state *cluster.State, commands []cluster.Command) bool {
	_, local := n.State()
	if len(commands) == 0 || plugin.ReportingMember(state, local) == nil {
		return false
	}
	return n.Commit(ctx, commands...) == nil
}

func (n *Node) Wake(loop plugin.Loop) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.woken[loop]++
}

func (n *Node) Notify(notice event.Notice) {
	if n.Notified != nil {
		n.Notified(notice)
	}
}

func (n *Node) Dial(ctx context.Context, to *cluster.Member, protocol string) (net.Conn, error) {
	if to == nil || n.Peers[to.Name][protocol] == nil {
		return nil, errors.New("connection refused")
	}
	_, local := n.State()
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		n.Peers[to.Name][protocol](context.WithoutCancel(ctx), far, local.Node)
	}()
	return near, nil
}
