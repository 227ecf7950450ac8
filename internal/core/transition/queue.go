package transition

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// queue holds the steps that wait for no other one, until it is their turn.
type queue struct {
	control []int   // those that need none: nothing is ordered for them
	lanes   []*lane // the others, by the node that has to find time for them
	later   []int   // those that could not begin though it was their turn: tried each time
}

// lane is what waits for one node: a heap with the first step of the plan on top.
type lane struct {
	node  string
	steps []int
}

// ready queues a step that waits for no other one any more.
func (w *walk) ready(i int) {
	s := &w.steps[i]
	if s.state != waiting {
		return
	}
	if s.mere() || s.looksAtState() || s.Kind == cluster.ActionShutdown {
		w.queue.control = append(w.queue.control, i)
		return
	}
	w.queue.push(s.Node, i)
}

// again returns the steps that could not begin to the queue.
func (q *queue) again(w *walk) {
	later := q.later
	q.later = nil
	for _, i := range later {
		w.ready(i)
	}
}

func (q *queue) push(node string, i int) {
	at, found := slices.BinarySearchFunc(q.lanes, node, func(l *lane, node string) int { return strings.Compare(l.node, node) })
	if !found {
		q.lanes = slices.Insert(q.lanes, at, &lane{node: node})
	}
	l := q.lanes[at]
	l.steps = append(l.steps, i)
	for k := len(l.steps) - 1; k > 0; {
		up := (k - 1) / 2
		if l.steps[up] <= l.steps[k] {
			break
		}
		l.steps[up], l.steps[k] = l.steps[k], l.steps[up]
		k = up
	}
}

// pop takes the first step of the plan out of l.
func (l *lane) pop() int {
	first, last := l.steps[0], len(l.steps)-1
	l.steps[0] = l.steps[last]
	l.steps = l.steps[:last]
	for k := 0; ; {
		least := k
		for _, below := range []int{2*k + 1, 2*k + 2} {
			if below < last && l.steps[below] < l.steps[least] {
				least = below
			}
		}
		if least == k {
			return first
		}
		l.steps[least], l.steps[k] = l.steps[k], l.steps[least]
		k = least
	}
}

// takeTurns begins the steps that may begin now, in the order of the plan, as far as their nodes have
// room. An aborted walk still sends its post-notifications, because the next plan would not know that
// they are due.
func (e *Engine) takeTurns(now event.Time) {
	w := e.walk
	load := e.load()
	for {
		for len(w.queue.control) > 0 {
			i := w.queue.control[0]
			w.queue.control = w.queue.control[1:]
			e.control(now, &w.steps[i])
		}
		l := w.queue.next(&w.limits, load)
		if l == nil {
			return
		}
		s := &w.steps[l.pop()]
		isPostNotification := s.Kind == cluster.ActionNotify && strings.HasPrefix(s.Detail, "post")
		isWanted := w.aborted == "" || isPostNotification
		if s.state != waiting || !isWanted {
			continue
		}
		if now.Mono < s.rests {
			w.again(s.rests)
			w.unsure = true
			w.queue.later = append(w.queue.later, s.ID-1)
			continue
		}
		if limit := w.migrationLimit(s); limit > 0 && load.migrations[s.Node] >= limit {
			w.queue.later = append(w.queue.later, s.ID-1)
			continue
		}
		e.step(now, s)
		if s.state == ordered {
			load.add(s.Node, s.migrates())
		}
	}
}

// control takes a step that nothing is ordered for.
func (e *Engine) control(now event.Time, s *step) {
	w := e.walk
	switch {
	case s.state != waiting:
	case s.mere():
		w.complete(s)
	case w.aborted != "":
	case s.Kind == cluster.ActionShutdown:
		e.out.Shutdown = append(e.out.Shutdown, s.Node)
		w.complete(s)
	default:
		w.set(s, ordered)
		w.looked.steps = append(w.looked.steps, s.ID-1)
		e.look(now, s)
	}
}

func (s *step) migrates() bool {
	return s.Kind == cluster.ActionMigrateTo || s.Kind == cluster.ActionMigrateFrom
}

// migrationLimit returns how many migrations on its node make a step wait; 0: none do.
func (w *walk) migrationLimit(s *step) int {
	switch {
	case s.migrates() && w.limits.migrations > 0:
		return w.limits.migrations
	case s.Kind == cluster.ActionMigrateTo:
		return builtin.CapabilitiesOf(s.Agent).Migrations
	}
	return 0
}

// load is how much is under way.
type load struct {
	all        int
	nodes      map[string]int
	migrations map[string]int
}

func (e *Engine) load() *load {
	l := &load{nodes: map[string]int{}, migrations: map[string]int{}}
	for _, o := range e.orders {
		l.add(o.to.Node, strings.HasPrefix(o.sent.Operation.Action, "migrate"))
	}
	return l
}

func (l *load) add(node string, migrates bool) {
	l.all++
	l.nodes[node]++
	if migrates {
		l.migrations[node]++
	}
}

// next returns the lane with the first step of the plan among those whose node has room,
// or nil.
func (q *queue) next(most *limits, l *load) *lane {
	if most.batch > 0 && l.all >= most.batch {
		return nil
	}
	var first *lane
	for _, each := range q.lanes {
		nodeIsFull := most.node > 0 && l.nodes[each.node] >= most.node
		if len(each.steps) == 0 || nodeIsFull {
			continue
		}
		if first == nil || each.steps[0] < first.steps[0] {
			first = each
		}
	}
	return first
}
