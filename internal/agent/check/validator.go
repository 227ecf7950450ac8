package check

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
)

// The times of a validate command.
const (
	validateTimeout = 30 * time.Second
	validateAgain   = 5 * time.Minute
	invalidAgain    = 10 * time.Second // so that a repair shows soon
	maxValidations  = 4                // at once
	maxOutput       = 4096             // bytes that are kept
)

// Validation is the validate command of a resource, and the circumstances on this node. A change
// of any of them has it run again.
type Validation struct {
	Command string
	// Lacks is a resource that starts earlier and may provide its files, but does not run here.
	Lacks string
	// Addresses are the virtual IPs that start earlier but are not here, separated by spaces.
	Addresses string
	Excluded  bool   // constraints keep the resource off this node
	Failures  string // changes with each failed start
}

// Validator runs the validate commands of this node. Its methods may be called from any goroutine.
type Validator struct {
	changed func()
	log     *slog.Logger
	slots   chan struct{}

	mu   sync.Mutex // guards runs and their fields
	runs map[string]*validationRun
}

// validationRun is the newest run for one resource.
type validationRun struct {
	Validation
	result cluster.Validation // of the newest that has ended
	asOf   time.Time          // when that one began
	began  time.Time
	done   chan struct{} // nil once it has ended
}

// NewValidator returns a Validator that calls changed, which must not block, when Results has changed.
func NewValidator(changed func(), log *slog.Logger) *Validator {
	return &Validator{changed: changed, log: log, slots: make(chan struct{}, maxValidations), runs: map[string]*validationRun{}}
}

// Keep starts the commands that are due, and forgets the resources that have none.
func (v *Validator) Keep(configured map[string]Validation) {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.runs, func(id string, r *validationRun) bool { return configured[id].Command != r.Command })
	for id, c := range configured {
		r := v.runs[id]
		if r == nil {
			r = &validationRun{}
			v.runs[id] = r
		}
		pause := validateAgain
		if r.result.State == cluster.ValidationFailed {
			pause = invalidAgain
		}
		if r.done == nil && (r.Validation != c || time.Since(r.began) >= pause) {
			r.Validation = c
			v.start(id, r)
		}
	}
}

// Renew waits for a run of a resource's command that began no earlier than since, or until ctx ends.
func (v *Validator) Renew(ctx context.Context, id string, since time.Time) {
	for ctx.Err() == nil {
		v.mu.Lock()
		r := v.runs[id]
		if r == nil || r.done == nil && !r.began.Before(since) {
			v.mu.Unlock()
			return
		}
		if r.done == nil {
			v.start(id, r)
		}
		done := r.done
		v.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// Refresh reports whether all results are from runs that began no earlier than since. It starts the
// runs that this needs, and does not wait for them.
func (v *Validator) Refresh(since time.Time) (fresh bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	fresh = true
	for id, r := range v.runs {
		if r.asOf.Before(since) {
			if fresh = false; r.done == nil {
				v.start(id, r)
			}
		}
	}
	return fresh
}

// Results returns the newest result of each resource. It is zero until the first run has ended.
func (v *Validator) Results() map[string]cluster.Validation {
	v.mu.Lock()
	defer v.mu.Unlock()
	results := map[string]cluster.Validation{}
	for id, r := range v.runs {
		results[id] = r.result
	}
	return results
}

func (v *Validator) start(id string, r *validationRun) {
	r.began, r.done = time.Now(), make(chan struct{})
	go func(c Validation) {
		v.slots <- struct{}{}
		var once sync.Once
		end := func(result cluster.Validation, output string) {
			once.Do(func() {
				<-v.slots
				v.publish(id, r, result, output)
			})
		}
		// A process that waits for a dead disk cannot be killed. No other is started until it has ended.
		unkillable := time.AfterFunc(validateTimeout+time.Second, func() { end(timedOut, "") })
		end(c.run())
		unkillable.Stop()
		v.mu.Lock()
		defer v.mu.Unlock()
		close(r.done)
		r.done = nil
	}(r.Validation)
}

func (v *Validator) publish(id string, r *validationRun, result cluster.Validation, output string) {
	v.mu.Lock()
	changed := r.result != result
	r.result, r.asOf = result, r.began
	v.mu.Unlock()
	if changed {
		// The output may quote a secret, so only this host's log gets it.
		v.log.Info("validate has a new result", "resource", id, "state", result.State, "reason", result.Reason, "output", output)
		v.changed()
	}
}

var timedOut = cluster.Validation{State: cluster.ValidationInconclusive, Reason: "validate timed out after " + settings.DurationText(validateTimeout)}

// Require runs the command once, and returns an error if it fails or times out. The error has the
// command's output after its first line.
func (c Validation) Require() (cluster.Validation, error) {
	result, output := c.run()
	if result.State != cluster.ValidationFailed && result != timedOut {
		return result, nil
	}
	return result, errors.New(strings.ReplaceAll(strings.TrimSpace(result.Reason+"\n"+output), "\n", "\n  "))
}

// run runs the command once. Its output is returned only after a failure.
func (c Validation) run() (result cluster.Validation, output string) {
	ctx, cancel := context.WithTimeout(context.Background(), validateTimeout)
	defer cancel()
	out := &spawn.Head{Limit: maxOutput}
	job, err := awaitJobOf(ctx, cluster.Check{Command: c.Command})
	if err == nil {
		job.Stdout, job.Stderr = out, out
		job.Tethered = true // the next daemon runs it again, and would not end one that hangs
		err = spawn.Run(ctx, job)
	}
	if err == nil {
		return cluster.Validation{State: cluster.ValidationPassed}, ""
	}
	output = strings.TrimSpace(out.String())
	inconclusive := func(reason string) (cluster.Validation, string) {
		return cluster.Validation{State: cluster.ValidationInconclusive, Reason: reason}, output
	}
	switch {
	case ctx.Err() != nil:
		return timedOut, output
	case c.Excluded:
		return cluster.Validation{State: cluster.ValidationExcluded, Reason: "it may not run there"}, output
	case c.Lacks != "":
		return inconclusive("validate may need " + c.Lacks + ", which does not run there")
	case slices.ContainsFunc(strings.Fields(c.Addresses), func(address string) bool { return strings.Contains(output, address) }):
		return inconclusive("validate needs the virtual IP")
	}
	return cluster.Validation{State: cluster.ValidationFailed, Reason: programOf(c.Command) + " " + commandError(err).Error()}, output
}
