package dbmodel

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// roundTime is how far the clock advances in a round.
const roundTime = 50 * time.Millisecond

// Round lets every node and server take all its steps once, and a client write on every primary.
// It promotes nobody.
func (c *Cluster) Round() {
	c.Now += roundTime
	for _, name := range c.Context.Nodes {
		c.Server(name).Write()
	}
	for _, name := range c.Context.Nodes {
		for stage := range Stages {
			c.Work(name, stage)
		}
		for activity := range Activities {
			c.Server(name).Advance(activity)
		}
		c.check()
	}
}

// Schedule does a scheduler's part: it ends the epoch of a primary that has failed or is no longer
// allowed, and promotes a node that is ready.
func (c *Cluster) Schedule() {
	r := c.Record
	if p := r.Primary.Node; r.Phase == replication.Serving && !c.Server(p).IsPrimary() || r.IsOpen() && !c.allowed(p) {
		c.Server(p).Shutdown()
		c.Close()
	}
	if ready := c.Record.Verdict(c.Context).Ready; len(ready) > 0 {
		_ = c.Open(ready[0]) // Settle notices if this keeps failing
	}
}

func (c *Cluster) allowed(name string) bool {
	return slices.Contains(c.Context.Nodes, name) && !slices.Contains(c.Context.NeverPrimary, name)
}

// Settle runs rounds and the scheduler until the database is healthy on the nodes that are up, or
// returns what is wrong after five seconds.
func (c *Cluster) Settle() error {
	var err error
	for end := c.Now + 5*time.Second; c.Now < end && c.err == nil; {
		c.Schedule()
		c.Round()
		if err = c.healthy(); err == nil {
			break
		}
	}
	if c.err != nil {
		return c.err
	}
	return err
}

func (c *Cluster) healthy() error {
	var up []string
	for _, name := range c.Context.Nodes {
		if c.Context.Presence[name] == replication.Up && c.nodes[name].problem == "" {
			up = append(up, name)
		}
	}
	return c.Healthy(c.Record, c.Context.Policy, up)
}

// Healthy returns an error unless the record's primary is the only one on these nodes, the others
// follow it, and the set in force is the one that the policy asks for.
func (db *Database) Healthy(r replication.Record, p replication.Policy, nodes []string) error {
	primary := db.Server(r.Primary.Node)
	if r.Phase != replication.Serving || !primary.IsPrimary() {
		return fmt.Errorf("the database has no primary: %+v", r)
	}
	var members []string
	for _, name := range nodes {
		s := db.Server(name)
		if s == primary {
			continue
		}
		if s.process == nil || s.receiver != (link{primary.node, r.Member(name).Name(r.Epoch)}) || s.stranded || !s.Has(r.Floor) || !primary.Has(s.Position()) {
			return fmt.Errorf("%s does not follow %s: %+v", name, primary.node, s.Inspect())
		}
		if !slices.Contains(p.NeverPrimary, name) {
			members = append(members, name)
		}
	}
	if len(members) < p.SynchronousMin {
		return nil // commits wait, as they should
	}
	set := r.Set()
	if len(r.Sets) > 1 || primary.enforced.serial != set.Serial || set.K != min(p.Synchronous, len(members)) || !slices.Equal(set.Nodes(), members) {
		return fmt.Errorf("the sets are %+v, with %d in force, but %v should confirm", r.Sets, primary.enforced.serial, members)
	}
	for _, commit := range db.lastCommits() {
		if !primary.Has(commit) {
			return fmt.Errorf("the primary lacks the acknowledged commit at %s", commit)
		}
	}
	return nil
}
