package storage

import (
	"context"
	"fmt"
	"slices"

	"linuxha/internal/agent/systemd"
)

// Each part of a wrapper unit may have its own directory on the shared storage, as each instance of
// PostgreSQL has. A node with other parts would then serve other data from the right disk.

// parts returns those of a wrapper unit, or the recorded ones if systemd has not answered.
func (t task) parts(unit systemd.Footprint) []string {
	if unit.Units == nil {
		return t.Record.Parts
	}
	return unit.Units[1:]
}

// compareParts describes a part that the unit has here but did not last serve with, and one that it lacks here.
func (i *Inspector) compareParts(ctx context.Context, t task) (foreign, missing string) {
	if len(t.Record.Parts) == 0 {
		return "", ""
	}
	here := t.parts(i.footprint(ctx, t.use.Agent))
	if part := firstNotIn(here, t.Record.Parts); part != "" {
		foreign = fmt.Sprintf("its unit has the part %s, with which it did not last serve, and which may open outdated data", part)
	}
	if part := firstNotIn(t.Record.Parts, here); part != "" {
		missing = fmt.Sprintf("its unit lacks the part %s, with which it last served", part)
	}
	return foreign, missing
}

func firstNotIn(these, those []string) string {
	for _, name := range these {
		if !slices.Contains(those, name) {
			return name
		}
	}
	return ""
}
