package systemd

import (
	"context"
	"math"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

const (
	// margin is added to systemd's own worst case: for the job's wait in the queue, and for
	// the reload that activates the drop-in.
	margin = 30 * time.Second
	// unlimited is the timeout of a start or stop that systemd would wait for forever.
	unlimited = time.Hour
	// usualStart is what a unit with systemd's default timeout gets.
	usualStart = 90*time.Second + margin
)

// Timeout is how long a unit may take for one action.
type Timeout struct {
	Setting string        // the unit's setting, such as TimeoutStopSec; "" if its type has none
	Step    time.Duration // its value, which systemd applies to each step; 0 is infinity
	Default time.Duration // for all steps together, with a margin
}

// Exceeds reports whether systemd would still wait for a single step after limit.
func (t Timeout) Exceeds(limit time.Duration) bool {
	return t.Setting != "" && (t.Step > limit || t.Step == 0 && t.Default > limit)
}

// Timeouts returns those of a unit's start and stop, by action. The stop includes the other services of its family.
func (a *Agent) Timeouts(ctx context.Context, name string) (map[string]Timeout, error) {
	s, err := a.withParts(ctx, Unit(name))
	if err != nil {
		return nil, err
	}
	timeouts := timeoutsOf(s[0].properties)
	family, err := a.family(ctx, s)
	stop := timeouts["stop"]
	for _, m := range family {
		if m.name != s[0].name && strings.HasSuffix(m.name, ".service") {
			stop.Default = min(stop.Default+timeoutsOf(m.properties)["stop"].Default, cluster.MaxUnitTimeout)
		}
	}
	timeouts["stop"] = stop
	return timeouts, err
}

// TimeAfterScript returns how long a unit's checks may take to pass after its start commands, or 0 if only
// its timeout limits that. A oneshot unit has no timeout by default, which is meant for its commands alone.
func (a *Agent) TimeAfterScript(ctx context.Context, name string) time.Duration {
	s, err := a.withParts(ctx, Unit(name))
	if err != nil || len(s) > 1 { // The parts of a wrapper have their own timeouts.
		return 0
	}
	if s[0].text("Type") == "oneshot" && timeoutsOf(s[0].properties)["start"].Step == 0 {
		return usualStart
	}
	return 0
}

// timeoutsOf counts the steps of a unit's start and stop. systemd restarts its timer for each
// command, and for each signal that it sends.
func timeoutsOf(properties map[string]any) map[string]Timeout {
	commands := func(lists ...string) (n int) {
		for _, name := range lists {
			list, _ := properties[name].([][]any)
			n += len(list)
		}
		return n
	}
	timeout := func(action string, steps int) Timeout {
		for _, setting := range []string{"Timeout" + action, "Timeout"} { // mounts, swaps and sockets have one for both
			if microseconds, ok := properties[setting+"USec"].(uint64); ok {
				return sequence(setting+"Sec", microseconds, steps)
			}
		}
		return Timeout{Default: unlimited} // a target, for example, waits for other units
	}
	const signals = 4 // SIGTERM and SIGKILL, before ExecStopPost and after it
	return map[string]Timeout{
		"start": timeout("Start", commands("ExecCondition", "ExecStartPre", "ExecStartPost")+max(1, commands("ExecStart"))),
		"stop":  timeout("Stop", commands("ExecStop", "ExecStopPre", "ExecStopPost")+signals),
	}
}

// sequence is the timeout of a number of steps, each of which may take that many microseconds.
func sequence(setting string, microseconds uint64, steps int) Timeout {
	if microseconds == 0 || microseconds > math.MaxInt64/uint64(time.Microsecond) {
		return Timeout{Setting: setting, Default: unlimited}
	}
	step := time.Duration(microseconds) * time.Microsecond
	all := time.Duration(steps)*min(step, cluster.MaxUnitTimeout) + margin
	return Timeout{Setting: setting, Step: step, Default: min(all, cluster.MaxUnitTimeout)}
}
