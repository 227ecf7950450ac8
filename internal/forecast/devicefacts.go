package forecast

import (
	"context"
	"maps"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
	"linuxha/internal/status"
)

// DeviceTime is how long a fence device may take to answer when a forecast tries it.
const DeviceTime = 20 * time.Second

// unreachedDevices has nodes call the monitor of each fence device, and returns which could not.
// The recurring monitor is up to a minute old, and may run on the very node that will be lost.
func unreachedDevices(ctx context.Context, d Source, state *cluster.State, nodes []string) map[readiness.Place]string {
	all := slices.DeleteFunc(status.Devices(state), func(d client.Device) bool { return d.State == "unsafe" })
	found := make(chan map[readiness.Place]string)
	for _, device := range all {
		callers := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
			onlyTarget := slices.Equal(slices.Concat(device.Fences, device.Maybe), []string{node})
			return onlyTarget || state.IsWitness(state.Member(node)) || state.Config.Bans(device.ID, node)
		})
		go func() { found <- tryDevice(ctx, d, device.ID, callers) }()
	}
	unreached := map[readiness.Place]string{}
	for range all {
		maps.Copy(unreached, <-found)
	}
	return unreached
}

// tryDevice asks one caller after the other, since many devices bear only one session. Two that
// reach it are enough, as one of them survives; three that do not speak for the rest.
func tryDevice(ctx context.Context, d Source, id string, callers []string) map[readiness.Place]string {
	unreached, reached, why := map[readiness.Place]string{}, 0, ""
	for _, node := range callers {
		if reached == 2 || failingOver(d.State()) {
			break
		}
		if len(unreached) < 3 {
			ctx, cancel := context.WithTimeout(ctx, DeviceTime+HostTime)
			v, err := d.AskHost(ctx, node, client.HostQuestion{Device: id})
			if cancel(); err != nil || v.Tested == nil { // an older daemon does not know the question
				continue
			}
			if why = v.Tested.Outcome; v.Tested.OK {
				reached++
				continue
			}
		}
		unreached[readiness.Place{Resource: id, Node: node}] = why
	}
	return unreached
}
