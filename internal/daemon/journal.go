package daemon

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Journal lines may contain anything, so they go only to administrators, on demand. They never
// enter the replicated state, events or alerts.

const (
	shownLines  = 10  // of a journal, in a terminal
	reportLines = 200 // in a report
	reportUnits = 20  // of each node, in a report
)

// unitOf returns the systemd unit that a resource is on this node, or "".
func (d *Daemon) unitOf(state *cluster.State, resource string) string {
	l, r := d.coreRun.Load(), state.Config.FindResource(resource)
	if l == nil || r == nil {
		return ""
	}
	agent, _ := state.Config.ParamsOf(r)
	return l.runner.Unit(agent)
}

// failureJournal returns the journal of a resource's unit up to its last failure on this node.
func (d *Daemon) failureJournal(ctx context.Context, resource string) (*client.Journal, error) {
	state, _ := d.State()
	unit := d.unitOf(state, resource)
	if unit == "" {
		return &client.Journal{}, nil
	}
	until := lastFailures(state.Member(d.settings.Node))[resource] // a restart may have logged much since
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	text, err := systemd.Journal(ctx, unit, time.Time{}, until, shownLines)
	return &client.Journal{Unit: unit, Lines: text}, err
}

// lastFailures returns when the last failed operation of each resource ended on a node, at the
// latest. The time is zero if only a fail count is left.
func lastFailures(m *cluster.Member) map[string]time.Time {
	ended := map[string]time.Time{}
	if m == nil {
		return ended
	}
	for c := range m.FailCounts() {
		ended[cluster.ConfiguredID(c.Instance)] = time.Time{}
	}
	for _, h := range m.History {
		for _, e := range h.Operations {
			took, _ := strconv.Atoi(e.ExecTime)
			at := time.Unix(e.LastRCChange+2, 0).Add(time.Duration(took) * time.Millisecond) // the start is rounded down, and journald lags
			if id := cluster.ConfiguredID(h.ID); e.Failed() && at.After(ended[id]) {
				ended[id] = at
			}
		}
	}
	return ended
}

// testJournal returns what a resource's unit has logged last, as the output of a failed test.
func (d *Daemon) testJournal(ctx context.Context, state *cluster.State, resource string) string {
	unit := d.unitOf(state, resource)
	if unit == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	lines, err := systemd.Journal(ctx, unit, time.Time{}, time.Time{}, shownLines)
	if err != nil {
		return err.Error()
	}
	return strings.Join(lines, "\n")
}

// addJournals adds a file to a report for each unit that has logged on this node. Failed units
// come first, but not alone: a cleanup may have erased the failure.
func (d *Daemon) addJournals(ctx context.Context, files map[string]string, since time.Time) {
	ctx, cancel := context.WithTimeout(ctx, checkTime/2)
	defer cancel()
	state, _ := d.State()
	failures := lastFailures(state.Member(d.settings.Node))
	resources := slices.Sorted(maps.Keys(failures))
	for _, use := range config.Uses(&state.Config) {
		if _, failed := failures[use.Resource]; !failed && use.Agent.MayBeUnit() {
			resources = append(resources, use.Resource)
		}
	}
	read := 0
	for _, resource := range resources {
		unit := d.unitOf(state, resource)
		if unit == "" {
			continue
		}
		if read++; read > reportUnits {
			files["omitted-journals.txt"] += unit + "\n"
			continue
		}
		lines, err := systemd.Journal(ctx, unit, since, time.Time{}, reportLines)
		if err != nil {
			lines = []string{err.Error()}
		}
		if len(lines) > 0 {
			files[unit+".log"] = strings.Join(lines, "\n") + "\n"
		}
	}
}
