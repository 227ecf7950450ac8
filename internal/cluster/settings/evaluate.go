package settings

import (
	"sort"
	"time"
)

// Evaluator evaluates the blocks of one configuration at one moment.
type Evaluator struct {
	Now time.Time
	// References indexes the configuration; it is asked once something refers.
	References func() *References
	// Conditions says what conditions can change.
	Conditions Conditions
	// Recheck is when time alone may change the outcome of a rule; zero: never.
	Recheck time.Time
}

// Conditions says which options the conditions of an evaluation can change.
type Conditions int

const (
	// ChangeOthers is the rule here: all options that are not Fixed.
	ChangeOthers Conditions = iota
	// ChangeAll is Pacemaker's, for its recorded situations.
	ChangeAll
	// ChangeNothing leaves out what stands under a condition, which is not even looked at:
	// for who needs to know what is Fixed.
	ChangeNothing
)

// RecheckAt notes that something may change at t by itself.
func (e *Evaluator) RecheckAt(t time.Time) {
	if t.After(e.Now) && (e.Recheck.IsZero() || t.Before(e.Recheck)) {
		e.Recheck = t
	}
}

// Merge evaluates blocks of name-value pairs into into: blocks by descending score,
// later ones of the same score first, and the first value of a name wins, also over
// what into has already (SCHEDULER.md 3).
func (e *Evaluator) Merge(sets []AttrSet, c Context, into Values) {
	e.merge(sets, c, into, nil)
}

// merge is Merge for options of the table.
func (e *Evaluator) merge(sets []AttrSet, c Context, into Values, table *Table) {
	switch len(sets) {
	case 0:
		return
	case 1:
		e.mergeOne(e.set(&sets[0]), c, into, table)
		return
	}
	for _, set := range e.order(sets, "") {
		e.mergeOne(set, c, into, table)
	}
}

// Overlay is Merge for the transient attributes of a node, of which those that come
// later replace what came before, so that of blocks of the same score the first in the
// document wins (crm_simulate; no recorded case).
func (e *Evaluator) Overlay(sets []AttrSet, into Values) {
	for _, set := range e.order(sets, "") {
		block := Values{}
		e.mergeOne(set, Context{}, block, nil)
		for name, value := range block {
			into[name] = value
		}
	}
}

// Cluster evaluates the cluster options. Pacemaker tries its own block before all
// others.
func (e *Evaluator) Cluster(sets []AttrSet) Cluster {
	values := Values{}
	for _, set := range e.order(sets, "cib-bootstrap-options") {
		e.mergeOne(set, Context{}, values, ClusterOptions)
	}
	return ReadCluster(values)
}

// Ruled tells whether some block counts only under a rule, so that its outcome may
// differ by node.
func (e *Evaluator) Ruled(sets []AttrSet) bool {
	for i := range sets {
		if set := e.set(&sets[i]); set != nil && set.Rule != nil {
			return true
		}
	}
	return false
}

// order returns the blocks in the order in which they are tried; the one with the id
// first, if any, before all others.
func (e *Evaluator) order(sets []AttrSet, first string) []*AttrSet {
	order := make([]*AttrSet, 0, len(sets))
	for i := len(sets) - 1; i >= 0; i-- {
		if set := e.set(&sets[i]); set != nil {
			order = append(order, set)
		}
	}
	sort.SliceStable(order, func(i, j int) bool {
		a, b := order[i], order[j]
		if first != "" && (a.ID == first) != (b.ID == first) {
			return a.ID == first
		}
		return a.Score > b.Score
	})
	return order
}

// mergeOne merges one block, of options of the table if that is not nil.
func (e *Evaluator) mergeOne(set *AttrSet, c Context, into Values, table *Table) {
	if set == nil {
		return
	}
	conditional := set.Rule != nil && e.Conditional(set)
	if !conditional || e.Conditions == ChangeAll {
		table = nil
	}
	passes := !conditional || e.Conditions != ChangeNothing && e.Passes(set.Rule, c)
	if !passes && table == nil {
		return
	}
	for i := range set.Pairs {
		p := &set.Pairs[i]
		name, value, file := p.Name, p.Value, p.File
		if p.Ref != "" {
			target := e.References().Pairs[p.Ref]
			if target == nil {
				continue
			}
			value, file = target.Value, target.File
			if name == "" {
				name = target.Name
			}
		}
		if table.fixed(name) {
			if value = table.byName[name].Safest; value == "" {
				continue
			}
		} else if !passes {
			continue
		}
		if value == "#default" {
			delete(into, name)
			delete(c.Files, name)
		} else if _, set := into[name]; !set {
			into[name] = value
			if file != "" && c.Files != nil {
				c.Files[name] = file
			}
		}
	}
}

// Conditional tells whether a block counts under a condition only.
func (e *Evaluator) Conditional(set *AttrSet) bool {
	rule := e.Rule(set.Rule)
	return rule != nil && len(rule.Conditions) > 0
}

// set follows a block that stands for another; nil if that does not exist.
func (e *Evaluator) set(set *AttrSet) *AttrSet {
	if set == nil || set.Ref == "" {
		return set
	}
	return e.References().Set(set)
}

// Rule follows a rule that stands for another; nil if that does not exist.
func (e *Evaluator) Rule(rule *Rule) *Rule {
	if rule == nil || rule.Ref == "" {
		return rule
	}
	return e.References().Rule(rule)
}
