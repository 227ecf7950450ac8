package cli

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/view/health"
)

func TestCheckCountsNothingWithoutAState(t *testing.T) {
	for _, ignore := range [][]string{nil, {health.NoState}} {
		c := examine(&client.Status{Problems: []client.Warning{{Code: health.NoState, Text: "no state"}}}, ignore)
		if _, kept := c.Counts["nodes_online"]; strings.ContainsAny(c.line(), "|0") || !kept {
			t.Errorf("%s, %v", c.line(), c.Counts)
		}
	}
}
