package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/view/coverage"
)

const (
	// reloadSettle is the wait before a check: most servers load their files after the reload has returned.
	reloadSettle   = time.Second
	reloadAttempts = 3
	// backEndStartTime is how long a back end may take to answer after systemd has reloaded or started it.
	backEndStartTime = 30 * time.Second
)

// pushChecks judges whether new files have harmed a resource on this node.
type pushChecks struct {
	*Host
	runtime         *Runtime
	hasUntriedFiles bool
	running         []string // primitives
	checks          []pushCheck
	block           cluster.FileSet
	backEnds        []backEndWatch
}

type pushCheck struct {
	cluster.Check
	probe        cluster.Check // the check itself, or the same in the other address family
	primitive    string
	passedBefore bool
	bodyBefore   check.Body
}

// tryBefore records how a probe of a check does with the former files.
func tryBefore(ctx context.Context, primitive string, c, probe cluster.Check) pushCheck {
	found := check.Diagnose(ctx, probe)
	passes := found.Reason == ""
	return pushCheck{Check: c, probe: probe, primitive: primitive, passedBefore: passes, bodyBefore: found.Body}
}

// hasLostBody reports whether a page has become empty. Some servers answer so for a site that they do not have.
func (c pushCheck) hasLostBody(now check.Diagnosis) bool {
	return c.bodyBefore == check.Filled && now.Body == check.Blank && !settings.IsLiveness(c.Check)
}

// Checks leaves out those that fail already, since a dead backend must not block a new certificate.
func (f liveService) Checks(ctx context.Context, block cluster.FileSet, hasUntriedFiles bool) func() (string, error) {
	rt := f.Runtime()
	if rt == nil {
		return func() (string, error) { return "", errRestarting }
	}
	p := pushChecks{Host: f.Host, runtime: rt, block: block, hasUntriedFiles: hasUntriedFiles}
	state, primitives := f.primitives(block.Resource)
	for _, unit := range block.Reload { // it may belong to another service
		for _, r := range primitivesOfUnit(state, unit) {
			if !slices.Contains(primitives, r) {
				primitives = append(primitives, r)
			}
		}
	}
	for _, r := range primitives {
		active, promoted := rt.Checks.Runs(r.ID)
		if !active && !p.mayHaveCausedRestart(r.ID) {
			continue
		}
		p.running = append(p.running, r.ID)
		for _, c := range state.Config.ChecksOf(r) {
			if !c.AppliesTo(promoted) {
				continue
			}
			own := tryBefore(ctx, r.ID, c, c)
			p.checks = append(p.checks, own)
			inOtherFamily, isDualStack := coverage.InOtherFamily(c, forecast.AddressesOf(state, r.ID))
			if !own.passedBefore || !isDualStack {
				continue
			}
			if other := tryBefore(ctx, r.ID, c, inOtherFamily); other.passedBefore {
				p.checks = append(p.checks, other)
			}
		}
	}
	for _, unit := range f.BackEnds(block.Reload) {
		before, err := rt.backEnd(ctx, unit)
		staysStopped := before.Stopped && !before.Failing
		if err == nil && !staysStopped { // the reload reports an error
			p.backEnds = append(p.backEnds, backEndWatch{unit: unit, workedBefore: before.Works()})
		}
	}
	return func() (string, error) { return p.await(ctx) }
}

// mayHaveCausedRestart reports whether the new files may be why an instance is between two starts.
func (p pushChecks) mayHaveCausedRestart(id string) bool {
	state, local := p.Daemon.State()
	service := state.Agreed().ServiceOf(id)
	restarting := service.IsPlainClone() && p.runtime.Checks.Findings()[id].Withdrawn()
	return restarting && p.hasUntriedFiles && local.Quorate && fitness.In(state).ServesBesides(service, local.Node)
}

// wasDueForRestart reports whether an instance alone failed a check before the push. Its stop is then
// no news, and only its checks judge the files.
func (p pushChecks) wasDueForRestart(id string) bool {
	state, local := p.Daemon.State()
	return slices.ContainsFunc(p.checks, func(c pushCheck) bool {
		failedBefore := c.primitive == id && c.Restarts() && !c.passedBefore
		return failedBefore && cluster.PassesElsewhere(state, local.Node, id, cluster.CheckKey(c.Check))
	})
}

// counts reports whether a failure of the check on a node speaks against the new files.
func (c pushCheck) counts(state *cluster.State, node string, filesAreSuspect bool) bool {
	key := cluster.CheckKey(c.Check)
	if m := state.Member(node); m != nil && cluster.ReportedChecks(state, m, c.primitive).Result(key).Load {
		return false
	}
	return c.passedBefore || filesAreSuspect && cluster.PassesElsewhere(state, node, c.primitive, key)
}

// await repeats the checks a few times, or until a deadline while a back end may be starting.
func (p pushChecks) await(ctx context.Context) (note string, err error) {
	if len(p.running)+len(p.backEnds) == 0 {
		return "", nil
	}
	p.backEnds = slices.Clone(p.backEnds) // restored files are watched from the beginning
	began, failures := time.Now(), 0
	var first error // later ones may only show the cluster's reaction to the first
	for failures < reloadAttempts {
		if !cadence.Sleep(ctx, reloadSettle) {
			return "", ctx.Err()
		}
		mayWait := len(p.backEnds) > 0 && time.Since(began) < p.startTime()
		skipped, checkErr := p.try(ctx)
		skippedUnits, unitErr := p.tryBackEnds(ctx, mayWait)
		switch err = cmp.Or(checkErr, unitErr); {
		case err == nil:
			return p.note(ctx, append(skipped, skippedUnits...)), nil
		case errors.Is(unitErr, errCrashed):
			return "", fmt.Errorf("with the new files, %w", unitErr)
		case mayWait && !isWrongAnswer(err):
			continue
		case first == nil, errors.Is(first, ErrFailedBefore):
			first = err
		}
		failures++
	}
	if len(p.backEnds) > 0 && !isWrongAnswer(first) {
		first = fmt.Errorf("%w\n  if a back end needs more than %v to start, make its unit wait until it is ready, with Type=notify or ExecStartPost=", first, p.startTime())
	}
	return "", fmt.Errorf("a check fails with the new files: %w", first)
}

// startTime is shorter if the clients have no other node to go to meanwhile.
func (p pushChecks) startTime() time.Duration {
	state, local := p.Daemon.State()
	service := state.Agreed().ServiceOf(p.block.Resource)
	if service.IsPlainClone() && local.Quorate && fitness.In(state).ServesBesides(service, local.Node) {
		return backEndStartTime
	}
	return backEndStartTime / 2
}

// checkError is the error of a check that has failed.
type checkError struct {
	error
	failure check.Diagnosis
}

func (e checkError) Unwrap() error { return e.error }

// missingBackEnd has the statuses that a proxy returns while its back end is not there.
var missingBackEnd = []traffic.Symptom{
	traffic.Status(http.StatusBadGateway), traffic.Status(http.StatusServiceUnavailable), traffic.Status(http.StatusGatewayTimeout),
}

// isWrongAnswer reports whether a page has returned something that waiting for a back end cannot change.
func isWrongAnswer(err error) bool {
	e, isCheck := errors.AsType[checkError](err)
	return isCheck && e.failure.Answered && !slices.Contains(missingBackEnd, e.failure.Symptom)
}

// tryBackEnds skips those that did not work before the push either, like the checks.
func (p pushChecks) tryBackEnds(ctx context.Context, mayWait bool) (skipped []string, failure error) {
	state, local := p.Daemon.State()
	for i := range p.backEnds {
		w := &p.backEnds[i]
		now, err := p.runtime.backEnd(ctx, w.unit)
		if err == nil {
			err = w.observe(now, time.Now())
		}
		switch {
		case err == nil:
		case w.workedBefore && errors.Is(err, errCrashed):
			return nil, err
		case w.workedBefore, mayWait && errors.Is(err, errStarting):
			failure = err
		case p.hasUntriedFiles && local.Quorate && worksElsewhere(state, local.Node, p.block.ID, w.unit):
			failure = cmp.Or(failure, fmt.Errorf("%w\n  %w; if the files are not the cause, push from another node", err, ErrFailedBefore))
		default:
			skipped = append(skipped, w.unit)
		}
	}
	return skipped, failure
}

// advice is for a check that has begun to fail.
func (c pushCheck) advice(symptom traffic.Symptom) string {
	if symptom == traffic.Status(http.StatusTooManyRequests) {
		return "exempt the loopback addresses from the rate limit, since the checks come from there"
	}
	if c.probe.Target() != c.Target() {
		return "that request went to " + c.probe.Target() + "; if that is intended, first remove the virtual IP of that address family"
	}
	return fmt.Sprintf("if that is intended, change the check of %s first with 'ha config edit', so that it accepts the old and the new answer", cluster.CheckName(c.Check))
}

func (p pushChecks) try(ctx context.Context) (skipped []string, err error) {
	for _, id := range p.running {
		if active, _ := p.runtime.Checks.Runs(id); !active && !p.wasDueForRestart(id) {
			return nil, fmt.Errorf("%s has stopped", id)
		}
	}
	state, local := p.Daemon.State() // the other nodes may only just have noticed a shared failure
	var older error
	for _, c := range p.checks {
		if !c.counts(state, local.Node, p.hasUntriedFiles && local.Quorate) {
			skipped = append(skipped, cluster.CheckName(c.Check))
			continue
		}
		switch failure := check.Diagnose(ctx, c.probe); {
		case c.hasLostBody(failure):
			cause := fmt.Errorf("%s returns an empty page, and had content before\n"+
				"  if that is intended, first check another page with 'ha config edit'", cluster.CheckName(c.Check))
			return nil, checkError{cause, check.Diagnosis{Answered: true}}
		case failure.Reason == "":
		case c.passedBefore:
			return nil, checkError{fmt.Errorf("%s\n  %s", failure.Reason, c.advice(failure.Symptom)), failure}
		default:
			cause := fmt.Errorf("%s\n  %w; if the files are not the cause, repair %s or put it in standby, and push again",
				failure.Reason, ErrFailedBefore, local.Node)
			older = checkError{cause, failure}
		}
	}
	return slices.Compact(skipped), older
}

// note names what the checks have left out.
func (p pushChecks) note(ctx context.Context, skipped []string) string {
	var gaps []string
	if len(skipped) > 0 {
		gaps = append(gaps, strings.Join(skipped, ", ")+" failed before the push")
	}
	for _, id := range p.running {
		gaps = append(gaps, p.MisleadingChecks(ctx, p.Node, id)...)
	}
	if len(gaps) > 0 {
		return "not fully checked (" + strings.Join(gaps, "; ") + ")"
	}
	if len(p.running) == 0 {
		return ""
	}
	return "checked"
}
