package dbmodel

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// Seeds is the number of runs that the tests make by default.
const Seeds = 200

// explorer interleaves the steps of a cluster at random, and injects faults.
type explorer struct {
	*Cluster
	rng       *rand.Rand
	names     []string
	snapshots map[string]Disk
	mayLose   bool // disks may be emptied or set back
	mayForget bool // or else the log may lose entries
	backup    replication.Record
	lost      bool // a copy or a part of the log is gone, so that the database may need an administrator
}

// Explore makes the random run of a seed. It checks the invariant at every step. At the end all nodes
// return, and the database must recover and acknowledge commits, without an administrator unless a
// copy or a part of the log was destroyed. It returns the last record.
func Explore(seed uint64, trace io.Writer) (replication.Record, error) {
	rng := rand.New(rand.NewPCG(seed, 0))
	e := &explorer{rng: rng, snapshots: map[string]Disk{}, mayLose: rng.IntN(3) == 0}
	e.mayForget = !e.mayLose && rng.IntN(4) == 0
	e.names = []string{"a", "b", "c", "d", "e"}[:[]int{2, 3, 3, 3, 4, 5}[rng.IntN(6)]]
	e.Cluster = NewCluster(e.policy())
	e.Trace = trace
	e.note("policy %+v", e.Context.Policy)
	faultEvery := 30 << rng.IntN(4)
	for i := 0; i < 4000 && e.err == nil; i++ {
		if name := e.names[rng.IntN(len(e.names))]; rng.IntN(faultEvery) == 0 {
			e.fault(name)
		} else {
			e.step(name)
		}
	}
	if e.err != nil {
		return e.Record, e.err
	}
	err := e.recover()
	return e.Record, err
}

func (e *explorer) policy() replication.Policy {
	p := replication.Policy{Nodes: e.names, Synchronous: 1 + e.rng.IntN(len(e.names))/2}
	if len(e.names) > 2 && e.rng.IntN(5) == 0 {
		p.NeverPrimary = []string{e.names[e.rng.IntN(len(e.names))]}
	}
	if e.rng.IntN(4) == 0 {
		p.SynchronousMin = 1
	}
	return p
}

func (e *explorer) step(name string) {
	n := e.nodes[name]
	switch roll := e.rng.IntN(40); {
	case roll < 2:
		e.Server(name).Write()
	case roll < 10:
		e.Server(name).Advance(e.rng.IntN(Activities))
	case roll < 24:
		e.Work(name, e.rng.IntN(Stages))
	case roll < 34:
		for stage := range Stages {
			e.Work(name, stage)
		}
	case roll < 36:
		for activity := range Activities {
			e.Server(name).Advance(activity)
		}
	case roll < 37:
		e.Now += time.Duration(e.rng.IntN(600)) * time.Millisecond
	case roll < 39:
		_ = e.Open(name) // refused unless it is safe
	case e.rng.IntN(4) > 0:
	case n.off && e.Context.Presence[name] != replication.Off && e.rng.IntN(2) == 0:
		e.Declare(name, replication.Off)
	case n.off:
		e.Boot(name)
	case n.cut || n.blocked:
		e.reconnect(name)
	default:
		e.Schedule()
	}
	e.check()
}

func (e *explorer) reconnect(name string) {
	n := e.nodes[name]
	e.Block(name, false)
	if e.Context.Presence[name] != replication.Up {
		e.Declare(name, replication.Up)
	}
	n.cut = false
}

func (e *explorer) fault(name string) {
	if e.rng.IntN(3) == 0 && e.Record.IsOpen() {
		name = e.Record.Primary.Node
	}
	n, s := e.nodes[name], e.Server(name)
	switch e.rng.IntN(14) {
	case 0, 1:
		e.Crash(name)
	case 2:
		e.note("the server on %s dies", name)
		s.Stop()
	case 3, 4:
		e.Block(name, true)
	case 5, 6:
		e.Isolate(name)
	case 7:
		e.Close()
	case 8:
		n.driver, n.changes = replication.Driver{Node: name}, nil
	case 9:
		p := e.policy()
		if len(p.Nodes) > 2 && !e.mayForget && e.rng.IntN(2) == 0 {
			p.Nodes = slices.DeleteFunc(slices.Clone(p.Nodes), func(other string) bool { return other == name })
		}
		if e.Record.System != "" { // a second founder would find the first one's data, and wait
			e.Configure(p)
		}
	case 10:
		e.Now += 10 * time.Second
		e.snapshots[name] = s.Disk
	default:
		if e.mayLose && e.Record.System != "" {
			e.destroy(name)
		} else if e.mayForget {
			e.forget()
		}
	}
}

// forget saves the record, or cuts the power of all nodes and returns to the saved one.
func (e *explorer) forget() {
	if e.backup.System == "" {
		e.backup = e.Record
		return
	}
	for _, name := range e.names {
		e.Crash(name)
	}
	e.note("the log returns to %+v", e.backup)
	e.Restore(e.backup)
	e.backup, e.lost = replication.Record{}, true
}

// destroy makes a copy useless in a way that the rules can notice.
func (e *explorer) destroy(name string) {
	s := e.Server(name)
	old, saved := e.snapshots[name]
	flushed := e.Record.Copies[name].Flushed
	switch roll := e.rng.IntN(4); {
	case roll == 0:
		e.note("%s is emptied", name)
		e.Crash(name)
		s.Wipe()
	case roll == 1 && saved && !flushed.IsZero() && !old.Has(flushed) && (old.system == "" || old.system == e.Record.System):
		e.note("%s is set back to %s", name, old.Position())
		e.Crash(name)
		s.Disk = old
	case roll == 2:
		_ = e.Apply(e.Record.RequestRebuild(name)) // refused without a primary
	case roll == 3 && s.IsPrimary():
		e.note("%s removes its WAL", name)
		s.Recycle()
	default:
		return
	}
	e.lost = true
}

// recover ends all faults, in a random order, and waits for the database.
func (e *explorer) recover() error {
	e.note("the faults are over")
	p := e.Context.Policy
	p.Nodes, p.NeverPrimary = e.names, nil
	e.Configure(p)
	for _, i := range e.rng.Perm(len(e.names)) {
		if name := e.names[i]; e.nodes[name].off {
			e.Boot(name)
		} else {
			e.reconnect(name)
		}
		for range e.rng.IntN(5) {
			e.Schedule()
			e.Round()
		}
	}
	err := e.settleTwice()
	if err != nil && e.err == nil && e.lost && !e.Record.Verdict(e.Context).Safe() {
		if !slices.ContainsFunc(e.names, func(name string) bool { return e.Apply(e.Record.AcceptLoss(name)) == nil }) {
			return nil // no usable copy is left
		}
		err = e.settleTwice()
	}
	if err != nil {
		return fmt.Errorf("%w (%s)", err, e.Record.Verdict(e.Context))
	}
	before := e.Commits()
	e.Round()
	if e.Round(); e.Commits() == before {
		return errors.New("the database acknowledges no commits")
	}
	return e.err
}

// settleTwice lets the orders and changes from the time of the faults take effect first.
func (e *explorer) settleTwice() error {
	for range 10 {
		e.Schedule()
		e.Round()
	}
	return e.Settle()
}
