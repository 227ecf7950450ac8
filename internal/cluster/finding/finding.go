// Package finding has the results of checking and comparing configurations. It is separate from
// config so that API clients do not link the HCL parser.
package finding

import (
	"fmt"
	"strings"
)

// Problem is something in a Config that cannot be meant.
type Problem struct {
	At     string `json:"at"`               // the object: "resource vip"
	Member string `json:"member,omitempty"` // its attribute, where one is to blame
	Text   string `json:"text"`
	Hint   string `json:"hint,omitempty"`
	Code   string `json:"code,omitempty"` // as in cluster.AgentProblem
	// Remark: it can be meant, but is worth knowing, and refuses nothing.
	Remark bool `json:"remark,omitempty"`
}

func (p Problem) String() string {
	s := p.At + ": " + p.Text
	if p.Hint != "" {
		s += "; " + p.Hint
	}
	return s
}

// Error is one thing wrong with a configuration, or to be warned of.
type Error struct {
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"` // 1-based; 0 unknown
	Column  int    `json:"column,omitempty"`
	Summary string `json:"summary"`
	Hint    string `json:"hint,omitempty"` // what to do
	Code    string `json:"code,omitempty"` // as in Problem
}

func (e *Error) Error() string {
	var b strings.Builder
	if e.File != "" {
		fmt.Fprintf(&b, "%s:%d:%d: ", e.File, e.Line, e.Column)
	}
	b.WriteString(e.Summary)
	if e.Hint != "" {
		b.WriteString("; " + e.Hint)
	}
	return b.String()
}

// Change is one block that differs between two configurations.
type Change struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	What string `json:"what"` // added, removed, changed; reordered: only the order of blocks differs
	Old  string `json:"old,omitempty"`
	New  string `json:"new,omitempty"`
}
