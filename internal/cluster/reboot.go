package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Reboot is a rolling reboot that is under way or has halted (FormatReboot). The node whose turn it
// is reports its own steps, and the leader only keeps the time limit.
type Reboot struct {
	ID uint64 `json:"id"` // index of the entry that began it
	By string `json:"by,omitempty"`
	RebootPlan
	Skipped []string `json:"skipped,omitempty"` // nodes that needed no reboot

	Node   string     `json:"node"` // whose turn it is
	Step   RebootStep `json:"step"`
	Serial uint64     `json:"serial"`           // index of the entry that began the step
	Until  time.Time  `json:"until"`            // when the step times out
	Waits  string     `json:"waits,omitempty"`  // why the step has not ended
	Halted string     `json:"halted,omitempty"` // why it has halted

	// Drained: it has set the transient standby of Node, which ends with the boot at the latest.
	Drained bool `json:"drained,omitempty"`
	// Unfinished: the update of Node has begun and has not succeeded, so the node is unfit.
	Unfinished bool `json:"unfinished,omitempty"`
	// Cancelled: it has halted, and ends with its drain.
	Cancelled bool `json:"cancelled,omitempty"`
	// The rest is as it was before the drain.
	Boot   string   `json:"boot,omitempty"`
	Voters int      `json:"voters,omitempty"`
	Fit    []string `json:"fit,omitempty"` // the services that Node could serve
	// Critical identifies the critical problems. It is nil if the drain began before FormatGuard.
	Critical []string `json:"critical,omitzero"`
}

// RebootPlan is what an administrator has requested.
type RebootPlan struct {
	Nodes    []string      `json:"nodes"` // in order
	Update   bool          `json:"update,omitempty"`
	IfNeeded bool          `json:"if_needed,omitempty"`
	Limit    time.Duration `json:"limit"` // of each step
}

// RebootLimit is the default of RebootPlan.Limit.
const RebootLimit = 15 * time.Minute

// RebootStep is a part of one node's turn.
type RebootStep string

const (
	RebootChecking   RebootStep = "checking"
	RebootDraining   RebootStep = "draining"
	RebootUpdating   RebootStep = "updating"
	RebootRechecking RebootStep = "rechecking"
	RebootRebooting  RebootStep = "rebooting"
	RebootVerifying  RebootStep = "verifying"
	RebootDone       RebootStep = "done" // only in a change: the next turn begins
)

// rebootSteps lists the steps that may follow each one.
var rebootSteps = map[RebootStep][]RebootStep{
	RebootChecking:   {RebootDraining, RebootVerifying, RebootDone},
	RebootDraining:   {RebootUpdating, RebootRebooting, RebootVerifying},
	RebootUpdating:   {RebootRechecking},
	RebootRechecking: {RebootRebooting, RebootVerifying},
	RebootRebooting:  {RebootRebooting, RebootVerifying},
	RebootVerifying:  {RebootDone},
}

// RebootCompleted is the detail that has the ID, in the event of a successful end.
const RebootCompleted = "reboot_completed"

// RebootChange is an administrator's request, or a report on the step that Serial names.
type RebootChange struct {
	By     string      `json:"by,omitempty"`
	Begin  *RebootPlan `json:"begin,omitempty"`
	Resume bool        `json:"resume,omitempty"`
	Cancel bool        `json:"cancel,omitempty"`

	Serial   uint64     `json:"serial,omitempty"`
	Step     RebootStep `json:"step,omitempty"`    // the next one
	Fit      []string   `json:"fit,omitempty"`     // with RebootDraining
	Critical []string   `json:"critical,omitzero"` // likewise
	Waits    string     `json:"waits,omitempty"`
	Halt     string     `json:"halt,omitempty"`
}

// Active reports whether x, which may be nil, is under way.
func (x *Reboot) Active() bool { return x != nil && x.Halted == "" }

// AwaitsHook reports whether x, which may be nil, has halted but keeps its drain for a running hook.
func (x *Reboot) AwaitsHook() bool { return x != nil && x.Halted != "" && x.Drained }

// UnfitNode returns the node whose update is unfinished, or "". x may be nil.
func (x *Reboot) UnfitNode() string {
	if x == nil || !x.Unfinished {
		return ""
	}
	return x.Node
}

// Progress describes the step: "draining beta (2 of 3)".
func (x *Reboot) Progress() string {
	return fmt.Sprintf("%s %s (%d of %d)", x.Step, x.Node, slices.Index(x.Nodes, x.Node)+1, len(x.Nodes))
}

// Preparing reports whether the node's drain has begun, and its reboot has not.
func (x *Reboot) Preparing() bool {
	return x.Step == RebootDraining || x.Step == RebootUpdating || x.Step == RebootRechecking
}

// VoterCount returns how many members vote.
func (s *State) VoterCount() (n int) {
	for i := range s.Members {
		if s.Members[i].Voter {
			n++
		}
	}
	return n
}

func (a *applier) reboot(c *RebootChange) *Rejection {
	switch x := a.s.Reboot; {
	case c.Begin != nil:
		return a.beginReboot(*c.Begin, c.By)
	case x == nil:
		return reject(RefusedConflict, "no rolling reboot is under way or halted")
	case c.Cancel:
		a.cancelReboot(c.By)
	case c.Resume:
		return a.resumeReboot(c.By)
	case x.AwaitsHook() && c.Serial == x.Serial && c.Halt != "":
		a.haltReboot(c.Halt)
	case !x.Active() || c.Serial != x.Serial:
		return reject(RefusedConflict, "that step of the rolling reboot has ended")
	case c.Halt != "":
		a.haltReboot(c.Halt)
	case a.time.After(x.Until): // also after a power failure: no host may reboot days later
		a.interruptReboot(a.s.rebootTimeout())
	case c.Step == "":
		a.editReboot().Waits = Shortened(c.Waits)
	case !slices.Contains(rebootSteps[x.Step], c.Step) || a.s.Member(x.Node) == nil:
		return reject(RefusedInvalid, "%.20q cannot follow %s", c.Step, x.Progress())
	default:
		a.advanceReboot(a.editReboot(), c)
	}
	return nil
}

func (a *applier) editReboot() *Reboot {
	a.s.Reboot = new(*a.s.Reboot)
	return a.s.Reboot
}

// NodesToReboot returns the members that a rolling reboot would include if it began now, by name.
func NodesToReboot(s *State) (nodes []string) {
	for _, m := range s.Members {
		dead := m.State == NodeLost || m.State == NodeFenced
		if !dead || s.FormatInUse() < FormatLostInstances {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// RebootNeeds reports whether the present or next rolling reboot can go on only while a member is up.
func RebootNeeds(s *State, m *Member) bool {
	if s.Reboot == nil || s.FormatInUse() < FormatLostInstances {
		return !s.leavesReboot(m.Name)
	}
	return slices.Contains(s.Reboot.Nodes, m.Name)
}

func (a *applier) beginReboot(p RebootPlan, by string) *Rejection {
	switch x := a.s.Reboot; {
	case x.Active():
		return reject(RefusedConflict, "a rolling reboot is under way: %s; see 'ha status'", x.Progress())
	case x != nil:
		return reject(RefusedConflict, "a rolling reboot has halted: %s; run 'ha cluster reboot' with --resume or --cancel", x.Halted)
	case p.Limit <= 0 || p.Limit > MaxDeadline || len(p.Nodes) == 0:
		return reject(RefusedInvalid, "a rolling reboot needs nodes and a time limit")
	case !slices.Equal(slices.Sorted(slices.Values(p.Nodes)), NodesToReboot(a.s)):
		return reject(RefusedConflict, "the nodes have changed meanwhile: repeat the command")
	}
	a.s.Reboot = &Reboot{ID: a.s.Index, By: by, RebootPlan: p, Node: p.Nodes[0]}
	a.setRebootStep(a.s.Reboot, RebootChecking)
	a.event(Event{Kind: "node", Text: by + " begins a rolling reboot"})
	return nil
}

func (a *applier) cancelReboot(by string) {
	a.editReboot().Cancelled = true
	a.event(Event{Kind: "node", Text: by + " cancels the rolling reboot"})
	a.interruptReboot("it was cancelled, and ends with the update hook")
}

// resumeReboot repeats the turn from its start, unless the node has had its reboot.
func (a *applier) resumeReboot(by string) *Rejection {
	if a.s.Reboot.Active() {
		return reject(RefusedConflict, "the rolling reboot has not halted: %s", a.s.Reboot.Progress())
	}
	if a.s.Reboot.AwaitsHook() {
		return reject(RefusedConflict, "the update hook still runs on %s: wait for it, or end it there", a.s.Reboot.Node)
	}
	x := a.editReboot()
	x.Halted, x.Voters = "", a.s.VoterCount()
	a.event(Event{Kind: "node", Text: by + " resumes the rolling reboot"})
	if a.s.leavesReboot(x.Node) {
		a.nextRebootTurn(x)
		return nil
	}
	if a.s.FormatInUse() >= FormatLostInstances {
		a.s.pruneReboot(x)
	}
	switch m := a.s.Member(x.Node); {
	case x.Step == RebootVerifying, x.Step == RebootRebooting && m.Incarnation.Boot != x.Boot:
		a.setRebootStep(x, RebootVerifying)
	default:
		a.setRebootStep(x, RebootChecking)
	}
	return nil
}

func (a *applier) advanceReboot(x *Reboot, c *RebootChange) {
	boot := a.s.Member(x.Node).Incarnation.Boot
	switch c.Step {
	case RebootDraining:
		if x.Boot == "" { // a repeated turn must not excuse what the first one has broken
			x.Fit, x.Critical = c.Fit, c.Critical
		}
		x.Boot, x.Voters = boot, a.s.VoterCount()
		x.Drained = !a.s.Standby(x.Node)
		if x.Drained {
			a.attribute(&AttributeChange{Node: x.Node, Name: string(HoldStandby), Value: "true"})
		}
	case RebootUpdating, RebootRechecking:
		x.Unfinished = c.Step == RebootUpdating
	case RebootVerifying:
		a.endDrain(x)
	case RebootDone:
		if x.Boot == "" || x.Boot == boot {
			x.Skipped = append(slices.Clip(x.Skipped), x.Node)
			a.event(Event{Kind: "node", Node: x.Node, Text: "rolling reboot: " + x.Node + " is not rebooted: it has neither /run/reboot-required nor /run/reboot-needed"})
		}
		a.nextRebootTurn(x)
		return
	}
	a.setRebootStep(x, c.Step)
	a.event(Event{Kind: "node", Node: x.Node, Text: "rolling reboot: " + x.Progress()})
}

func (a *applier) setRebootStep(x *Reboot, step RebootStep) {
	x.Step, x.Serial, x.Until, x.Waits = step, a.s.Index, a.time.Add(x.Limit), ""
}

// leavesReboot reports whether a rolling reboot goes on without a node, because it was removed, or is lost or fenced.
func (s *State) leavesReboot(node string) bool { return !slices.Contains(NodesToReboot(s), node) }

func (s *State) pruneReboot(x *Reboot) {
	x.Nodes = slices.DeleteFunc(slices.Clone(x.Nodes), s.leavesReboot)
	x.Skipped = slices.DeleteFunc(slices.Clone(x.Skipped), s.leavesReboot)
}

func (a *applier) nextRebootTurn(x *Reboot) {
	rest := x.Nodes[slices.Index(x.Nodes, x.Node)+1:]
	a.s.pruneReboot(x)
	if rest = slices.DeleteFunc(slices.Clone(rest), a.s.leavesReboot); len(rest) > 0 {
		x.Node, x.Unfinished = rest[0], false
		x.Boot, x.Fit, x.Critical = "", nil, nil
		a.setRebootStep(x, RebootChecking)
		return
	}
	a.s.Reboot = nil
	a.event(Event{
		Kind: "node", Details: map[string]string{RebootCompleted: strconv.FormatUint(x.ID, 10)},
		Text: fmt.Sprintf("the rolling reboot is complete: %d of %d nodes rebooted", len(x.Nodes)-len(x.Skipped), len(x.Nodes)),
	})
}

func (a *applier) endDrain(x *Reboot) {
	if m := a.s.Member(x.Node); x.Drained && m != nil && m.Incarnation.Boot == x.Boot {
		a.attribute(&AttributeChange{Node: x.Node, Name: string(HoldStandby), Delete: true})
	}
	x.Drained = false
}

// haltReboot also ends the drain: a halt may go unnoticed for days, and the node may be the only spare.
func (a *applier) haltReboot(why string) {
	a.endDrain(a.editReboot())
	a.interruptReboot(why)
}

// interruptReboot halts it when nothing needs the node. The drain then outlasts a running hook, so
// that no service starts from half-installed packages.
func (a *applier) interruptReboot(why string) {
	x := a.editReboot()
	if x.Step != RebootUpdating {
		a.endDrain(x)
	}
	if x.Cancelled && !x.Drained {
		a.s.Reboot = nil
		return
	}
	x.Halted, x.Waits = Shortened(why), ""
	a.event(Event{Kind: "node", Node: x.Node, Severity: "warning", Text: x.HaltText()})
}

// HaltText says where and why it has halted.
func (x *Reboot) HaltText() string {
	return fmt.Sprintf("the rolling reboot has halted while %s: %s", x.Progress(), x.Halted)
}

func (s *State) rebootTimeout() string {
	x := s.Reboot
	switch m := s.Member(x.Node); {
	case m != nil && m.State != NodeOnline:
		return fmt.Sprintf("%s is not back after %v", x.Node, x.Limit)
	case x.Waits != "":
		return fmt.Sprintf("after %v, %s", x.Limit, x.Waits)
	}
	return fmt.Sprintf("the step has taken more than %v", x.Limit)
}

// followReboot halts a rolling reboot if an entry has taken away what it relies on.
func (a *applier) followReboot() {
	x := a.s.Reboot
	if !x.Active() && !x.AwaitsHook() {
		return
	}
	gone := slices.IndexFunc(a.s.Members, func(m Member) bool {
		up := m.State == NodeOnline || m.State == NodeJoining
		reboots := m.Name == x.Node && x.Step == RebootRebooting
		return !up && !reboots && RebootNeeds(a.s, &m)
	})
	switch m := a.s.Member(x.Node); {
	case a.s.Stop != nil:
		a.haltReboot("the whole cluster was stopped")
	case m == nil:
		a.haltReboot(x.Node + " was removed")
	case gone >= 0:
		a.haltReboot(fmt.Sprintf("%s was %s", a.s.Members[gone].Name, a.s.Members[gone].State))
	case x.Preparing() && m.Incarnation.Boot != x.Boot:
		a.haltReboot(x.Node + " has rebooted unexpectedly")
	case x.Preparing() && !a.s.Standby(x.Node):
		a.haltReboot("the standby of " + x.Node + " was ended, by a command or because it lost quorum")
	}
}

// extendRebootStep restarts the time limit while the resync that a rebooted node waits for makes progress.
func (a *applier) extendRebootStep(before *State) {
	x := a.s.Reboot
	if x.Active() && x.Step == RebootVerifying && !a.time.After(x.Until) && resyncAdvanced(before, a.s) {
		a.editReboot().Until = a.time.Add(x.Limit)
	}
}
