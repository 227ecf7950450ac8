package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
)

const (
	// reloadSettle is the wait before a check: most servers load their files after the reload has returned.
	reloadSettle   = time.Second
	reloadAttempts = 3
)

// pushChecks judges whether new files have harmed a resource on this node.
type pushChecks struct {
	life            *life
	hasUntriedFiles bool
	running         []string // primitives
	checks          []pushCheck
}

type pushCheck struct {
	cluster.Check
	primitive    string
	passedBefore bool
}

// Checks leaves out those that fail already, since a dead backend must not block a new certificate.
func (f fileService) Checks(ctx context.Context, resource string, hasUntriedFiles bool) func() (string, error) {
	l := f.d.life.Load()
	if l == nil {
		return func() (string, error) { return "", errRestarting }
	}
	p := pushChecks{life: l, hasUntriedFiles: hasUntriedFiles}
	state, primitives := f.primitives(resource)
	for _, r := range primitives {
		active, promoted := l.checks.Runs(r.ID)
		if !active && !p.mayHaveCausedRestart(r.ID) {
			continue
		}
		p.running = append(p.running, r.ID)
		for _, c := range state.Config.ChecksOf(r) {
			if c.AppliesTo(promoted) {
				p.checks = append(p.checks, pushCheck{c, r.ID, check.Try(ctx, c) == ""})
			}
		}
	}
	return func() (string, error) { return p.await(ctx) }
}

// mayHaveCausedRestart reports whether the new files may be why an instance is between two starts.
func (p pushChecks) mayHaveCausedRestart(id string) bool {
	state, local := p.life.d.State()
	service := state.Agreed().ServiceOf(id)
	restarting := service.IsPlainClone() && p.life.checks.Findings()[id].Withdrawn()
	return restarting && p.hasUntriedFiles && local.Quorate && fitness.In(state).ServesBesides(service, local.Node)
}

// counts reports whether a failure of the check on a node speaks against the new files.
func (c pushCheck) counts(state *cluster.State, node string, filesAreSuspect bool) bool {
	key := cluster.CheckKey(c.Check)
	if m := state.Member(node); m != nil && cluster.ReportedChecks(state, m, c.primitive).Result(key).Load {
		return false
	}
	return c.passedBefore || filesAreSuspect && cluster.PassesElsewhere(state, node, c.primitive, key)
}

func (p pushChecks) await(ctx context.Context) (note string, err error) {
	if len(p.running) == 0 {
		return "", nil
	}
	var first error // later ones may only show the cluster's reaction to the first
	for range reloadAttempts {
		if !cadence.Sleep(ctx, reloadSettle) {
			return "", ctx.Err()
		}
		if note, err = p.try(ctx); err == nil {
			return note, nil
		}
		if first == nil || errors.Is(first, files.ErrFailedBefore) {
			first = err
		}
	}
	return "", fmt.Errorf("a check fails with the new files: %w", first)
}

func (p pushChecks) try(ctx context.Context) (note string, err error) {
	for _, id := range p.running {
		if active, _ := p.life.checks.Runs(id); !active {
			return "", fmt.Errorf("%s has stopped", id)
		}
	}
	state, local := p.life.d.State() // the other nodes may only just have noticed a shared failure
	var skipped []string
	var older error
	for _, c := range p.checks {
		if !c.counts(state, local.Node, p.hasUntriedFiles && local.Quorate) {
			skipped = append(skipped, cluster.CheckName(c.Check))
			continue
		}
		switch reason := check.Try(ctx, c.Check); {
		case reason == "":
		case c.passedBefore:
			return "", fmt.Errorf("%s\n  if that is intended, change the check of %s first with 'ha config edit', so that it accepts the old and the new answer",
				reason, cluster.CheckName(c.Check))
		default:
			older = fmt.Errorf("%s\n  %w; if the files are not the cause, repair %s or put it in standby, and push again",
				reason, files.ErrFailedBefore, local.Node)
		}
	}
	if older != nil {
		return "", older
	}
	var gaps []string
	if len(skipped) > 0 {
		gaps = append(gaps, strings.Join(skipped, ", ")+" failed before the push")
	}
	for _, id := range p.running {
		gaps = append(gaps, p.life.d.forecaster.MisleadingChecks(ctx, local.Node, id)...)
	}
	if len(gaps) > 0 {
		return "not fully checked (" + strings.Join(gaps, "; ") + ")", nil
	}
	return "checked", nil
}
