package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/host/cadence"
	"linuxha/internal/testbed/lab/labtest"
)

// Stability limits the cluster's response to a fault that neither a move nor a restart can repair.
type Stability struct {
	Unit  string // it must not be restarted on any node
	Moves int    // how often the client may get another node
	// Server asks the service which node answers.
	Server func(context.Context, Dial) (string, error)
}

// Load is a number of clients, each of which repeats a request.
type Load struct {
	Clients int
	Request Request
}

const (
	// loadTimeout is the patience of a client that causes load.
	loadTimeout = 15 * time.Second
	// loadInterval is the least time between two of its requests.
	loadInterval = 500 * time.Millisecond
)

// repeat calls each function in a loop of its own, until stop is called or the test ends.
func (o *operator) repeat(timeout time.Duration, loops ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(o.t.Context())
	var running sync.WaitGroup
	for _, loop := range loops {
		running.Go(func() {
			for ctx.Err() == nil {
				next := time.Now().Add(loadInterval)
				once, done := context.WithTimeout(ctx, timeout)
				loop(once)
				done()
				cadence.Sleep(ctx, time.Until(next))
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// apply puts the same load on the cluster and on the reference host.
func (o *operator) apply(load Load) (stop func()) {
	var clients []func(context.Context)
	for _, dial := range slices.Repeat([]Dial{o.toCluster, o.toReference}, load.Clients) {
		clients = append(clients, func(ctx context.Context) { _ = load.Request(ctx, dial, 0) })
	}
	return o.repeat(loadTimeout, clients...)
}

// watchStability counts moves and restarts until stop is called, which records any excess.
func (o *operator) watchStability(limits *Stability) (stop func()) {
	if limits == nil {
		return func() {}
	}
	before, last := o.invocations(limits.Unit), o.at(Serving)[0]
	allowed := limits.Moves
	if o.takeover == HealthPort {
		allowed *= 2 // HAProxy returns by itself to its preferred node, once that has recovered
	}
	var moves []string
	var times []time.Duration
	answered := false
	stopAsking := o.repeat(loadTimeout, func(ctx context.Context) {
		node, err := limits.Server(ctx, o.toCluster)
		if err != nil {
			return
		}
		if node != last {
			times = append(times, o.Now())
			moves = append(moves, fmt.Sprintf("to %s at %.0f s", node, o.Now().Seconds()))
		}
		last, answered = node, true
	})
	return func() {
		stopAsking()
		o.Moves = times
		o.t.Logf("%d moves %q", len(moves), moves)
		switch {
		case !answered:
			o.Unstable = "no node has answered"
		case len(moves) > allowed:
			o.Unstable = fmt.Sprintf("the traffic moved %s; the limit is %d", strings.Join(moves, ", "), allowed)
		case !slices.Equal(before, o.invocations(limits.Unit)):
			o.Unstable = limits.Unit + " was restarted"
		}
	}
}

// invocations returns an ID for each node, which changes whenever the unit starts there.
func (h hosts) invocations(unit string) (ids []string) {
	for _, node := range h.nodes {
		ids = append(ids, labtest.Output(h.t, h.lab, node, "systemctl", "show", "--property", "InvocationID", unit))
	}
	return ids
}
