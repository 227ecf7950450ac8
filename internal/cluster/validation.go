package cluster

import (
	"cmp"
	"slices"
	"strings"
)

// Validation is the result of a validate command on one node. The zero value is that it has not run.
type Validation struct {
	State  ValidationState
	Reason string // it has no secrets, since every role may read it
}

// ValidationState is the kind of a Validation.
type ValidationState string

const (
	ValidationPassed       ValidationState = "passed"
	ValidationFailed       ValidationState = "failed"
	ValidationInconclusive ValidationState = "inconclusive"
	ValidationExcluded     ValidationState = "excluded" // it fails on a node that may not run the resource
)

// Validations returns the validate command of each primitive that has one, itself or by its template.
func (c *Config) Validations() map[string]string {
	commands, templates := map[string]string{}, map[string]string{}
	for _, t := range c.Templates {
		templates[t.ID] = t.Validate
	}
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if command := cmp.Or(r.Validate, templates[r.Template]); command != "" {
			commands[r.ID] = command
		}
	})
	return commands
}

func (c *Config) usesValidate() bool {
	return len(c.Validations()) > 0 || slices.ContainsFunc(c.Templates, func(t Resource) bool { return t.Validate != "" })
}

var validationCodec = reportCodec[Validation]{
	encode: func(v Validation) string { return strings.TrimSpace(string(v.State) + " " + v.Reason) },
	decode: func(text string) Validation {
		state, reason, _ := strings.Cut(text, " ")
		return Validation{ValidationState(state), reason}
	},
}

// Validation returns what m has reported for a primitive.
func (m *Member) Validation(id string) Validation {
	return validationReport.Get(m, id)
}

// SetValidations returns the commands after which m has reported these results and no others.
func (m *Member) SetValidations(results map[string]Validation) []Command {
	return validationReport.replace(m, results)
}
