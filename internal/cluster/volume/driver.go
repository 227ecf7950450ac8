package volume

import (
	"fmt"
	"time"
)

// Goal is the operation that a Driver works on.
type Goal int

const (
	// Maintain keeps the mirror whole and the primary writing. It is never Done, and never fails.
	Maintain Goal = iota
	Start
	Promote
	Demote
	Stop
	// Grow resizes a whole mirror on its primary, after both disks were enlarged.
	Grow
)

// View is what a node knows of the cluster.
type View struct {
	Record Record
	Node   string
	// Promoted is true if this node has the promoted grant, and is neither lost nor being fenced.
	Promoted bool
	// PeerLost is true if the cluster has lost the peer. The agent also sets it if the peer's disk hangs.
	PeerLost bool
	// CanCommit is true if this node has quorum, and the log accepts entries.
	CanCommit bool
	// Now is the time on a monotonic clock.
	Now time.Duration
}

// StepKind specifies what the caller of Next does.
type StepKind int

const (
	// Wait means that there is nothing to do for now.
	Wait StepKind = iota
	// Act means to call Perform.
	Act
	// Propose means to commit Step.Change, and to call Committed.
	Propose
	// AskPeer means to get a new Answer from the peer's Driver, and to call Answered.
	AskPeer
	// Done means that the goal is reached.
	Done
	// Fail means that the goal cannot be reached.
	Fail
)

// Step is the next thing to do.
type Step struct {
	Kind   StepKind
	Action Action // for Act
	Change Change // for Propose
	// Reason is why the goal fails, or what the node waits for. It is empty if all is well.
	Reason string
	// Pause is how long a Wait may last at most. If it is 0, only a change can end the wait.
	Pause time.Duration
}

// Answer is what a node reports to a peer that is about to reconnect.
type Answer struct {
	// Attached is true if the node has its disk. The agent clears it if that disk hangs.
	Attached bool `json:"attached,omitempty"`
	// Secondary is true if DRBD is not primary, and no promotion is under way.
	Secondary bool `json:"secondary,omitempty"`
}

const (
	// ConnectTime is how long a primary waits for a connection, before it returns to writing alone.
	ConnectTime = 10 * time.Second
	// PromotionTime is how long a secondary that is alone waits for its promotion, before it reconnects.
	PromotionTime = 10 * time.Second
	// MaxBackoff is the longest pause between two attempts to connect.
	MaxBackoff = 30 * time.Second

	// retryPause follows a step that has failed.
	retryPause = 250 * time.Millisecond
	// askPause follows an answer that does not permit a connection.
	askPause = time.Second
)

// Driver decides what one node does for one volume. Its zero value is ready for use.
type Driver struct {
	// step is the last result of Next, until its outcome is known. goal and view are its arguments.
	step Step
	goal Goal
	view View

	// permit is the accepted change that has yet to be acted on. It permits one action, and is lost with
	// the daemon, because a successor cannot know what has happened since.
	permit ChangeKind
	// permitSerial is the serial that the record had before that change.
	permitSerial uint64
	// permitsResize is true if the Reconnect in permit was proposed for a resize.
	permitsResize bool

	// peer is the answer to a question that was asked after the record with peerSerial was read.
	peer       Answer
	peerSerial uint64

	// outcome ends the operation under way at the next step.
	outcome *Step

	// failedSerial is the serial at which a step has failed. It is repeated at retryAt, or at a new serial.
	failedSerial uint64
	retryAt      time.Duration

	// The timers of the attempts to connect.
	isConnecting bool
	connectBy    deadline
	promoteBy    deadline
	reconnectAt  time.Duration
	backoff      time.Duration
}

// deadline is a timer that starts when it is first read.
type deadline struct {
	running bool
	at      time.Duration
}

// remaining returns the time that is left of a wait of the given length.
func (t *deadline) remaining(now, length time.Duration) time.Duration {
	if !t.running {
		*t = deadline{running: true, at: now + length}
	}
	return t.at - now
}

// Next returns the next step towards a goal. It inspects the device itself, because the status must
// be newer than the record in view.
func (d *Driver) Next(goal Goal, view View, device Device) Step {
	if goal != d.goal {
		d.outcome, d.retryAt = nil, 0
	}
	d.goal, d.view = goal, view
	d.step = d.decide(device)
	return d.step
}

func (d *Driver) decide(device Device) Step {
	// Forced quorum relies on a node's own log having every change that the node has acted on.
	if d.permit != "" && d.view.Record.Serial <= d.permitSerial && !d.isGivingUp() {
		return wait("this node has yet to apply its change")
	}
	permit := d.permit
	d.permit = ""
	if outcome := d.outcome; outcome != nil {
		d.outcome = nil
		return *outcome
	}
	if pause := d.retryAt - d.view.Now; pause > 0 && d.failedSerial == d.view.Record.Serial {
		return waitFor(pause, "the last step has failed")
	}
	status, err := device.Inspect()
	if err != nil && d.goal == Maintain {
		return waitFor(askPause, err.Error())
	}
	if err != nil {
		return fail(err.Error())
	}

	s := situation{View: d.view, Status: status}
	s.own, s.peer = CopiesOf(s.Record, s.Node)
	d.updateTimers(s)
	if step, ok := d.usePermit(permit, s); ok {
		return step
	}
	switch d.goal {
	case Start:
		return d.start(s)
	case Promote:
		return d.promote(s)
	case Demote:
		return demote(s)
	case Stop:
		return stop(s)
	case Grow:
		return d.grow(s)
	}
	return d.maintain(s)
}

// Perform carries out the step of kind Act that Next has just returned, and returns the device's error.
// The caller only logs that: the next step follows from it.
func (d *Driver) Perform(device Device) error {
	action := d.step.Action
	err := device.Perform(action, d.view.Record)
	d.step = Step{}
	switch {
	case err != nil && d.goal != Maintain:
		d.outcome = &Step{Kind: Fail, Reason: fmt.Sprintf("%s: %v", action, err)}
	case err != nil:
		d.pause()
	case action == Resize:
		d.outcome = &Step{Kind: Done}
	}
	if err != nil {
		d.permit = ""
	}
	return err
}

// Committed takes the result of a step of kind Propose. A nil error means that the change was
// accepted. After any other result, including a timeout, the change permits nothing.
func (d *Driver) Committed(err error) {
	change := d.step.Change
	d.step = Step{}
	if err != nil {
		d.pause()
		return
	}
	d.permit, d.permitSerial = change.Kind, change.Serial
}

// Answered takes the result of a step of kind AskPeer.
func (d *Driver) Answered(answer Answer) {
	d.step = Step{}
	d.peer, d.peerSerial = answer, d.view.Record.Serial
}

// Answer replies to the peer's question. It may be called between any two other calls.
func (d *Driver) Answer(device Device) Answer {
	status, err := device.Inspect()
	if err != nil {
		return Answer{}
	}
	mayBeAccepted := d.step.Kind == Propose && d.step.Change.Kind == WriteAlone
	isAboutToAct := d.step.Action == MakePrimary || d.step.Action == ForcePrimary
	isBeingPromoted := mayBeAccepted || d.permit == WriteAlone || isAboutToAct
	return Answer{Attached: hasDisk(status), Secondary: !status.Primary && !isBeingPromoted}
}

// isGivingUp reports whether the goal needs no permit, and makes any permit useless.
func (d *Driver) isGivingUp() bool { return d.goal == Demote || d.goal == Stop }

func (d *Driver) pause() {
	d.failedSerial, d.retryAt = d.view.Record.Serial, d.view.Now+retryPause
}

func act(action Action) Step  { return Step{Kind: Act, Action: action} }
func fail(reason string) Step { return Step{Kind: Fail, Reason: reason} }
func wait(reason string) Step { return Step{Kind: Wait, Reason: reason} }

func waitFor(pause time.Duration, reason string) Step {
	return Step{Kind: Wait, Reason: reason, Pause: pause}
}
