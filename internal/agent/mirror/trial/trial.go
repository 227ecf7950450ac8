// Package trial is the part of a rehearsal that runs inside the sandbox. It starts a volume's units with the
// agent that a failover would use, and waits for their health checks.
package trial

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

const (
	// bootTime is how long systemd may take to reach basic.target.
	bootTime = 2 * time.Minute
	// settleTime is how long the units must keep running, because the start of a simple service cannot fail.
	settleTime = 5 * time.Second
	checkPause = 500 * time.Millisecond
	// journalLines of the sandbox accompany a failure, because its journal ends with it.
	journalLines = "25"
)

// Unit is a resource that the rehearsal starts.
type Unit struct {
	Resource string
	Agent    cluster.Agent
	Checks   []cluster.Check
	// Timeout limits the start with its checks. If ByUnit is set, the unit's own timeouts can extend it.
	Timeout time.Duration
	ByUnit  bool
}

// Result is what a trial has shown.
type Result struct {
	// Starts has the time until each resource had passed its checks.
	Starts  map[string]time.Duration
	Checks  int    // how many have passed
	Error   string // empty if it has passed
	Journal string
}

// CarryOut takes the units as JSON, in the order of their starts, and returns a Result.
func CarryOut(task []byte) any {
	t := trial{Result: Result{Starts: map[string]time.Duration{}}}
	t.agent = systemd.New(systemd.Options{Notices: func(event.ResourceNotice) {}, Changed: func() {}})
	var units []Unit
	err := json.Unmarshal(task, &units)
	if err == nil {
		err = t.run(units)
	}
	if err != nil {
		t.Error = err.Error()
		t.Journal, _ = output(bootTime, "journalctl", "--no-pager", "--no-hostname", "--lines", journalLines) // The error stands without it.
	}
	return t.Result
}

type trial struct {
	Result
	agent *systemd.Agent
}

func output(limit time.Duration, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	text := &spawn.Head{Limit: 32 << 10}
	err := spawn.Run(ctx, spawn.Job{Args: args, Dir: "/", Stdout: text, Stderr: text})
	return strings.TrimSpace(text.String()), err
}

func (t *trial) run(units []Unit) error {
	if text, err := output(bootTime, "systemctl", "start", "basic.target", "dbus.service"); err != nil {
		return fmt.Errorf("the sandbox has not booted (%w): %s", err, text)
	}
	// A page may need a later unit, as that of a web server needs its application.
	isPage := func(c cluster.Check) bool { return c.HTTP != "" }
	for _, u := range units {
		err := t.step(u, func(ctx context.Context) error {
			if err := t.operate(ctx, u, "start"); err != nil {
				return fmt.Errorf("%s does not start: %w", u.Agent.Type, err)
			}
			return t.awaitChecks(ctx, u, slices.DeleteFunc(slices.Clone(u.Checks), isPage))
		})
		if err != nil {
			return err
		}
	}
	for _, u := range units {
		pages := slices.DeleteFunc(slices.Clone(u.Checks), func(c cluster.Check) bool { return !isPage(c) })
		if err := t.step(u, func(ctx context.Context) error { return t.awaitChecks(ctx, u, pages) }); err != nil {
			return err
		}
	}
	time.Sleep(settleTime)
	ctx, cancel := context.WithTimeout(context.Background(), bootTime)
	defer cancel()
	for _, u := range units {
		if err := t.monitor(ctx, u); err != nil {
			return err
		}
	}
	return nil
}

// step runs a part of a unit's start within its timeout, and adds up how long that takes.
func (t *trial) step(u Unit, part func(context.Context) error) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), t.timeoutOf(u)-t.Starts[u.Resource])
	defer cancel()
	err := part(ctx)
	t.Starts[u.Resource] += time.Since(began)
	return err
}

func (t *trial) timeoutOf(u Unit) time.Duration {
	if !u.ByUnit {
		return u.Timeout
	}
	ctx, cancel := context.WithTimeout(context.Background(), bootTime)
	defer cancel()
	timeouts, _ := t.agent.Timeouts(ctx, u.Agent.Type) // The start meets the same error, and reports it.
	return max(u.Timeout, timeouts["start"].Default)
}

func (t *trial) operate(ctx context.Context, u Unit, action string) error {
	result := t.agent.Run(ctx, event.Operation{Name: u.Resource, Resource: u.Resource, Agent: u.Agent, Action: action})
	if result.Code != cluster.CodeOK {
		return errors.New(cmp.Or(result.Reason, "it is not running"))
	}
	return nil
}

func (t *trial) monitor(ctx context.Context, u Unit) error {
	if err := t.operate(ctx, u, "monitor"); err != nil {
		return fmt.Errorf("%s has failed after its start: %w", u.Agent.Type, err)
	}
	return nil
}

// awaitChecks repeats each check until it passes, the unit has failed, or ctx ends.
func (t *trial) awaitChecks(ctx context.Context, u Unit, checks []cluster.Check) error {
	for _, c := range checks {
		failure := "it has not ended"
		for {
			reason := check.Try(ctx, c)
			if ctx.Err() != nil { // A probe that was cut short has no reason, and has not passed.
				return fmt.Errorf("a check of %s has not passed within the timeout of its start: %s", u.Agent.Type, failure)
			}
			if reason == "" {
				break
			}
			failure = reason
			if err := t.monitor(ctx, u); err != nil && ctx.Err() == nil {
				return err
			}
			cadence.Sleep(ctx, checkPause)
		}
		t.Checks++
	}
	return nil
}
