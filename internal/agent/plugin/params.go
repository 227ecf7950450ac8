package plugin

import (
	"errors"
	"fmt"

	"linuxha/internal/cluster"
)

// paramError is an error that 'ha plan' can attribute to one parameter's line.
type paramError struct {
	name string
	error
}

// BadParam returns an error about the value of a parameter.
func BadParam(name, format string, args ...any) error {
	return paramError{name, fmt.Errorf("parameter %s: %w", name, fmt.Errorf(format, args...))}
}

// MissingParam returns the error for a required parameter that is not set.
func MissingParam(name string) error {
	return paramError{name, fmt.Errorf("parameter %s is missing", name)}
}

// Invalid returns what Prepare reports for parameters that cannot be used.
func Invalid(err error) []cluster.AgentProblem {
	bad, _ := errors.AsType[paramError](err)
	return []cluster.AgentProblem{{Parameter: bad.name, Text: err.Error()}}
}
