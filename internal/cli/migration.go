package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// migrations follows the live migrations of the guests that a command moves.
type migrations struct {
	progress io.Writer
	patient  bool                        // the user has set no time limit
	before   map[string]*client.Resource // the guests when the command began

	shown    map[string]string // the last summary of each
	shownAt  map[string]time.Time
	underWay bool // in the last status
	seen     bool // since the time limit last began
}

// waitsForMigrations completes the help of a flag --wait.
const waitsForMigrations = "; unless it is set, a live migration may take longer"

func followMigrations(cmd *cobra.Command, primitives []*client.Resource) *migrations {
	m := &migrations{
		progress: cmd.ErrOrStderr(), patient: !cmd.Flags().Changed("wait"),
		before: map[string]*client.Resource{}, shown: map[string]string{}, shownAt: map[string]time.Time{},
	}
	for _, p := range primitives {
		if p.Agent == cluster.VMAgent.String() || p.Agent == "" { // a template's agent is not shown
			m.before[p.ID] = p
		}
	}
	return m
}

// followed returns the guests as they are in s.
func (m *migrations) followed(s *client.Status) []*client.Resource {
	return slices.DeleteFunc(allPrimitives(s), func(p *client.Resource) bool { return m.before[p.ID] == nil })
}

func allPrimitives(s *client.Status) (all []*client.Resource) {
	for i := range s.Resources {
		all = append(all, primitivesOf(&s.Resources[i])...)
	}
	return all
}

// observe prints the progress. Other guests' migrations count as under way too, since they may come first.
func (m *migrations) observe(s *client.Status) {
	m.underWay = false
	for _, p := range allPrimitives(s) {
		if p.Migration == nil {
			continue
		}
		m.underWay, m.seen = true, true
		if text := p.Migration.Summary; m.before[p.ID] != nil && text != m.shown[p.ID] && time.Since(m.shownAt[p.ID]) > progressPause {
			m.shown[p.ID], m.shownAt[p.ID] = text, time.Now()
			fmt.Fprintf(m.progress, "%s  %s\n", p.ID, text)
		}
	}
}

// outlast repeats a wait that has timed out during a migration. The agent ends one that stalls.
func (m *migrations) outlast(wait func() error) error {
	for {
		m.seen = m.underWay
		err := wait()
		if _, late := errors.AsType[notDone](err); !late || !m.patient || !m.seen {
			return err
		}
	}
}

// resultTime is how long a source may take to report the figures of a migration that has ended.
const resultTime = 3 * time.Second

// results returns the migrations that have succeeded since the command began, by resource. It warns
// of guests that began one and have neither that success nor a failure that left them running.
func (m *migrations) results(ctx context.Context) map[string]*client.Migrated {
	done := map[string]*client.Migrated{}
	var unconfirmed []string
	collect := func(s *client.Status) (complete bool) {
		unconfirmed = nil
		for _, p := range m.followed(s) {
			if old := m.before[p.ID]; p.Migrated != nil && slices.Contains(runsOn(old), p.Migrated.Source) && !slices.Contains(runsOn(old), p.Migrated.Target) {
				done[p.ID] = p.Migrated
			} else if m.shown[p.ID] != "" && (!slices.Equal(runsOn(p), runsOn(old)) || p.Migration == nil && !m.declined(p, "")) {
				unconfirmed = append(unconfirmed, p.ID)
			}
		}
		return unconfirmed == nil
	}
	if len(m.before) > 0 {
		_ = waitStatus(ctx, resultTime, collect) // the move does not depend on its figures
	}
	for _, id := range unconfirmed {
		fmt.Fprintf(m.progress, "%s  the source has not confirmed the live migration, so the guest may have rebooted; see 'ha events'\n", id)
	}
	return done
}

func printMigrated(out io.Writer, done map[string]*client.Migrated) {
	for _, id := range slices.Sorted(maps.Keys(done)) {
		x := done[id]
		fmt.Fprintf(out, "%s  migrated to %s in %s", id, x.Target, span(x.Duration))
		if x.Pause > 0 {
			fmt.Fprintf(out, ", paused for %s", x.Pause.Round(time.Millisecond))
		}
		fmt.Fprintln(out)
	}
}

// declined reports whether a migration of a guest in r has been declined since the command began:
// one to target, or with "" any.
func (m *migrations) declined(r *client.Resource, target string) bool {
	return slices.ContainsFunc(primitivesOf(r), func(p *client.Resource) bool {
		old := m.before[p.ID]
		return old != nil && slices.ContainsFunc(p.Declined, func(d client.DeclinedMigration) bool {
			return (target == "" || d.Target == target) && !slices.Contains(old.Declined, d)
		})
	})
}

// observing returns a picker that also observes each status.
func (m *migrations) observing(pick picker) picker {
	return func(s *client.Status) *client.Resource {
		m.observe(s)
		return pick(s)
	}
}

// awaitQuiet waits until the cluster has nothing left to do.
func (m *migrations) awaitQuiet(cmd *cobra.Command, limit time.Duration) error {
	pending := pendingWork()
	return m.outlast(func() error {
		_, err := waitFor(cmd, limit, func(ctx context.Context) ([]string, error) {
			if len(m.before) > 0 {
				if s, err := connect().Status(ctx); err == nil {
					m.observe(s)
				}
			}
			return pending(ctx)
		})
		return err
	})
}

// awaitEmpty waits until a node runs nothing, or the cluster has no target left for its guests.
func (m *migrations) awaitEmpty(ctx context.Context, limit time.Duration, node string) error {
	left := &client.Resource{}
	onNode := m.observing(func(s *client.Status) *client.Resource {
		left.Members = nil
		for _, p := range allPrimitives(s) {
			if slices.Contains(runsOn(p), node) {
				left.Members = append(left.Members, *p)
			}
		}
		return left
	})
	isEmpty := false
	err := m.outlast(func() error {
		err := waitStatus(ctx, limit, func(s *client.Status) bool {
			isEmpty = empty(s, node)
			return m.declined(onNode(s), "") || isEmpty
		})
		if err == nil && !isEmpty { // there may be another target
			_, _, err = settle(ctx, limit, onNode, func(r *client.Resource) bool { return len(r.Members) == 0 })
		}
		return err
	})
	if why := notMoved(left); why != "" && !m.underWay {
		return fmt.Errorf("%s\nthe cluster keeps trying; to try at once, fix the cause and run 'ha resource cleanup --node %s'", why, node)
	}
	if err == nil && !isEmpty {
		return waitStatus(ctx, limit, func(s *client.Status) bool { return empty(s, node) })
	}
	return err
}

// inTransit reports whether a guest in r is migrating, or may be on either end of a migration.
func inTransit(r *client.Resource) bool {
	return slices.ContainsFunc(primitivesOf(r), func(p *client.Resource) bool {
		return p.Migration != nil || p.Agent == cluster.VMAgent.String() && len(p.On) > 1
	})
}

// notMoved has a line for each guest in r whose migration was declined, and is "" if there is none.
func notMoved(r *client.Resource) string {
	var lines []string
	for _, p := range primitivesOf(r) {
		reasons := make([]string, len(p.Declined))
		for i, d := range p.Declined {
			if reasons[i] = d.Reason; len(reasons) > 1 {
				reasons[i] = fmt.Sprintf("to %s (%s)", d.Target, d.Reason)
			}
		}
		if len(reasons) > 0 {
			lines = append(lines, fmt.Sprintf("%s was not moved and still runs on %s: %s", p.ID, p.Declined[0].Source, strings.Join(reasons, "; ")))
		}
	}
	return strings.Join(lines, "\n")
}
