package sim

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
	"linuxha/internal/testbed/drbdmodel"
	"linuxha/internal/testbed/tier"
)

// volumeRules has one scenario for each condition of SAFETY.md#volumes. Each begins with a whole mirror whose
// primary is a, and loses a write if its condition is removed.
var volumeRules = []struct {
	name string
	play func(x *bench, a, b *benchNode)
}{
	// Frozen writes are released only after a commit.
	{"commit", func(x *bench, a, b *benchNode) {
		x.loseConnection()
		x.commitsTimeOut = true
		a.drive(volume.Maintain)
		a.write()
		a.crash()
		x.commitsTimeOut = false
		b.takeOver()
	}},
	// Only a current copy is promoted.
	{"current", func(x *bench, a, b *benchNode) {
		x.loseConnection()
		a.drive(volume.Maintain)
		a.write()
		a.crash()
		b.takeOver()
	}},
	// A primary without a disk does not become alone.
	{"disk", func(x *bench, a, b *benchNode) {
		a.LoseDisk()
		a.write()
		x.loseConnection()
		a.drive(volume.Maintain)
		a.reboot()
		a.takeOver()
	}},
	// A primary disconnects before it becomes alone.
	{"disconnect", outliveOwnDisk},
	// Reconnect ends every start.
	{"reconnect-start", func(x *bench, a, b *benchNode) {
		a.LoseDisk()
		a.write()
		a.reboot()
		a.takeOver()
	}},
	// Reconnect precedes every connection.
	{"reconnect-connect", outliveOwnDisk},
	// Reconnect precedes a resize, whose resync can end without a call of the handler.
	{"reconnect-grow", func(x *bench, a, b *benchNode) {
		a.drive(volume.Grow)
		b.kernel(drbdmodel.BeginsResync, drbdmodel.FinishesResync)
		x.loseConnection()
		a.write()
		a.crash()
		b.takeOver()
	}},
	// Reconnect also concerns the peer, which becomes UpToDate if the sender loses its disk.
	{"reconnect-both", func(x *bench, a, b *benchNode) {
		a.DisconnectGracefully()
		a.write()
		a.reboot()
		a.LoseDisk()
		a.kernel(drbdmodel.ShakesHands)
		b.takeOver()
	}},
	// A copy that is alone does not connect to a primary that was wrongly taken for off.
	{"peer-secondary", func(x *bench, a, b *benchNode) {
		x.endGrant()
		b.takeOver()
		b.drive(volume.Maintain)
		b.LoseDisk()
		b.drive(volume.Demote)
		x.runKernels()
	}},
	// A peer is not confirmed by what a node remembers of a former connection.
	{"connecting", func(x *bench, a, b *benchNode) {
		a.LoseDisk()
		a.write()
		a.reboot()
		b.drive(volume.Maintain)
		a.takeOver()
	}},
	// A node without a disk confirms nothing.
	{"own-disk", func(x *bench, a, b *benchNode) {
		x.loseConnection()
		a.drive(volume.Maintain)
		a.write()
		a.LoseDisk()
		a.drive(volume.Demote)
		a.kernel(drbdmodel.ShakesHands)
		a.drive(volume.Maintain)
		x.endGrant()
		b.takeOver()
	}},
	// A node does not confirm its own copy.
	{"peer-only", func(x *bench, a, b *benchNode) {
		x.questionsFail = true
		x.mirror.BreakSession()
		a.kernel(drbdmodel.NoticesLoss, drbdmodel.CallsHandler)
		a.drive(volume.Maintain)
		a.write()
		b.drive(volume.Maintain)
		a.crash()
		b.takeOver()
	}},
	// A change that arrives late is refused.
	{"serial", func(x *bench, a, b *benchNode) {
		x.loseConnection()
		a.drive(volume.Maintain)
		x.runKernels()
		a.step(volume.Maintain) // it reports the connection
		x.commitsTimeOut = true
		a.drive(volume.Maintain) // its Confirm is delayed
		x.commitsTimeOut = false
		x.now += time.Second
		x.loseConnection()
		a.drive(volume.Maintain)
		a.write()
		_ = x.commit(x.late[0])
		a.crash()
		b.takeOver()
	}},
	// After forced quorum, a secondary does not trust its own log.
	{"doubt", func(x *bench, a, b *benchNode) {
		logOfB := x.record
		x.loseConnection()
		a.drive(volume.Maintain)
		a.write()
		a.crash()
		x.record = volume.ForceQuorum(logOfB, []string{a.Name})
		x.endGrant()
		b.takeOver()
	}},
	// Neither does a former primary that DRBD no longer has as one.
	{"doubted-primary", func(x *bench, a, b *benchNode) {
		logOfA := x.record
		a.drive(volume.Demote)
		x.endGrant()
		b.takeOver()
		b.crash()
		x.record = volume.ForceQuorum(logOfA, []string{b.Name})
		a.takeOver()
	}},
	// Nor does a copy that was alone, because a loss may have been accepted on the other one.
	{"doubted-alone", func(x *bench, a, b *benchNode) {
		x.loseConnection()
		x.questionsFail = true
		a.drive(volume.Maintain)
		a.write()
		logOfA := x.record
		a.crash()
		if err := x.commit(volume.Change{Kind: volume.AcceptLoss, Serial: x.record.Serial, Node: b.Name}); err != nil {
			x.t.Fatal(err)
		}
		b.Forgive()
		b.takeOver()
		b.crash()
		x.record = volume.ForceQuorum(logOfA, []string{b.Name})
		x.endGrant()
		a.reboot()
		a.takeOver()

		// The copies have diverged, so the administrator has to choose again.
		x.endGrant()
		if err := x.commit(volume.Change{Kind: volume.AcceptLoss, Serial: x.record.Serial, Node: b.Name}); err != nil {
			x.t.Fatal(err)
		}
		b.reboot()
		b.takeOver()
		if err := x.commit(volume.Change{Kind: volume.Rebuild, Serial: x.record.Serial, Node: a.Name, ID: "third"}); err != nil {
			x.t.Fatal(err)
		}
		a.drive(volume.Stop)
		a.Overwrite("third")
	}},
	// An instance that restarts under its promoted grant is no longer the primary.
	{"attach", func(x *bench, a, b *benchNode) {
		a.LoseDisk()
		a.write()
		a.drive(volume.Stop)
		a.drive(volume.Start)
		a.takeOver()
	}},
}

// outliveOwnDisk has the primary write alone and resynchronise its peer. It then loses its disk, and
// completes a write on the peer's. After a reboot it must not count as alone.
func outliveOwnDisk(x *bench, a, b *benchNode) {
	x.loseConnection()
	for range 20 {
		if a.step(volume.Maintain).Action == volume.Connect {
			break
		}
	}
	x.runKernels()
	a.LoseDisk()
	a.write()
	a.reboot()
	a.takeOver()
}

func TestVolumeRules(t *testing.T) {
	for _, rule := range volumeRules {
		t.Run(rule.name, func(t *testing.T) {
			x := newBench(t)
			rule.play(x, x.a, x.b)
			x.recover()
		})
	}
}

// TestVolumeRebuild: the disk that a rebuild is about to overwrite is still connected and UpToDate. It must
// not count as a second copy.
func TestVolumeRebuild(t *testing.T) {
	x := newBench(t)
	rebuild := volume.Change{Kind: volume.Rebuild, Serial: x.record.Serial, Node: x.b.Name, ID: "third"}
	if err := x.commit(rebuild); err != nil {
		t.Fatal(err)
	}
	x.b.drive(volume.Maintain)
	x.a.drive(volume.Maintain)
	if volume.MayPromote(x.record, x.b.Name) {
		t.Fatalf("the former disk is current: %+v", x.record)
	}
	x.b.drive(volume.Stop)
	if step := x.b.drive(volume.Start); step.Kind != volume.Fail {
		t.Fatalf("a start with the former disk ends with %+v", step)
	}
	x.b.Overwrite("third")
	x.recover()
}

// TestVolumeLossOfAnOutdatedCopy: after a graceful disconnect, only an accepted loss promotes the spare.
func TestVolumeLossOfAnOutdatedCopy(t *testing.T) {
	x := newBench(t)
	x.b.DisconnectGracefully()
	x.a.write()
	x.a.crash()
	if step := x.b.takeOver(); step.Kind != volume.Fail {
		t.Fatalf("the promotion of an Outdated disk ends with %+v", step)
	}
	accept, err := volume.RequestAcceptLoss(x.record, x.b.Name, x.b.Status())
	if err == nil {
		err = x.commit(accept)
	}
	if err != nil {
		t.Fatal(err)
	}
	x.b.Forgive()
	x.b.reboot()
	if step := x.b.takeOver(); step.Kind != volume.Done || !x.b.Write() {
		t.Fatalf("the promotion after an accepted loss ends with %+v", step)
	}
}

var volumeOrders = flag.Uint64("volume-orders", 0, "number of random orders in TestVolumeInAnyOrder")

// TestVolumeInAnyOrder interleaves the steps of the drivers, the kernels, the log and the faults at
// random. The leader is hostile: it promotes any node, and ends the grant of a primary that still runs.
func TestVolumeInAnyOrder(t *testing.T) {
	orders := max(*volumeOrders, tier.Pick[uint64](1000, 2000, 50000))
	acknowledged := 0
	for seed := range orders {
		ok := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := shuffle{bench: newBench(t), rng: rand.New(rand.NewPCG(seed, 1))}
			for range 2000 {
				s.next()
			}
			acknowledged += s.mirror.Acknowledged()
			s.a.driver, s.b.driver = volume.Driver{}, volume.Driver{}
			s.recover()
		})
		if !ok {
			return
		}
	}
	if perOrder := acknowledged / int(orders); perOrder < 20 {
		t.Errorf("only %d writes were acknowledged in an average order", perOrder)
	}
}

// shuffle is a bench on which a decision and its effect are separate steps.
type shuffle struct {
	*bench
	rng     *rand.Rand
	goals   [2]volume.Goal
	decided [2]*volume.Step
}

func (s *shuffle) next() {
	i := s.rng.IntN(2)
	n := []*benchNode{s.a, s.b}[i]
	s.now += 50 * time.Millisecond
	switch dice := s.rng.IntN(100); {
	case n.off:
		n.off = dice >= 10
	case dice < 40:
		s.driveOneStep(i, n)
	case dice < 80:
		n.kernel(drbdmodel.Activity(s.rng.IntN(int(drbdmodel.Activities))))
	case dice < 90:
		n.Write()
	case dice < 97:
		s.schedule(i, n)
	default:
		s.injectFault(i, n)
	}
	s.check()
}

func (s *shuffle) driveOneStep(i int, n *benchNode) {
	if step := s.decided[i]; step != nil {
		s.decided[i] = nil
		s.commitsTimeOut = s.rng.IntN(20) == 0
		n.carryOut(*step)
		return
	}
	step := n.driver.Next(s.goals[i], n.view(), n.Node)
	s.decided[i] = &step
	if step.Kind == volume.Done || step.Kind == volume.Fail {
		s.goals[i] = volume.Maintain
	}
}

// schedule begins the operation that the node needs, or ends one that takes too long.
func (s *shuffle) schedule(i int, n *benchNode) {
	condition, _ := volume.Monitor(s.record, n.Name, n.Status())
	switch {
	case s.goals[i] != volume.Maintain:
		if s.rng.IntN(4) == 0 {
			s.goals[i] = volume.Maintain
		}
	case condition == volume.Stopped:
		s.goals[i] = volume.Start
	case condition == volume.FailedAsPrimary || condition == volume.FailedAsSecondary:
		s.goals[i] = volume.Stop
	case condition == volume.RunsAsPrimary && s.promoted != n:
		s.goals[i] = volume.Demote
	case condition == volume.RunsAsSecondary && s.promoted == n && s.rng.IntN(2) == 0:
		s.endGrant()
	case condition == volume.RunsAsSecondary && s.promoted != n.peer:
		s.promoted, s.goals[i] = n, volume.Promote
	}
}

func (s *shuffle) injectFault(i int, n *benchNode) {
	switch s.rng.IntN(11) {
	case 0:
		n.crash()
		s.decided[i], s.goals[i] = nil, volume.Maintain
	case 1:
		n.driver, s.decided[i] = volume.Driver{}, nil
	case 2:
		n.LoseDisk()
	case 3:
		n.DisconnectGracefully()
	case 4:
		n.KillHandler()
	case 5:
		n.DeleteMarker()
	case 6:
		s.endGrant()
	case 7:
		s.goals[i] = []volume.Goal{volume.Grow, volume.Demote, volume.Stop}[s.rng.IntN(3)]
	case 8:
		if len(s.late) > 0 {
			_ = s.commit(s.late[len(s.late)-1])
		}
	default:
		s.mirror.BreakSession()
	}
}
