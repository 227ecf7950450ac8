package settings

import (
	"math"
	"strings"
	"time"
)

// OperationOptions are those of operations, beside their interval.
var OperationOptions = &Table{}

// OperationTimeout is how long an operation may take that nothing is said of.
const OperationTimeout = 20 * time.Second

// OnFail is what the failure of an operation leads to.
type OnFail string

const (
	FailIgnore           OnFail = "ignore"
	FailRestart          OnFail = "restart"
	FailMigrate          OnFail = "migrate" // of old: restart on another node
	FailStop             OnFail = "stop"
	FailBlock            OnFail = "block"
	FailFence            OnFail = "fence"
	FailStandby          OnFail = "standby"
	FailDemote           OnFail = "demote"
	FailRestartContainer OnFail = "restart-container"
)

var (
	Interval = newSpan(OperationOptions, 0, Option{Name: "interval", By: Core, Default: "once",
		Meaning: "How often a monitor runs."})
	Timeout = newSpan(OperationOptions, OperationTimeout, Option{Name: "timeout", By: Both,
		Meaning: "How long it may take before it counts as failed. The start and stop of a systemd unit default to the unit's own timeouts instead, and a built-in agent has the defaults that `ha agent show` prints."})
	OnFailure = newChoice(OperationOptions, OnFail(""), Option{Name: "on-fail", By: Scheduler, Default: "restart; for a stop: fence, or block if fencing is off",
		Meaning: "The response to a failure.",
		Choices: []Choice{
			{"ignore", "nothing"},
			{"restart", "the resource is stopped and started again, on another node after `migration_threshold` failures"},
			{"stop", "the resource is stopped and stays stopped"},
			{"block", "the resource is left as it is until an administrator intervenes"},
			{"fence", "the node is fenced"},
			{"standby", "the node is put in standby, and everything on it moves"},
			{"demote", "the promoted instance is demoted"},
			{"restart-container", "the container that it runs in is restarted"},
		}})
	MonitorRole = newChoice(OperationOptions, "", Option{Name: "role", By: Scheduler, Default: "any but promoted",
		Meaning: "For a monitor: the role in which it runs.",
		Choices: []Choice{
			{"Stopped", "it runs on the other nodes, to detect stray instances"},
			{"Started", "it runs where the resource runs, if that cannot be promoted"},
			{"Unpromoted", "it runs where an instance runs that is not promoted"},
			{"Promoted", "it runs where an instance is promoted"},
		}})
	Enabled = newFlag(OperationOptions, true, Option{Name: "enabled", By: Scheduler,
		Meaning: "For a monitor: if false, it does not run."})
	_ = newText(OperationOptions, Option{Name: "description", By: Nobody, Default: "none", Meaning: "A free-text description."})
	_ = newSpan(OperationOptions, 0, Option{Name: "start-delay", By: Core,
		Meaning: "How long the operation waits before it begins. A recurring monitor first runs this long after a start, promotion or demotion, and the resource counts as working until then."})
	_ = OperationOptions.add(Option{Name: "interval-origin", Instead: "a recurring operation begins when its resource has started"})
	_ = OperationOptions.add(Option{Name: "record-pending", Kind: Boolean, Harmless: anyValue, Instead: "pending operations are always shown"})
)

// ForStop tells whether it can follow the failure of a stop.
func (f OnFail) ForStop() bool { return f != FailStandby && f != FailDemote && f != FailStop }

// Operation is what is said of an operation, evaluated.
type Operation struct {
	Enabled bool
	Role    Role
	Timeout time.Duration // negative: nothing is said
	OnFail  OnFail        // "": nothing is said
}

// ReadOperation reads what stands at an operation itself, and with merged also what
// blocks and defaults add to that, which is all but enabled and role.
func ReadOperation(own []NVPair, merged Values) Operation {
	o := Operation{Enabled: true, Timeout: -1}
	say := func(name, value string) {
		switch name {
		case Timeout.Name:
			if value != "" {
				o.Timeout = readTimeout(value)
			}
		case OnFailure.Name:
			o.OnFail = OnFail(value)
		}
	}
	for _, p := range own {
		switch p.Name {
		case Enabled.Name:
			o.Enabled = TrueOr(p.Value, true)
		case MonitorRole.Name:
			o.Role = ParseRole(p.Value)
		default:
			say(p.Name, p.Value)
		}
	}
	for _, name := range []string{Timeout.Name, OnFailure.Name} {
		if value, set := merged[name]; set {
			say(name, value)
		}
	}
	if o.OnFail == "nothing" {
		o.OnFail = FailIgnore
	}
	return o
}

// readTimeout reads a duration. What is none, or more than 31 bits of milliseconds
// hold, is as good as not given (the recorded "intervals" has one).
func readTimeout(text string) time.Duration {
	t := strings.TrimSpace(text)
	ms, ok := parseSpan(t)
	if strings.HasPrefix(strings.ToUpper(t), "P") {
		ms = Milliseconds(t)
		ok = ms > 0
	}
	if !ok || ms > math.MaxInt32 {
		return OperationTimeout
	}
	return milliseconds(ms)
}
