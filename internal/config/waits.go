package config

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// implicitOrder is in place of an order where a resource's own kind makes it wait.
const implicitOrder = -1

// undo is what takes an action back: a symmetrical order holds for these, too, the other
// way round.
var undo = map[string]string{"start": "stop", "stop": "start", "promote": "demote", "demote": "promote"}

// moment is an action of a resource. A group has two for each: it begins before its
// members, and is done after them.
type moment struct {
	resource, action string
	done             bool
}

func (m moment) String() string {
	if m.action == "start" {
		return m.resource
	}
	return "the " + m.action + " of " + m.resource
}

// wait makes one moment come after another.
type wait struct {
	first, then int    // moments
	order       int    // which of the configured ones says so, or implicitOrder
	group       string // which says so
	over        bool
}

// due is a moment with what it waits for.
type due struct {
	moment
	before, after []int // the waits that it ends, and its own
	waiting       int   // how many of its own are not over
	happens       bool
}

// waits are all that must happen before something else, as the scheduler reads mandatory
// orders (SCHEDULER.md 23 and 24).
type waits struct {
	optional bool // optional orders count as well

	moments []due
	all     []wait
	said    []int // where in all each order's begin
	index   map[moment]int
	free    []int // moments that wait for nothing any more
	first   int   // all moments before this one happen

	groups map[string]bool     // those outside clones
	top    map[string]string   // what a constraint means that names a resource: the clone that it is in, or itself
	parent map[string]string   // the group, outside clones, that a resource is in
	stands map[string][]string // for which resources a template or tag stands
}

func readWaits(cfg *cluster.Config, optional bool) *waits {
	w := &waits{optional: optional, index: map[moment]int{}, groups: map[string]bool{}, top: map[string]string{}, parent: map[string]string{}, stands: map[string][]string{}}
	at := cfg.At(time.Time{})
	acted := cfg.ActedOn()
	for i := range acted.Resources {
		r := &acted.Resources[i]
		w.contain(r, r.ID, r.Kind == cluster.Clone)
	}
	for i := range acted.Resources {
		if r := &acted.Resources[i]; r.Kind == cluster.Group {
			w.group(r, at.Resource([]*cluster.Resource{r}).Ordered)
		}
	}
	for _, t := range cfg.Tags {
		w.stands[t.ID] = append(w.stands[t.ID], t.References...)
	}
	sets := cluster.NewReferences(cfg).ResourceSets
	for i := range cfg.Orders {
		w.said = append(w.said, len(w.all))
		w.order(i, &cfg.Orders[i], sets)
	}
	for m := range w.moments {
		if w.moments[m].waiting == 0 {
			w.free = append(w.free, m)
		}
	}
	return w
}

// contain notes what constraints mean by the names of r and what is in it. Starts come
// first of all moments, so that a circle is told by them rather than by its stops.
func (w *waits) contain(r *cluster.Resource, top string, cloned bool) {
	if !cloned {
		top = r.ID
	}
	w.top[r.ID] = top
	w.moment(moment{resource: top, action: "start"})
	if r.Template != "" {
		w.stands[r.Template] = append(w.stands[r.Template], r.ID)
	}
	for i := range r.Children {
		w.contain(&r.Children[i], top, cloned)
	}
}

// group adds how the members of a group wait for it and for each other.
func (w *waits) group(g *cluster.Resource, ordered bool) {
	w.groups[g.ID] = true
	for i := range g.Children {
		m := moment{resource: g.Children[i].ID, action: "start"}
		w.parent[m.resource] = g.ID
		own := wait{order: implicitOrder, group: g.ID}
		w.both(moment{resource: g.ID, action: "start"}, m, own)
		w.both(m, moment{resource: g.ID, action: "start", done: true}, own)
		if i > 0 && ordered {
			w.both(moment{resource: g.Children[i-1].ID, action: "start"}, m, own)
		}
	}
}

// add makes then wait for first.
func (w *waits) add(first, then moment, k wait) {
	k.first, k.then = w.moment(first), w.moment(then)
	at := len(w.all)
	w.all = append(w.all, k)
	w.moments[k.first].before = append(w.moments[k.first].before, at)
	w.moments[k.then].after = append(w.moments[k.then].after, at)
	w.moments[k.then].waiting++
}

// both makes then wait for first, and the undoing of first for that of then.
func (w *waits) both(first, then moment, k wait) {
	w.add(first, then, k)
	w.inverse(first, then, k)
}

func (w *waits) inverse(first, then moment, k wait) {
	if undo[first.action] != "" && undo[then.action] != "" {
		w.add(w.undone(then), w.undone(first), k)
	}
}

func (w *waits) undone(m moment) moment {
	return moment{m.resource, undo[m.action], w.groups[m.resource] && !m.done}
}

// moment returns the place of a moment. What is promoted has been started before, and is
// demoted before it stops.
func (w *waits) moment(m moment) int {
	at, known := w.index[m]
	if known {
		return at
	}
	at = len(w.moments)
	w.index[m] = at
	w.moments = append(w.moments, due{moment: m})
	switch m.action {
	case "promote":
		w.add(moment{m.resource, "start", w.groups[m.resource]}, m, wait{order: implicitOrder})
	case "demote":
		w.add(m, moment{resource: m.resource, action: "stop"}, wait{order: implicitOrder})
	}
	return at
}

// counts tells whether an order of this kind makes anything wait.
func (w *waits) counts(kind, score string) bool {
	if kind == "" && score != "" && scoreNumber(score) == 0 || strings.EqualFold(kind, "Optional") {
		return w.optional
	}
	return !strings.EqualFold(kind, "Serialize")
}

// order adds what a configured order says, which is one among sets, or as good as that.
func (w *waits) order(number int, o *cluster.Order, named map[string]*cluster.ResourceSet) {
	sets := o.Sets
	if len(sets) == 0 {
		action := cmp.Or(o.FirstAction, "start")
		then := cmp.Or(o.ThenAction, action)
		if w.top[o.First] == "" || w.top[o.Then] == "" { // templates and tags are read as sets
			then = cmp.Or(o.ThenAction, "start")
		}
		if o.First == o.Then && action == then {
			return // that is refused elsewhere
		}
		sets = []cluster.ResourceSet{{Resources: []string{o.First}, Action: action, Sequential: "false"}, {Resources: []string{o.Then}, Action: then, Sequential: "false"}}
	}
	k := wait{order: number}
	symmetrical := settings.TrueOr(o.Symmetrical, true)
	var last *cluster.ResourceSet
	for i := range sets {
		s := sets[i]
		if target := named[s.Ref]; target != nil {
			s = *target
		}
		s.Action = cmp.Or(s.Action, "start")
		var complete bool
		if s.Resources, complete = w.members(s.Resources); !complete {
			return // it counts up to here
		}
		if len(s.Resources) == 0 {
			continue
		}
		kind, score := s.Kind, ""
		if kind == "" {
			kind, score = o.Kind, o.Score
		}
		if w.counts(kind, score) && settings.TrueOr(s.Sequential, true) {
			for j := 1; j < len(s.Resources); j++ {
				w.pair(s.Resources[j-1:j], s.Action, s.Resources[j:j+1], s.Action, k, true, symmetrical)
			}
		}
		if last != nil && w.counts(o.Kind, o.Score) {
			w.between(last, &s, k, symmetrical)
		}
		last = &s
	}
}

// members returns the resources that names stand for; complete is false where one of
// them is nothing that the cluster acts on.
func (w *waits) members(names []string) (out []string, complete bool) {
	for _, name := range names {
		ids := []string{name}
		if w.top[name] == "" {
			ids = w.stands[name]
		}
		if len(ids) == 0 || slices.ContainsFunc(ids, func(id string) bool { return w.top[id] == "" }) {
			return nil, false
		}
		out = append(out, ids...)
	}
	return out, true
}

// between makes one set wait for another. Where any one member is enough, nothing waits
// for a certain one.
func (w *waits) between(a, b *cluster.ResourceSet, k wait, symmetrical bool) {
	enough := func(s *cluster.ResourceSet, action string) bool {
		return len(s.Resources) > 1 && !settings.TrueOr(s.RequireAll, true) && action != "stop" && action != "demote"
	}
	firsts, thens := a.Resources, b.Resources
	if settings.TrueOr(a.Sequential, false) {
		firsts = firsts[len(firsts)-1:]
	}
	if settings.TrueOr(b.Sequential, false) {
		thens = thens[:1]
	}
	w.pair(firsts, a.Action, thens, b.Action, k, !enough(a, a.Action), symmetrical && !enough(b, undo[b.Action]))
}

// pair makes each of thens wait for each of firsts, and in the same way for what undoes
// that.
func (w *waits) pair(firsts []string, action string, thens []string, thenAction string, k wait, forward, inverse bool) {
	for _, first := range firsts {
		for _, then := range thens {
			f, t := w.top[first], w.top[then]
			if f == t && first != then {
				continue // inside a clone orders change nothing
			}
			from, to := moment{f, action, w.groups[f]}, moment{resource: t, action: thenAction}
			if forward && w.parent[t] != f { // no member waits for its own group to have started
				w.add(from, to, k)
			}
			if inverse {
				w.inverse(from, to, k)
			}
		}
	}
}
