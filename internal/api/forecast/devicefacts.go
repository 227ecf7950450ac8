package forecast

import (
	"context"
	"maps"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// When a forecast tries a fence device, it waits for four times the duration of the device's last
// monitor, within these limits.
const (
	leastDeviceTime = 5 * time.Second
	DeviceTime      = 20 * time.Second
)

// unreachedDevices has nodes call the monitor of each fence device, and returns which could not.
// The recurring monitor is up to a minute old, and may run on the very node that will be lost.
func unreachedDevices(ctx context.Context, d Source, state *cluster.State, nodes []string) map[readiness.Place]string {
	all := slices.DeleteFunc(status.Devices(state), func(d client.Device) bool { return !status.InUse(d) || d.State == "fails" }) // the state has these
	found := make(chan map[readiness.Place]string)
	for _, device := range all {
		callers := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
			onlyTarget := slices.Equal(slices.Concat(device.Fences, device.Maybe), []string{node})
			return onlyTarget || state.IsWitness(state.Member(node)) || state.Config.Bans(device.ID, node)
		})
		go func() { found <- tryDevice(ctx, d, device.ID, callers, patienceWith(state, device.ID)) }()
	}
	unreached := map[readiness.Place]string{}
	for range all {
		maps.Copy(unreached, <-found)
	}
	return unreached
}

func patienceWith(state *cluster.State, device string) time.Duration {
	patience := leastDeviceTime
	for i := range state.Members {
		if h := state.Members[i].HistoryOf(device); h != nil {
			for _, e := range h.Operations {
				if !e.Failed() {
					patience = max(patience, 4*e.Took())
				}
			}
		}
	}
	return min(patience, DeviceTime+HostTime)
}

// tryDevice asks one caller after the other, since many devices allow only one session. The next
// one does not wait for a call that takes far longer than usual. Two that reach the device are
// enough, as one of them survives; three that do not speak for the rest.
func tryDevice(ctx context.Context, d Source, id string, callers []string, patience time.Duration) map[readiness.Place]string {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan call, len(callers))
	unreached, reached, why := map[readiness.Place]string{}, 0, ""
	open := 0
	collect := func(until <-chan time.Time) {
		for open > 0 {
			select {
			case <-until:
				return
			case c := <-results:
				if open--; c.reached {
					reached++
				} else if c.why != "" {
					why, unreached[readiness.Place{Resource: id, Node: c.node}] = c.why, c.why
				}
			}
		}
	}
	for _, node := range callers {
		if open+len(unreached) >= 3 {
			collect(nil)
		}
		if reached >= 2 || failingOver(d.State()) {
			break
		}
		if len(unreached) >= 3 {
			unreached[readiness.Place{Resource: id, Node: node}] = why
			continue
		}
		go func() { results <- callDevice(ctx, d, id, node, patience) }()
		if open++; open == 1 {
			collect(time.After(patience / 2))
		}
	}
	collect(nil)
	return unreached
}

// call is the result of a node's call to a device. Without reached and why, it is unknown.
type call struct {
	node, why string
	reached   bool
}

func callDevice(ctx context.Context, d Source, id, node string, patience time.Duration) call {
	answer := make(chan call, 1)
	go func() { // this node's own call cannot be cancelled
		c := call{node: node} // stays so if the node is unreachable, or too old for the question
		if v, err := d.AskHost(ctx, node, client.HostQuestion{Device: id}); err == nil && v.Tested != nil {
			c.reached, c.why = v.Tested.OK, v.Tested.Outcome
		}
		answer <- c
	}()
	select {
	case c := <-answer:
		return c
	case <-time.After(patience):
		return call{node: node, why: "no answer within " + patience.Round(time.Second).String()}
	}
}
