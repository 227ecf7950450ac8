package read

import (
	"cmp"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// orderKind is the kind of a configured ordering (SCHEDULER.md 24).
type orderKind uint8

const (
	orderMandatory orderKind = iota
	orderOptional
	orderSerialize
)

// direction says which orderings a configured one gives: forward only, forward
// of a symmetrical one, or its inverse.
type direction uint8

const (
	oneWay direction = iota
	forward
	inverse
)

// readOrders turns the configured ordering constraints into orderings
// (SCHEDULER.md 24).
func (rn *Input) readOrders() {
	for i := range rn.Config.Orders {
		o := &rn.Config.Orders[i]
		kind := parseOrderKind(o.Kind, o.Score, orderMandatory)
		both := symmetrical(o.Symmetrical, kind)
		sets := rn.expandSets(o.Sets)
		if len(sets) == 0 {
			first, then, needed, _, ok := rn.expandPair(o.First, o.Then)
			if !ok {
				continue
			}
			if needed {
				// As sets, both default to start: the second does not follow the first.
				first.Action, then.Action = o.FirstAction, o.ThenAction
				sets = []cluster.ResourceSet{first, then}
			}
		}
		if len(sets) == 0 {
			rn.simpleOrder(o, kind, both)
			continue
		}
		var last *orderSet
		for j := range sets {
			set := rn.readOrderSet(&sets[j])
			if set == nil {
				rn.Warn("ordering constraint " + o.ID + " counts only up to its set number " + itoa(j+1) + ": that names a resource that does not exist")
				break
			}
			if set.id == "" { // our language does not ask for one
				set.id = o.ID + "-set-" + itoa(j+1)
			}
			if len(set.members) == 0 {
				continue
			}
			rn.orderInSet(o, set, kind, both)
			if last != nil {
				rn.orderSetPair(o, last, set, kind, both)
			}
			last = set
		}
	}
}

func parseOrderKind(kind, score string, def orderKind) orderKind {
	switch {
	case strings.EqualFold(kind, "Optional"):
		return orderOptional
	case strings.EqualFold(kind, "Serialize"):
		return orderSerialize
	case kind != "":
		return orderMandatory
	case score != "":
		if model.ParseScore(score, 0) == 0 {
			return orderOptional
		}
		return orderMandatory
	}
	return def
}

// symmetrical tells whether the inverse of an ordering holds too.
func symmetrical(text string, kind orderKind) bool {
	return kind != orderSerialize && settings.TrueOr(text, true)
}

// kinds gives the kinds of relation that a configured ordering means.
func (k orderKind) kinds(firstAction string, d direction) model.RelKind {
	switch {
	case k == orderOptional:
		return model.RelSeq
	case k == orderSerialize:
		return model.RelSeq | model.RelSerial
	case d == oneWay:
		return model.RelSeq | model.RelAsym
	case d == inverse:
		return model.RelSeq | model.RelImplyBack
	case firstAction == model.TaskStart || firstAction == model.TaskPromote:
		return model.RelSeq | model.RelImply | model.RelBlock
	}
	return model.RelSeq | model.RelImply
}

// invert gives the task that undoes a task, "" if there is none.
func invert(task string) string {
	switch task {
	case model.TaskStart:
		return model.TaskStop
	case model.TaskStop:
		return model.TaskStart
	case model.TaskPromote:
		return model.TaskDemote
	case model.TaskDemote:
		return model.TaskPromote
	}
	return ""
}

func (rn *Input) simpleOrder(o *cluster.Order, kind orderKind, both bool) {
	first, then := rn.constraintResource(o.First), rn.constraintResource(o.Then)
	if first == nil || then == nil {
		return
	}
	firstAction := cmp.Or(o.FirstAction, model.TaskStart)
	thenAction := cmp.Or(o.ThenAction, firstAction)
	way := oneWay
	if both {
		way = forward
	}
	kinds := kind.kinds(firstAction, way)
	if need := minimumOf(first, o.RequireAll); need > 0 {
		point := rn.GlobalPoint("one-or-more:" + o.ID)
		point.NeedsAny = true
		point.Minimum = need
		for _, each := range first.Children {
			rn.Order(model.Of(each, firstAction), model.Exactly(point), model.RelMin|model.RelShowThen)
		}
		rn.Order(model.Exactly(point), model.Of(then, thenAction), kinds|model.RelBlock)
	} else {
		rn.Order(model.Of(first, firstAction), model.Of(then, thenAction), kinds)
	}
	if !both {
		return
	}
	firstAction, thenAction = invert(firstAction), invert(thenAction)
	if firstAction != "" && thenAction != "" {
		rn.Order(model.Of(then, thenAction), model.Of(first, firstAction), kind.kinds(firstAction, inverse))
	}
}

// minimumOf is the number of instances that must be able to act before what is
// ordered after the clone may; 0 for all.
func minimumOf(first *model.Resource, requireAll string) int {
	if !first.IsClone() {
		return 0
	}
	if first.Options.CloneMinGiven {
		return first.Clone.Min
	}
	if requireAll != "" && !settings.IsTrue(requireAll) {
		return 1
	}
	return 0
}

// orderSet is one set of a configured ordering, evaluated.
type orderSet struct {
	id         string
	members    []*model.Resource
	action     string
	kind       string
	sequential string // "" if unset, which means different things inside and between sets
	requireAll bool
}

// readOrderSet returns nil if a member is unknown (inside a bundle, for one,
// where nothing can be ordered by itself).
func (rn *Input) readOrderSet(s *cluster.ResourceSet) *orderSet {
	set := &orderSet{id: s.ID, action: cmp.Or(s.Action, model.TaskStart), kind: s.Kind, sequential: s.Sequential, requireAll: settings.TrueOr(s.RequireAll, true)}
	for _, id := range s.Resources {
		r := rn.constraintResource(id)
		if r == nil {
			return nil
		}
		set.members = append(set.members, r)
	}
	return set
}

// orderInSet orders the members of one set.
func (rn *Input) orderInSet(o *cluster.Order, set *orderSet, parent orderKind, both bool) {
	kind := parseOrderKind(set.kind, "", parent)
	if kind == orderSerialize {
		both = false
	}
	way := oneWay
	if both {
		way = forward
	}
	kinds := kind.kinds(set.action, way)
	if kind == orderSerialize {
		for i, r := range set.members {
			for _, later := range set.members[i+1:] {
				rn.Order(model.Of(r, set.action), model.Of(later, set.action), kinds)
			}
		}
		return
	}
	if !settings.TrueOr(set.sequential, true) {
		return
	}
	undo := invert(set.action)
	for i := 1; i < len(set.members); i++ {
		rn.Order(model.Of(set.members[i-1], set.action), model.Of(set.members[i], set.action), kinds)
	}
	if !both || undo == "" {
		return
	}
	for i := 1; i < len(set.members); i++ {
		rn.Order(model.Of(set.members[i], undo), model.Of(set.members[i-1], undo), kind.kinds(undo, inverse))
	}
}

// orderSetPair orders neighbouring sets.
func (rn *Input) orderSetPair(o *cluster.Order, a, b *orderSet, kind orderKind, both bool) {
	way := oneWay
	if both {
		way = forward
	}
	// Between sets, an unset sequential counts as false.
	seqA, seqB := settings.TrueOr(a.sequential, false), settings.TrueOr(b.sequential, false)
	kinds := kind.kinds(b.action, way) // odd: between sets, the later one's action decides
	if !a.requireAll && a.action != model.TaskStop && a.action != model.TaskDemote {
		rn.orderAnyOf(o, a, b.members, a.action, b.action, kinds)
	} else {
		firsts, thens := a.members, b.members
		if seqA {
			firsts = firsts[len(firsts)-1:]
		}
		if seqB {
			thens = thens[:1]
		}
		rn.orderEach(o, firsts, a.action, thens, b.action, kinds)
	}
	if !both {
		return
	}
	undoA, undoB := invert(a.action), invert(b.action)
	if undoA == "" || undoB == "" {
		return
	}
	kinds = kind.kinds(undoB, inverse)
	if !b.requireAll && undoB != model.TaskStop && undoB != model.TaskDemote {
		rn.orderAnyOf(o, b, a.members, undoB, undoA, kinds)
		return
	}
	firsts, thens := b.members, a.members
	if seqB {
		firsts = firsts[:1]
	}
	if seqA {
		thens = thens[len(thens)-1:]
	}
	rn.orderEach(o, firsts, undoB, thens, undoA, kinds)
}

func (rn *Input) orderEach(o *cluster.Order, firsts []*model.Resource, firstAction string, thens []*model.Resource, thenAction string, kinds model.RelKind) {
	for _, first := range firsts {
		for _, then := range thens {
			rn.Order(model.Of(first, firstAction), model.Of(then, thenAction), kinds)
		}
	}
}

// orderAnyOf makes thens wait until one member of a set can act.
func (rn *Input) orderAnyOf(o *cluster.Order, set *orderSet, thens []*model.Resource, firstAction, thenAction string, kinds model.RelKind) {
	point := rn.GlobalPoint("one-or-more:" + set.id)
	point.NeedsAny = true
	for _, r := range set.members {
		rn.Order(model.Of(r, firstAction), model.Exactly(point), model.RelMin|model.RelShowThen)
	}
	for _, r := range thens {
		rn.Order(model.Exactly(point), model.Of(r, thenAction), kinds|model.RelBlock)
	}
}
