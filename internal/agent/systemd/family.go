package systemd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/host/cadence"
)

// A service can be several units. A wrapper has no process, and only starts and stops its parts. A
// trigger (a socket, timer, path or automount) starts another unit. A resource includes these
// relatives of its unit, except those that are resources themselves.

// member is a unit of a service, as systemd has described it at one moment.
type member struct {
	name       string
	properties map[string]any
}

func (m member) text(property string) string {
	text, _ := m.properties[property].(string)
	return text
}

func (m member) state() string { return m.text("ActiveState") }
func (m member) runs() bool    { return isRunning(m.state()) }
func (m member) stopped() bool { return m.state() == "inactive" || m.state() == "failed" }

// changing reports whether the unit is starting or stopping, or waits to start.
func (m member) changing() bool { return !m.runs() && (!m.stopped() || isJob(m.properties["Job"])) }

// isJob reports whether the property Job names one.
func isJob(property any) bool {
	job, _ := property.([]any)
	return len(job) > 0 && job[0] != uint32(0)
}

func (m member) isWrapper() bool {
	return strings.HasSuffix(m.name, ".target") || m.text("Type") == "oneshot" && m.remainsAfterExit()
}

// isTask reports whether the unit ends when its command does.
func (m member) isTask() bool { return m.text("Type") == "oneshot" && !m.isWrapper() }

// isWanted reports whether systemd would start the unit at boot, or with another one.
func (m member) isWanted() bool {
	return m.text("UnitFileState") == "enabled" || len(names(m.properties, "WantedBy")) > 0
}

// mayRest reports whether a part need not run while its wrapper does.
func (m member) mayRest() bool {
	tested := m.properties["ConditionTimestamp"] != uint64(0)
	skipped := tested && m.properties["ConditionResult"] == false || m.text("Result") == "exec-condition"
	onDemand := len(names(m.properties, "TriggeredBy")) > 0
	return m.isTask() || m.state() == "inactive" && (skipped || onDemand)
}

// isEmptyWrapper reports whether the unit is a wrapper without a process of its own.
func (m member) isEmptyWrapper() bool { return m.isWrapper() && !populated(m.text("ControlGroup")) }

// partNames returns the units that both start and stop with this one.
func (m member) partNames() (parts []string) {
	stopped := names(m.properties, "ConsistsOf", "BoundBy")
	for _, name := range names(m.properties, "Wants", "Requires", "BindsTo", "Upholds") {
		if slices.Contains(stopped, name) {
			parts = append(parts, name)
		}
	}
	return parts
}

// service is a unit, followed by its parts.
type service []member

// missing returns the units that should run, and do not.
func (s service) missing() (units []member) {
	for i, m := range s {
		if !m.runs() && (i == 0 || !m.mayRest()) {
			units = append(units, m)
		}
	}
	return units
}

// fault describes the first of those, or returns "".
func (s service) fault() string {
	if missing := s.missing(); missing != nil {
		return fmt.Sprintf("unit %s is %s", missing[0].name, missing[0].state())
	}
	return ""
}

// changing leaves out a part that systemd keeps restarting, because that may never end.
func (s service) changing() bool {
	return slices.ContainsFunc(s.missing(), func(m member) bool {
		loops := m.name != s[0].name && m.text("SubState") == "auto-restart" && m.properties["NRestarts"] != uint32(0)
		return m.changing() && !loops
	})
}

func (s service) partlyRuns() bool { return slices.ContainsFunc(s, member.runs) }

func namesOf(members []member) (units []string) {
	for _, m := range members {
		units = append(units, m.name)
	}
	return units
}

// withParts reads a unit and, if it is a wrapper, its parts.
func (a *Agent) withParts(ctx context.Context, unit string) (service, error) {
	properties, err := a.properties(ctx, unit)
	if err != nil {
		return nil, err
	}
	s := service{{unit, properties}}
	for i := 0; i < len(s); i++ { // a part may be a wrapper too
		if !s[i].isWrapper() {
			continue
		}
		isKnown := func(name string) bool { return slices.Contains(namesOf(s), name) }
		parts, err := a.load(ctx, slices.DeleteFunc(s[i].partNames(), isKnown))
		if err != nil {
			return nil, err
		}
		s = append(s, slices.DeleteFunc(parts, a.isResource)...)
	}
	return s, nil
}

// settled is withParts once each unit is either up or down.
func (a *Agent) settled(ctx context.Context, unit string) (service, error) {
	for {
		s, err := a.withParts(ctx, unit)
		if err != nil || !s.changing() {
			return s, err
		}
		if !cadence.Sleep(ctx, pollPause) {
			return nil, fmt.Errorf("unit %s is still %s", s.missing()[0].name, s.missing()[0].state())
		}
	}
}

// related reads the other units that a service names in some properties.
func (a *Agent) related(ctx context.Context, s service, relations ...string) ([]member, error) {
	var units []string
	for _, m := range s {
		units = append(units, names(m.properties, relations...)...)
	}
	slices.Sort(units)
	return a.load(ctx, slices.DeleteFunc(slices.Compact(units), func(name string) bool { return slices.Contains(namesOf(s), name) }))
}

// family returns all units of a resource, in the order in which they stop.
func (a *Agent) family(ctx context.Context, s service) ([]member, error) {
	triggers, err := a.related(ctx, s, "TriggeredBy")
	if err != nil {
		return nil, err
	}
	triggered, err := a.related(ctx, s, "Triggers")
	return slices.Concat(slices.DeleteFunc(triggers, a.isResource), s, slices.DeleteFunc(triggered, a.isResource)), err
}

// triggersOf includes the cluster's own triggers, which systemd forgets while they are stopped and disabled.
func (a *Agent) triggersOf(ctx context.Context, s service) ([]member, error) {
	triggers, err := a.related(ctx, s, "TriggeredBy")
	if err != nil {
		return nil, err
	}
	held, err := a.load(ctx, heldTriggers())
	for _, m := range held {
		if slices.Contains(names(m.properties, "Triggers"), s[0].text("Id")) && !slices.Contains(namesOf(triggers), m.name) {
			triggers = append(triggers, m)
		}
	}
	return triggers, err
}

// restsWithItsService reports whether systemd has stopped a trigger because it is PartOf the service that
// it starts. If that is a resource, its own monitor decides whether the stop was a failure, and its next
// start includes the trigger.
func (a *Agent) restsWithItsService(ctx context.Context, s service) bool {
	trigger := s[0]
	if trigger.state() == "failed" || !isHeld(trigger.name) {
		return false
	}
	services, _ := a.related(ctx, s, "Triggers") // the monitor meets the same error
	return slices.ContainsFunc(services, func(m member) bool {
		return !m.runs() && a.isResource(m) && slices.Contains(names(trigger.properties, "PartOf", "BindsTo"), m.name)
	})
}

// load reads units, and leaves out those that are missing or masked.
func (a *Agent) load(ctx context.Context, units []string) (members []member, err error) {
	for _, unit := range units {
		properties, err := a.properties(ctx, unit)
		if err != nil {
			return nil, err
		}
		if m := (member{unit, properties}); m.text("LoadState") == "loaded" || !m.stopped() {
			members = append(members, m)
		}
	}
	return members, nil
}

func (a *Agent) isResource(m member) bool {
	return a.o.IsResource != nil && slices.ContainsFunc(names(m.properties, "Names"), a.o.IsResource)
}
