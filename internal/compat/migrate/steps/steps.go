// Package steps is the order in which services pass between Pacemaker and ha. It has no clock or I/O.
//
// Each direction has two phases. In the first, the old manager pauses and the new one probes; a
// failure there is undone. In the second, the old manager is disabled and the new one resumes. Only
// the phase is stored. Its steps can be repeated, so an interrupted phase runs again from its start.
package steps

import (
	"errors"
	"fmt"
)

// Phase is the stored progress.
type Phase string

const (
	None      Phase = ""
	Loading   Phase = "loading"   // towards ha; Pacemaker has the agents' current records
	Switching Phase = "switching" // towards ha, which has them
	Migrated  Phase = "migrated"
	Returning Phase = "returning" // towards Pacemaker; ha has them
	Releasing Phase = "releasing" // towards Pacemaker, which has them
	Returned  Phase = "returned"
)

// Step is one action. Its value is shown to the user.
type Step string

const (
	AwaitHA         Step = "wait for all ha nodes"
	StartPacemaker  Step = "make sure that Pacemaker runs on all nodes"
	PausePacemaker  Step = "put Pacemaker in maintenance"
	Load            Step = "import the configuration, attributes and tickets, in maintenance"
	VerifyHA        Step = "probe with ha, and compare with Pacemaker"
	StopPacemaker   Step = "stop and mask Pacemaker and Corosync"
	ResumeHA        Step = "end the maintenance of ha"
	PauseHA         Step = "put ha in maintenance"
	HandBack        Step = "write the attributes and tickets into the CIB"
	VerifyPacemaker Step = "probe with Pacemaker, and compare with ha"
	ParkHA          Step = "turn off the fencing and alerts of ha"
	ResumePacemaker Step = "end the maintenance of Pacemaker"
)

var phases = map[Phase]struct {
	steps      []Step
	next, undo Phase
}{
	Loading:   {[]Step{AwaitHA, StartPacemaker, PausePacemaker, Load, VerifyHA}, Switching, Releasing},
	Switching: {[]Step{AwaitHA, StopPacemaker, ResumeHA}, Migrated, None},
	Returning: {[]Step{AwaitHA, PauseHA, StartPacemaker, HandBack, VerifyPacemaker}, Releasing, Switching},
	Releasing: {[]Step{AwaitHA, ParkHA, StartPacemaker, ResumePacemaker}, Returned, None},
}

// Unfinished reports whether possibly neither manager is in charge.
func (p Phase) Unfinished() bool { return phases[p].steps != nil }

// WithHA reports whether ha has the agents' current records.
func (p Phase) WithHA() bool { return p == Switching || p == Migrated || p == Returning }

// towards returns the phase with which to continue from p.
func (p Phase) towards(goal Phase) Phase {
	switch {
	case p == goal:
		return p
	case goal == Migrated && p.WithHA():
		return Switching
	case goal == Migrated:
		return Loading
	case p.WithHA():
		return Returning
	}
	return Releasing
}

// World carries out the steps.
type World interface {
	// Enter stores the phase on every node.
	Enter(Phase) error
	Do(Step) error
}

// ErrUndone marks a failure after which the old manager is in charge again.
var ErrUndone = errors.New("the change was undone")

// Run goes from the stored phase to the goal, which is Migrated or Returned.
func Run(w World, from, goal Phase) error { return run(w, from.towards(goal)) }

func run(w World, p Phase) error {
	if err := w.Enter(p); err != nil || !p.Unfinished() {
		return err
	}
	for _, step := range phases[p].steps {
		if err := w.Do(step); err != nil {
			return undo(w, phases[p].undo, fmt.Errorf("%s: %w", step, err))
		}
	}
	return run(w, phases[p].next)
}

func undo(w World, by Phase, cause error) error {
	if by == None {
		return cause
	}
	if err := run(w, by); err != nil {
		return fmt.Errorf("%w\ncannot undo the change: %w", cause, err)
	}
	return errors.Join(cause, ErrUndone)
}
