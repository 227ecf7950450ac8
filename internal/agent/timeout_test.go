package agent

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestTimeoutOf(t *testing.T) {
	f := newFixture(t)
	f.program("init.d/script", "exit 0")
	unit, script := cluster.Agent{Class: "systemd", Type: "app"}, cluster.Agent{Class: "service", Type: "script"}
	marked := func(agent cluster.Agent, action string) event.Operation {
		return event.Operation{Agent: agent, Action: action, Timeout: cluster.MaxUnitTimeout, Meta: []cluster.NVPair{cluster.UnitTimeout}, TransitionKey: "1:1:0:x"}
	}
	for name, c := range map[string]struct {
		op     event.Operation
		least  time.Duration
		byUnit bool
	}{
		"default start":              {marked(unit, "start"), defaultTimeout, true},
		"default stop":               {marked(unit, "stop"), defaultTimeout, true},
		"service that is a unit":     {marked(cluster.Agent{Class: "service", Type: "app"}, "stop"), defaultTimeout, true},
		"service that is a script":   {marked(script, "stop"), defaultTimeout, false},
		"probe derived from a start": {marked(unit, "monitor"), defaultTimeout, false},
		"configured stop":            {event.Operation{Agent: unit, Action: "stop", Timeout: time.Second, TransitionKey: "1:1:0:x"}, time.Second, false},
		"stop without quorum":        {event.Operation{Agent: unit, Action: "stop", Timeout: time.Minute}, time.Minute, true},
	} {
		if least, byUnit := f.runner.timeoutOf(c.op); least != c.least || byUnit != c.byUnit {
			t.Errorf("%s: %v, %t; want %v, %t", name, least, byUnit, c.least, c.byUnit)
		}
	}
}

func TestAnUnplannedStopLetsAGuestShutDown(t *testing.T) {
	op := event.Operation{Agent: cluster.VMAgent, Action: "stop", Timeout: 20 * time.Second, Params: []cluster.NVPair{{Name: cluster.ShutdownTimeoutParam, Value: "5min"}}}
	if got, _ := new(Runner).timeoutOf(op); got != 5*time.Minute+cluster.VMPowerOffTime {
		t.Errorf("got %v", got)
	}
}
