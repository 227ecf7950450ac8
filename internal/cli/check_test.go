package cli

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/health"
)

func TestCheckCountsNothingWithoutAState(t *testing.T) {
	c := examine(&client.Status{Problems: []client.Warning{{Code: health.NoState, Text: "no state"}}}, nil)
	if line := c.line(); strings.Contains(line, "|") {
		t.Error(line)
	}
}
