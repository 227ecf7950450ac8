package config

import (
	"regexp"
	"slices"

	"linuxha/internal/cluster/settings"
)

// RemarkKind says what became of something when a configuration was adopted.
type RemarkKind string

const (
	LeftOut    RemarkKind = "left out"    // it has no counterpart, and is not in the text
	ToMend     RemarkKind = "to mend"     // it is in the text, but is refused or does not work until it is corrected
	Differs    RemarkKind = "differs"     // it is in the text, but this cluster does something else with it
	ToDo       RemarkKind = "to do"       // it needs a command, or a change outside the text
	NoEffect   RemarkKind = "no effect"   // it is in the text, and tunes a part of Pacemaker that does not exist here
	SpelledOut RemarkKind = "spelled out" // the text says what Pacemaker does without being told
	HandedOver RemarkKind = "handed over" // it is in the text, and only the first apply uses it: see AgentRecord
	Step       RemarkKind = "steps"       // a step of the migration; At is its number
)

// Remark is something to know about an adopted configuration.
type Remark struct {
	Kind RemarkKind `json:"kind"`
	At   string     `json:"at"` // the object: "resource vip"
	Text string     `json:"text"`
}

// Incomplete reports whether the text alone does not keep the meaning of the original.
func Incomplete(remarks []Remark) bool {
	return slices.ContainsFunc(remarks, func(r Remark) bool { return slices.Contains([]RemarkKind{LeftOut, ToMend, Differs, ToDo}, r.Kind) })
}

// ShellWord quotes a value from an imported file for a command that a remark suggests.
func ShellWord(text string) string {
	if regexp.MustCompile(`^[\w./:@-]+$`).MatchString(text) {
		return text
	}
	return settings.Quote(text)
}
