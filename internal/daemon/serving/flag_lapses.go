package serving

import (
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/gateway"
)

// This file turns what a node says in its heartbeats into evidence for the availability history.

// shortestFlag keeps the moments of an election, or of a question to the peers, from counting as a failure.
const shortestFlag = 2 * time.Second

// flagLapse is the newest time in which this node's heartbeats have had some flag.
type flagLapse struct {
	check.Lapse
	raised time.Time
}

// follow takes one sample. beginning is the lapse that begins if the flag is new.
func (l *flagLapse) follow(isRaised bool, now time.Time, beginning check.Lapse) {
	switch {
	case isRaised && !l.IsOpen():
		l.Lapse, l.raised = beginning, now
	case isRaised:
		l.Confirmed = l.Confirmed || now.Sub(l.raised) >= shortestFlag
	case l.IsOpen():
		l.Last, l.Recovered, l.Interrupted = now, now, true
	}
}

// followHalt notes the time in which this node, without quorum, tells its peers that the service fails.
func (e *entrance) followHalt(flags []heartbeat.Address, local *event.Local, now time.Time) {
	fails := !e.named.Main.Stateless && slices.Contains(flags, heartbeat.Fails(e.named.Name))
	e.halt.follow(fails, now, check.Lapse{Key: "halt", Reason: local.Node + " had no quorum", Passed: now, First: now})
}

// followGateway notes the time in which this node has lost its gateway. confirmed has the targets whose gateway
// another node reaches, so that the cluster moves the clients. Otherwise nobody knows whether any client needs it.
func (e *entrance) followGateway(flags []heartbeat.Address, confirmed map[string]string, now time.Time) {
	var isInDoubt, isConfirmed bool
	if len(flags)+len(confirmed) > 0 {
		for _, v := range e.named.Resources() {
			for _, id := range v.Parts {
				isInDoubt = isInDoubt || slices.Contains(flags, heartbeat.NoGatewayFor(id))
			}
			for target := range confirmed {
				isConfirmed = isConfirmed || slices.Contains(v.Parts, resourceOfTarget(target))
			}
		}
	}
	loss := check.Lapse{Reason: e.recorder.node + " did not reach its gateway", First: now}
	loss.Passed = now.Add(-gateway.DetectionTime)
	doubt := loss
	doubt.Key, doubt.InDoubt = "silent gateway", true
	loss.Key, loss.Confirmed = "lost gateway", true
	e.silentGateway.follow(isInDoubt, now, doubt)
	e.lostGateway.follow(isConfirmed, now, loss)
}
