package dbmodel

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// Cluster runs drivers on a model database, with the least that package replication asks of its
// caller. Nobody is fenced: a node that is declared lost goes on with the record that it last saw.
type Cluster struct {
	*Database
	Now   time.Duration
	Trace io.Writer // may be nil

	nodes map[string]*node
	view  // the newest committed state
	err   error
}

// view is a committed state.
type view struct {
	Record  replication.Record
	Context replication.Context
}

type node struct {
	driver  replication.Driver
	off     bool // it has no power
	cut     bool // it is cut off from the log
	blocked bool // it is cut off from replication
	view    view
	report  *replication.Report // taken, and not yet given to the driver
	order   *replication.Order  // given, and not yet carried out
	changes []replication.Change
	problem string
}

// NewCluster returns a cluster whose nodes are up and have empty directories.
func NewCluster(p replication.Policy) *Cluster {
	c := &Cluster{Database: New(), nodes: map[string]*node{}}
	c.Reaches = func(a, b string) bool { return !c.nodes[a].blocked && !c.nodes[b].blocked }
	c.Configure(p)
	return c
}

// Configure changes the policy. Nodes that are new to the cluster come up.
func (c *Cluster) Configure(p replication.Policy) {
	c.note("policy %+v", p)
	c.Context.Policy = p
	c.commit(c.Record)
	for _, name := range p.Nodes {
		if c.nodes[name] == nil {
			c.nodes[name] = &node{}
			c.Boot(name)
		}
	}
}

// Err returns the first violation of a check.
func (c *Cluster) Err() error { return c.err }

// Problem returns what a node's driver last complained of.
func (c *Cluster) Problem(name string) string { return c.nodes[name].problem }

// Crash cuts a node's power. The log does not know yet.
func (c *Cluster) Crash(name string) {
	c.note("%s crashes", name)
	c.Server(name).Stop()
	c.nodes[name].off = true
}

// Declare commits a node's presence, and closes the epoch if that ends its primary.
func (c *Cluster) Declare(name string, p replication.Presence) {
	c.note("%s has presence %d", name, p)
	c.Context.Presence = maps.Clone(c.Context.Presence)
	if c.Context.Presence == nil {
		c.Context.Presence = map[string]replication.Presence{}
	}
	c.Context.Presence[name] = p
	if p != replication.Up && name == c.Record.Primary.Node {
		c.Record = c.Record.Close()
	}
	c.commit(c.Record)
}

// Boot starts a node's host anew, and its instance.
func (c *Cluster) Boot(name string) {
	c.Crash(name)
	c.Declare(name, replication.Off)
	c.Declare(name, replication.Up)
	*c.nodes[name] = node{driver: replication.Driver{Node: name}, view: c.view}
	c.Server(name).Start()
}

// Isolate cuts a node off from the log, which declares it lost. Its server goes on.
func (c *Cluster) Isolate(name string) {
	c.nodes[name].cut = true
	c.Declare(name, replication.Lost)
}

// Block cuts a node off from replication, or ends that.
func (c *Cluster) Block(name string, blocked bool) {
	c.note("%s blocked: %v", name, blocked)
	c.nodes[name].blocked = blocked
}

// Close closes the epoch.
func (c *Cluster) Close() {
	c.note("close")
	c.commit(c.Record.Close())
}

// Open grants the promoted role.
func (c *Cluster) Open(name string) error {
	r, err := c.Record.Open(name, c.Context)
	if err == nil && !c.Record.IsOpen() {
		c.note("open on %s: %+v", name, r)
		if c.Record.Accepted != "" {
			c.Forgive(name)
		}
		c.commit(r)
	}
	return err
}

// Apply commits a change.
func (c *Cluster) Apply(change replication.Change) error {
	r, err := c.Record.Apply(change, c.Context)
	c.note("apply %+v: %v", change, err)
	c.commit(r)
	return err
}

// Restore replaces the record with an older one.
func (c *Cluster) Restore(r replication.Record) { c.commit(r.Doubt()) }

func (c *Cluster) commit(r replication.Record) {
	c.Record = r.Observe(c.Context)
	c.check()
}

func (c *Cluster) check() {
	if c.err == nil {
		c.err = c.Check(c.Record)
	}
}

// Stages is the number of stages in a node's loop.
const Stages = 5

// Work lets a node do one stage of its loop, chosen by any number. Other nodes can act between any two.
func (c *Cluster) Work(name string, stage int) {
	n, s := c.nodes[name], c.Server(name)
	if n.off {
		return
	}
	switch stage %= Stages; {
	case stage == 0 && !n.cut:
		n.view = c.view
	case stage == 1 && n.order == nil:
		rep := s.Inspect()
		n.report = &rep
	case stage == 2 && n.report != nil:
		c.decide(name, n)
	case stage == 3 && n.order != nil:
		err := s.Execute(*n.order)
		c.note("%s: %+v: %v", name, *n.order, err)
		if err != nil && n.order.Kind == replication.Promote && n.order.Epoch == c.Record.Epoch {
			c.Close()
		}
		n.order = nil
		c.check()
	case stage == 4 && len(n.changes) > 0 && !n.cut:
		_ = c.Apply(n.changes[0]) // the driver tries again
		n.changes = n.changes[1:]
	}
}

func (c *Cluster) decide(name string, n *node) {
	r, rep := n.view.Record, *n.report
	n.report = nil
	if o, err := r.Promotion(name); err == nil && r.Phase == replication.Granted && rep.Role != replication.Primary {
		n.order = &o
		return
	}
	if !slices.Contains(n.view.Context.Nodes, name) {
		return
	}
	step := n.driver.Next(r, n.view.Context, rep, c.Now)
	n.order, n.problem = step.Order, step.Problem
	if step.Change != nil && len(n.changes) < 3 {
		n.changes = append(n.changes, *step.Change)
	}
}

func (c *Cluster) note(format string, args ...any) {
	if c.Trace != nil {
		fmt.Fprintf(c.Trace, "%8.2f %s\n", c.Now.Seconds(), fmt.Sprintf(format, args...))
	}
}
