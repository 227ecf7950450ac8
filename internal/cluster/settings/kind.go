package settings

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Kind is what the value of an option must look like.
type Kind int

const (
	Text Kind = iota
	Boolean
	Integer
	Score    // integer or ±INFINITY
	Duration // Go's or Pacemaker's form; kept as text that Pacemaker reads
	Percent
)

func (k Kind) String() string {
	return [...]string{"text", "true or false", "whole number", "score", "duration", "percentage"}[k]
}

// Takes says in words what the option can be set to.
func (o *Option) Takes() string {
	if o.Choices != nil {
		return strings.ToLower(strings.Join(o.values(), ", "))
	}
	return o.Kind.String()
}

func (o *Option) values() []string {
	values := make([]string, len(o.Choices))
	for i, c := range o.Choices {
		values[i] = c.Value
	}
	return values
}

// Canonical checks a value and returns the form that is stored. The error says what
// would be right.
func (o *Option) Canonical(value string) (string, error) {
	if o.Choices != nil {
		return OneOf(value, o.values()...)
	}
	return o.Kind.Canonical(value)
}

// OneOf returns the one of values that value means, whatever its case and whether
// it has "-" or "_".
func OneOf(value string, values ...string) (string, error) {
	for _, v := range values {
		if strings.EqualFold(v, value) || strings.EqualFold(strings.ReplaceAll(v, "-", "_"), value) {
			return v, nil
		}
	}
	return "", fmt.Errorf("%q is not one of %s", value, strings.ToLower(strings.Join(values, ", ")))
}

// Canonical checks a value of kind k and returns the form that is stored.
func (k Kind) Canonical(value string) (string, error) {
	switch k {
	case Boolean:
		if v, ok := truth(value); ok {
			return strconv.FormatBool(v), nil
		}
		return "", fmt.Errorf("%q is not true or false", value)
	case Integer:
		if _, err := strconv.Atoi(value); err != nil {
			return "", fmt.Errorf("%q is not a whole number", value)
		}
	case Score:
		return canonicalScore(value)
	case Duration:
		return canonicalDuration(value)
	case Percent:
		if n, err := strconv.Atoi(strings.TrimSuffix(value, "%")); err != nil || n < 0 {
			return "", fmt.Errorf("%q is not a percentage such as \"80%%\"", value)
		}
	}
	return value, nil
}

// Loosely is Canonical for what was written for Pacemaker, which ignores what
// follows a number.
func (o *Option) Loosely(value string) (string, error) {
	if o.Choices != nil {
		return o.Canonical(strings.TrimSpace(value))
	}
	return o.Kind.Loosely(value)
}

// Loosely is Canonical for what was written for Pacemaker.
func (k Kind) Loosely(value string) (string, error) {
	v, err := k.Canonical(strings.TrimSpace(value))
	if err == nil {
		return v, nil
	}
	switch k {
	case Integer, Score:
		number := strings.TrimSpace(value)
		digits := strings.TrimLeft(strings.TrimLeft(number, "+-"), "0123456789")
		if n, wrong := strconv.Atoi(strings.TrimSuffix(number, digits)); wrong == nil {
			return strconv.Itoa(n), nil
		}
	case Duration:
		if ms := Milliseconds(value); ms > 0 {
			return DurationText(time.Duration(ms) * time.Millisecond), nil
		}
	}
	return "", err
}

// canonicalScore accepts integers and the spellings of infinity.
func canonicalScore(value string) (string, error) {
	switch strings.ToUpper(value) {
	case "INFINITY", "+INFINITY":
		return "INFINITY", nil
	case "-INFINITY":
		return "-INFINITY", nil
	}
	if _, err := strconv.Atoi(value); err != nil {
		return "", fmt.Errorf("%q is not a score: a whole number, infinity or -infinity", value)
	}
	return value, nil
}
