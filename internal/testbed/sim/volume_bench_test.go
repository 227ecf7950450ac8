package sim

import (
	"errors"
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
	"linuxha/internal/testbed/drbdmodel"
)

// bench has the real record and two real drivers on the model of DRBD, without cores. A script takes
// the place of the leader and of the clock, so it can choose an order of steps that a world would
// produce only by rare chance. Every step ends with the check for a lost write.
type bench struct {
	t      *testing.T
	mirror *drbdmodel.Mirror
	record volume.Record
	a, b   *benchNode

	promoted *benchNode // has the promoted grant
	now      time.Duration

	commitsTimeOut bool            // proposals are neither accepted nor refused, and are kept in late
	late           []volume.Change // may still be committed
	questionsFail  bool            // the daemons do not reach each other
}

type benchNode struct {
	*drbdmodel.Node
	bench  *bench
	peer   *benchNode
	driver volume.Driver
	off    bool
}

// newBench returns a whole mirror whose primary is a.
func newBench(t *testing.T) *bench {
	x := &bench{t: t, record: createdRecord()}
	x.mirror = drbdmodel.New(x.record)
	x.a = &benchNode{Node: x.mirror.Nodes[0], bench: x}
	x.b = &benchNode{Node: x.mirror.Nodes[1], bench: x, peer: x.a}
	x.a.peer = x.b
	x.recover()
	return x
}

func (x *bench) check() {
	x.t.Helper()
	if err := x.mirror.Check(); err != nil {
		x.t.Fatalf("lost write: %v; the record is %+v", err, x.record)
	}
}

// commit is the log.
func (x *bench) commit(change volume.Change) (err error) {
	ctx := volume.Context{Promoted: x.promoted != nil && x.promoted.Name == change.Node, Configured: true}
	x.record, err = volume.Apply(x.record, change, ctx)
	return err
}

// endGrant ends the promoted grant, whatever its holder does.
func (x *bench) endGrant() {
	x.promoted = nil
	if x.record.Primary != "" {
		x.record = volume.EndPrimary(x.record)
	}
}

// runKernels lets both kernels do all that they can.
func (x *bench) runKernels() {
	x.t.Helper()
	for range 4 {
		for activity := range drbdmodel.Activities {
			x.a.kernel(activity)
			x.b.kernel(activity)
		}
	}
}

// loseConnection breaks the connection, and lets both nodes notice that.
func (x *bench) loseConnection() {
	x.t.Helper()
	x.mirror.BreakSession()
	x.a.kernel(drbdmodel.NoticesLoss, drbdmodel.CallsHandler)
	x.b.kernel(drbdmodel.NoticesLoss, drbdmodel.CallsHandler)
}

// recover ends all faults, and does what the cluster would do until the mirror is whole and serves.
func (x *bench) recover() {
	x.t.Helper()
	x.commitsTimeOut, x.questionsFail, x.mirror.Stalled = false, false, false
	for range 30 {
		x.now += volume.MaxBackoff
		for _, n := range []*benchNode{x.a, x.b} {
			n.off = false
			n.repair()
			n.drive(volume.Maintain)
			x.runKernels()
		}
		if volume.IsWhole(x.record) && x.mirror.IsSynchronised() && x.promoted != nil && x.promoted.Write() {
			return
		}
	}
	x.t.Fatalf("the mirror does not recover: %+v, %+v, %+v", x.record, x.a.Status(), x.b.Status())
}

// repair gives the node the operations that the scheduler would plan for it.
func (n *benchNode) repair() {
	x := n.bench
	x.t.Helper()
	condition, _ := volume.Monitor(x.record, n.Name, n.Status())
	isStalePrimary := n.Status().Primary && (x.promoted != n || x.record.Primary != n.Name)
	if condition == volume.FailedAsPrimary || condition == volume.FailedAsSecondary || isStalePrimary {
		n.drive(volume.Stop)
	}
	if x.promoted == n && !n.Status().Primary {
		x.endGrant()
	}
	n.drive(volume.Start)
	if x.promoted == nil && volume.MayPromote(x.record, n.Name) {
		n.takeOver()
	}
}

func (n *benchNode) view() volume.View {
	x := n.bench
	return volume.View{Record: x.record, Node: n.Name, Promoted: x.promoted == n, PeerLost: n.peer.off, CanCommit: true, Now: x.now}
}

// step lets the driver take one step.
func (n *benchNode) step(goal volume.Goal) volume.Step {
	n.bench.t.Helper()
	step := n.driver.Next(goal, n.view(), n.Node)
	n.carryOut(step)
	return step
}

func (n *benchNode) carryOut(step volume.Step) {
	x := n.bench
	x.t.Helper()
	switch {
	case step.Kind == volume.Act:
		_ = n.driver.Perform(n.Node) // the next step follows from an error
	case step.Kind == volume.Propose && x.commitsTimeOut:
		x.late = append(x.late, step.Change)
		n.driver.Committed(errors.New("timed out"))
	case step.Kind == volume.Propose:
		n.driver.Committed(x.commit(step.Change))
	case step.Kind == volume.AskPeer && (x.questionsFail || n.peer.off):
		n.driver.Answered(volume.Answer{})
	case step.Kind == volume.AskPeer:
		n.driver.Answered(n.peer.driver.Answer(n.peer.Node))
	}
	x.check()
}

// drive lets the driver work until it waits or the operation ends. It gives up on an endless loop,
// which only a mutation causes.
func (n *benchNode) drive(goal volume.Goal) volume.Step {
	n.bench.t.Helper()
	for range 20 {
		step := n.step(goal)
		if step.Kind == volume.Wait || step.Kind == volume.Done || step.Kind == volume.Fail {
			return step
		}
	}
	return volume.Step{}
}

func (n *benchNode) kernel(activities ...drbdmodel.Activity) {
	n.bench.t.Helper()
	for _, activity := range activities {
		n.Advance(activity)
		n.bench.check()
	}
}

// write is a client's attempt, after the kernel has processed the handler's exit code.
func (n *benchNode) write() {
	n.bench.t.Helper()
	n.kernel(drbdmodel.Thaws)
	n.Write()
	n.bench.check()
}

// takeOver gives the node the promoted grant whatever the record says, and tries to promote it.
func (n *benchNode) takeOver() volume.Step {
	n.bench.t.Helper()
	n.bench.promoted = n
	step := n.drive(volume.Promote)
	n.write()
	return step
}

// crash takes the node's power. The cluster learns that it is off.
func (n *benchNode) crash() {
	n.PowerOff()
	n.driver, n.off = volume.Driver{}, true
	if n.bench.promoted == n {
		n.bench.endGrant()
	}
}

// reboot crashes the node, and starts its instance again.
func (n *benchNode) reboot() {
	n.bench.t.Helper()
	n.crash()
	n.off = false
	n.drive(volume.Start)
}
