package transition

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
)

// stepState is how far an action of the plan has come.
type stepState int

const (
	waiting  stepState = iota // for other actions, for its grant, or for its turn
	ordered                   // sent to its node, or requested of the core
	finished                  //
	failed                    // will never finish
)

// step is an action of the plan on its way.
type step struct {
	*cluster.Action
	state  stepState
	before int           // actions it waits for that have not finished
	then   []int         // indices of the actions that wait for it
	wanted bool          // it is among those that lack a grant
	rests  time.Duration // until then (Mono) it is not tried again
}

// mere tells whether nothing has to be done for a step.
func (s *step) mere() bool { return s.Implied || s.Internal || s.Kind == cluster.ActionPoint }

// walk is one plan under way. Plans may have thousands of steps: nothing here looks at
// all of them but its begin and its end.
type walk struct {
	number   uint64
	basis    *cluster.State // that the plan was made for
	steps    []step
	states   [4]int // how many steps are in each state
	queue    queue  // steps that wait for their turn
	grants   wants  // and those that lack a grant
	looked   looks  // those that are done when the State shows it
	moves    []cluster.Move
	aborted  string
	failure  bool
	refused  bool // a node obeys no orders just now
	forgot   bool // it had failures erased, which had kept resources from their places
	begun    bool // the begin of the transition was proposed
	pinned   bool // the plan had to leave a start or promotion where it was under way
	half     bool // the plan leaves some work to the next one
	attracts bool // the plan starts an instance that a virtual IP may prefer afterwards
	partial  bool // the daemon of a node was starting, or has come back or left maintenance since: the plan tells that node nothing
	deferred bool // some steps are never begun

	// What the plan holds, by what it is looked for.
	kinds    map[cluster.ActionKind]int
	probes   map[string]int       // unfinished ones, by resource
	notifies map[string][]int     // indices of the notifications, by resource
	uses     map[string][]int     // indices of the steps that need a grant, by resource
	ends     map[string][]int     // and of those that stop or demote it
	journeys map[string][2]string // the two ends of migrations, by instance

	abortedAt time.Duration
	keys      map[string]bool // transition keys of the orders that it sent: numbers may repeat under another leader
	retry     time.Duration   // when to repeat a proposal or a request to fence
	unsure    bool            // something may still come: what is under way from before, what a node has to show
	limits    limits
}

// limits are how much may be under way at once; 0: no limit.
type limits struct{ batch, node, migrations int }

// Begin starts to walk a plan that was made for the state s. If only names primitives, the actions
// of all others are left to a later plan.
func (e *Engine) Begin(now event.Time, number uint64, plan *cluster.Plan, s *cluster.State, only ...string) {
	e.now, e.state = now, s
	if e.walk != nil {
		e.end("aborted", "replaced by the next plan")
	}
	e.walk = newWalk(number, plan, s, only)
	if len(plan.Actions) > 0 {
		e.trace("%d begins: %d actions", number, len(plan.Actions))
	}
	e.adopt()
	e.releaseUnused()
	e.advance(now)
}

func newWalk(number uint64, plan *cluster.Plan, s *cluster.State, only []string) *walk {
	w := &walk{
		number: number, basis: s, steps: make([]step, len(plan.Actions)), moves: slices.Clone(s.Moves), looked: newLooks(s), keys: map[string]bool{},
		kinds: map[cluster.ActionKind]int{}, probes: map[string]int{}, uses: map[string][]int{}, ends: map[string][]int{}, journeys: map[string][2]string{},
		notifies: map[string][]int{},
		grants:   wants{asked: map[int]proposal{}, look: true},
		limits:   limits{batch: s.Agreed().BatchLimit, node: s.Agreed().NodeActionLimit, migrations: s.Agreed().MigrationLimit},
	}
	w.states[waiting] = len(w.steps)
	w.partial = someoneJoins(s)
	w.half = plan.Partial && (len(plan.Actions) > 0 || w.partial) // otherwise the next plan would be the same
	w.attracts = placement.AttractsAddress(s, plan)
	for i := range plan.Actions {
		a := &plan.Actions[i]
		w.steps[i].Action = a
		w.steps[i].before = len(a.After)
		for _, id := range a.After {
			w.steps[id-1].then = append(w.steps[id-1].then, i)
		}
		w.list(i)
	}
	for i := range w.steps {
		s := &w.steps[i]
		if only != nil && !s.mere() && !slices.Contains(only, s.Resource) {
			s.before, w.deferred = s.before+1, true
			continue
		}
		if s.before == 0 {
			w.ready(i)
		}
		if s.needsGrant() && w.probes[s.Resource] == 0 {
			w.want(i) // ahead of time
		}
	}
	return w
}

func someoneJoins(s *cluster.State) bool {
	return slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.State == cluster.NodeJoining })
}

// list adds step i to the walk's indexes.
func (w *walk) list(i int) {
	s := &w.steps[i]
	w.kinds[s.Kind]++
	if s.needsGrant() {
		w.uses[s.Resource] = append(w.uses[s.Resource], i)
	}
	if s.Kind == cluster.ActionStop || s.Kind == cluster.ActionDemote {
		w.ends[s.Resource] = append(w.ends[s.Resource], i)
	}
	switch both := w.journeys[s.Instance]; s.Kind {
	case cluster.ActionProbe:
		w.probes[s.Resource]++
	case cluster.ActionNotify:
		w.notifies[s.Resource] = append(w.notifies[s.Resource], i)
	case cluster.ActionMigrateTo:
		w.journeys[s.Instance] = [2]string{s.Node, both[1]}
	case cluster.ActionMigrateFrom:
		w.journeys[s.Instance] = [2]string{both[0], s.Node}
	}
}

// set brings a step into another state.
func (w *walk) set(s *step, to stepState) {
	w.states[s.state]--
	w.states[to]++
	s.state = to
}

// complete marks a step as done and readies what waited for it.
func (w *walk) complete(s *step) {
	if s.state == finished {
		return
	}
	w.set(s, finished)
	switch s.Kind {
	case cluster.ActionStop, cluster.ActionDemote: // what it held may go to another node
		w.grants.look = true
	case cluster.ActionProbe:
		if w.probes[s.Resource]--; w.probes[s.Resource] == 0 {
			for _, i := range w.uses[s.Resource] {
				w.want(i)
			}
		}
	}
	for _, t := range s.then {
		if w.steps[t].before--; w.steps[t].before == 0 {
			w.ready(t)
		}
	}
}

// advance does all that can be done now, and ends the walk when nothing more can.
func (e *Engine) advance(now event.Time) {
	w := e.walk
	if w == nil || e.held {
		return
	}
	w.retry, w.unsure = 0, false
	e.lookAgain(now)
	w.queue.again(w)
	for again := true; again; {
		e.takeTurns(now)
		again = w.aborted == "" && e.grant(now)
	}
	e.finish(now)
}

// step begins a step that waits for no other one, if it may begin.
func (e *Engine) step(now event.Time, s *step) {
	w := e.walk
	m := e.state.Member(s.Node)
	if m == nil { // what does not wait for it goes on
		w.set(s, failed)
		e.trace("%d: %s of %s: there is no node %s", w.number, s.Kind, s.Instance, s.Node)
		return
	}
	if !takesOperations(m) {
		e.abort(fmt.Sprintf("%s is %s", m.Name, m.State))
		return
	}
	call, told := e.told[m.Incarnation]
	if !told || call > m.LastCall || e.engaged(s) {
		w.unsure = true // it was not heard when the plan was made: its report comes first (SAFETY.md#addressed-requests)
		w.queue.later = append(w.queue.later, s.ID-1)
		return
	}
	if planned := w.basis.Member(m.Name); planned == nil || planned.LastCall < call {
		e.abort(m.Name + " has reported results that the plan lacks")
		return
	}
	if e.holdsFormerPrimary(s) {
		w.unsure = true
		w.queue.later = append(w.queue.later, s.ID-1)
		return
	}
	if s.Kind == cluster.ActionNotify && e.adoptNotification(s, m) {
		return
	}
	var grant uint64
	if s.needsGrant() {
		g := e.usable(s, m)
		if g == nil {
			w.want(s.ID - 1)
			return
		}
		if s.Kind == cluster.ActionMigrateTo && !e.targetKnows(g) {
			w.unsure = true
			w.again(now.Mono + arrivalLook)
			w.queue.later = append(w.queue.later, s.ID-1)
			return
		}
		grant = g.ID
	}
	e.order(now, s, m, grant)
}

// again makes sure that Tick comes back at t.
func (w *walk) again(t time.Duration) { w.retry = sooner(w.retry, t) }

// finish ends the walk if nothing is under way that it should wait for.
func (e *Engine) finish(now event.Time) {
	w := e.walk
	if e.Unseen() {
		return // the next plan must see these results
	}
	if w.aborted != "" {
		// What has just begun is soon over, as a rule: a plan that knows its end is better.
		for _, o := range e.orders {
			if until := min(w.abortedAt, o.since) + abortWait; o.action > 0 && now.Mono < until && !e.awaitsPrimary() {
				w.again(until)
				return
			}
		}
		result := "aborted"
		if w.failure {
			result = "failed"
		}
		e.end(result, w.aborted)
		return
	}
	goesOn := w.states[ordered] > 0 || len(w.grants.asked) > 0 || w.unsure || w.grants.unsure
	if w.deferred {
		if !goesOn {
			e.end("deferred", "the rest waits for a suspect")
		}
		return
	}
	e.endMoves(!goesOn)
	if goesOn {
		return
	}
	if w.states[waiting]+w.states[failed] > 0 { // on a node that is not there, say
		e.end("blocked", e.alarm())
		return
	}
	e.end("complete", "")
}

func (e *Engine) end(result, reason string) {
	w := e.walk
	out := &Outcome{Number: w.number, Result: result, Reason: reason, Refused: w.refused, Forgot: w.forgot}
	if result == "failed" {
		e.failures++
		out.Backoff = min(time.Duration(e.failures-1)*time.Second, 30*time.Second)
	} else if result != "aborted" {
		e.failures = 0
	}
	if len(w.steps) > 0 {
		e.trace("%d %s: %s", w.number, result, reason)
	}
	e.walk = nil
	for _, o := range e.orders {
		o.action = 0
	}
	done := (result == "complete" || result == "blocked") && !w.partial
	e.leaveDeeds(done)
	e.releaseUnused()
	leavesWork := w.begun && (w.half || w.attracts)
	out.Pinned = (w.pinned || leavesWork) && len(e.deeds) == 0
	if done && e.resumeDeeds() {
		out.Pinned = true
	}
	e.out.Done = out
}

// alarm raises an alarm, once, for each start that must wait because another node holds the resource.
// It returns the text of the first.
func (e *Engine) alarm() string {
	first := ""
	for i := range e.walk.steps {
		s := &e.walk.steps[i]
		isOutstanding := s.state == waiting || s.state == failed
		if !isOutstanding || s.before > 0 || !s.needsGrant() {
			continue
		}
		text := fmt.Sprintf("%s waits on %s", s.Instance, s.Node)
		if e.state.Member(s.Node) == nil {
			text = fmt.Sprintf("%s cannot start on %s: no such node takes part in the cluster", s.Instance, s.Node)
		}
		joins := false
		for _, h := range e.state.GrantHolders(s.Instance) {
			if m := e.state.Member(h.Node); m != nil && h.Node != s.Node {
				joins = m.State == cluster.NodeJoining
				text = fmt.Sprintf("%s cannot start on %s: %s, which is %s, may still run it", s.Instance, s.Node, h.Node, m.State)
			}
		}
		if first == "" {
			first = text
		}
		if !e.alarmed[text] && !joins { // its report is about to settle that
			e.alarmed[text] = true
			e.propose(cluster.Command{Event: &cluster.Event{Kind: "alarm", Severity: "error", Resource: s.Instance, Node: s.Node, Text: text}})
		}
	}
	return first
}
