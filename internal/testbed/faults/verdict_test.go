package faults

import (
	"testing"

	"linuxha/internal/testbed/judge"
)

func TestKnownGapsAreValid(t *testing.T) {
	if _, err := judge.ParseLimits(knownGaps); err != nil {
		t.Error(err)
	}
}
