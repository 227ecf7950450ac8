package storage

import (
	"context"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// Each part of a wrapper unit may have its own directory on the shared storage, as each instance of
// PostgreSQL has. A node with other parts would then serve other data from the right disk.

// partsToRecord returns the parts of a unit that serves on self, and the node whose they are. A node
// that only lacks some of another member's parts keeps that record: it is the one that is incomplete.
func (t task) partsToRecord(state *cluster.State, self string) (parts []string, node string) {
	old := t.Record
	if t.Unit.Units == nil { // systemd has not answered
		return old.Parts, old.PartsOf
	}
	here := t.Unit.Units[1:]
	ofAnotherMember := old.PartsOf != self && state.Member(old.PartsOf) != nil
	onlyLacksSome := len(here) < len(old.Parts) && firstNotIn(here, old.Parts) == ""
	switch {
	case ofAnotherMember && onlyLacksSome:
		return old.Parts, old.PartsOf
	case len(here) == 0:
		return nil, ""
	}
	return here, self
}

// compareParts describes a difference from the parts with which the unit last served. fatal forbids a
// start. With only missing, the node is the last resort, because the other parts can still serve. A change
// on the recorded node is the administrator's, who has converted the data there.
func (i *Inspector) compareParts(ctx context.Context, t task) (fatal, missing string, err error) {
	recorded, node := t.Record.Parts, t.Record.PartsOf
	if len(recorded) == 0 || node == i.host.Node || !t.use.Agent.MayBeUnit() {
		return "", "", nil
	}
	unit, err := i.host.Footprint(ctx, t.use.Agent.Type)
	if err != nil {
		return "", "", fmt.Errorf("cannot read the parts of its unit: %w", err)
	}
	here := unit.Units[1:]
	if part := firstNotIn(here, recorded); part != "" {
		fatal = fmt.Sprintf("its unit has the part %s, which it did not have on %s, and which may open outdated data", part, node)
	}
	if part := firstNotIn(recorded, here); part != "" {
		missing = fmt.Sprintf("its unit lacks the part %s, which it had on %s", part, node)
	}
	if len(here) == 0 { // The empty wrapper would be active, and serve nothing.
		fatal = missing
	}
	return fatal, missing, nil
}

// missingPart returns a part of the record that the unit lacks on this node, which serves.
func (t task) missingPart(record cluster.StorageRecord, known string) string {
	if t.Unit.Units == nil { // systemd has not answered, or was not asked
		return known
	}
	return firstNotIn(record.Parts, t.Unit.Units)
}

func firstNotIn(these, those []string) string {
	for _, name := range these {
		if !slices.Contains(those, name) {
			return name
		}
	}
	return ""
}
