// Package settings has every option of the configuration once: its name and other
// spellings, what its value may be, what holds where it is not set, who acts on it,
// and what it means. Whatever reads, checks, imports or explains an option goes by
// these tables, and nobody else reads one by its name.
package settings

import (
	"slices"
	"strings"
)

// Option is one option as people set it.
type Option struct {
	Name    string   // as Pacemaker has it today, with "-"
	Also    []string // other spellings that are read
	Shown   string   // how it is printed, if not as Name with "_" for "-"
	Kind    Kind
	Choices []Choice // if there are any, the only values
	By      Actor
	Default string // what holds where nothing is said, in words for people
	Meaning string // one plain sentence
	// Fixed: no condition may stand on it, since all nodes have to agree on it at any
	// moment, also one that hears nobody. Where a stored configuration has one all the
	// same, Safest counts; if that is "", what stands under the condition does not.
	Fixed  bool
	Safest string
	// Instead is for an option that has no effect in a running cluster, and is accepted so
	// that a configuration of Pacemaker's can be taken over: what happens instead.
	Instead string
	// Harmless is the value of such an option with which Pacemaker fences, monitors and places as
	// this cluster does, or anyValue.
	Harmless string
}

const anyValue = "*"

// Missed reports whether a cluster behaves differently because it ignores this value of an option.
func (o *Option) Missed(value string) bool {
	switch {
	case o.Instead == "" || o.Harmless == anyValue:
		return false
	case o.Kind == Duration && o.Harmless != "":
		return Milliseconds(value) != Milliseconds(o.Harmless)
	}
	return value != o.Harmless
}

// Choice is a value that an option can have, with its meaning.
type Choice struct{ Value, Meaning string }

// Actor says which part of the cluster acts on an option.
type Actor string

const (
	Scheduler Actor = "scheduler" // decides what runs where
	Core      Actor = "core"      // each node's own decisions, and those of the leader
	Both      Actor = "scheduler and core"
	Devices   Actor = "fencing" // calls fence devices
	Nobody    Actor = ""
)

// Table is a set of options that can stand in the same place.
type Table struct {
	options []*Option
	byName  map[string]*Option // by all spellings
}

// add puts an option into the table. The tables are complete once the package is
// initialized.
func (t *Table) add(o Option) *Option {
	if t.byName == nil {
		t.byName = map[string]*Option{}
	}
	t.options = append(t.options, &o)
	for _, name := range append([]string{o.Name}, o.Also...) {
		t.byName[name] = &o
	}
	return &o
}

// Find returns the option of that name, in any of its spellings and with "-" or
// "_", or nil.
func (t *Table) Find(name string) *Option {
	if o := t.byName[name]; o != nil {
		return o
	}
	return t.byName[strings.ReplaceAll(name, "_", "-")]
}

// fixed tells whether no condition may stand on an option; none is where t is nil.
func (t *Table) fixed(name string) bool {
	if t == nil {
		return false
	}
	o := t.byName[name]
	return o != nil && o.Fixed
}

// Options returns the options, sorted by name.
func (t *Table) Options() []*Option {
	return slices.SortedFunc(slices.Values(t.options), func(a, b *Option) int { return strings.Compare(a.Label(), b.Label()) })
}

// Names returns all names that people can write, sorted.
func (t *Table) Names() []string {
	var names []string
	for _, o := range t.options {
		names = append(names, strings.ReplaceAll(o.Name, "-", "_"))
		for _, name := range o.Also {
			names = append(names, strings.ReplaceAll(name, "-", "_"))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Label is the name as the configuration language prints it.
func (o *Option) Label() string {
	if o.Shown != "" {
		return o.Shown
	}
	return strings.ReplaceAll(o.Name, "-", "_")
}

// As returns the pair that sets the option to a value.
func (o *Option) As(value string) NVPair { return NVPair{Name: o.Name, Value: value} }

// Values are the values of options by their names, after rules and defaults were
// applied.
type Values map[string]string
