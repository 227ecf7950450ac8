package lab_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// greyCase is one way to a row of the table of faults that are no clean crash.
type greyCase struct {
	name string
	spec lab.Spec
	// serveOnLeader: otherwise the service runs on a follower in odd runs, and on the leader in even ones.
	serveOnLeader bool
	// run injects the fault, and states what must have come of it.
	run func(g *grey)
}

var (
	twoNodes   = lab.Spec{Nodes: 2, Links: 2, HostFaults: true, Gateway: true}
	threeNodes = lab.Spec{Nodes: 3, Links: 2, HostFaults: true}
)

func withFenceTime(spec lab.Spec, fenceTime time.Duration) lab.Spec {
	spec.FenceTime = fenceTime
	return spec
}

// onBoth makes a case for three nodes and one for two.
func onBoth(name string, fenceTime time.Duration, run func(g *grey)) []greyCase {
	return []greyCase{
		{name: name + ", 3 nodes", spec: withFenceTime(threeNodes, fenceTime), run: run},
		{name: name + ", 2 nodes", spec: withFenceTime(twoNodes, fenceTime), run: run},
	}
}

var greyRows = []struct {
	name  string
	cases []greyCase
}{
	{"crash", []greyCase{{name: "3 nodes", spec: lab.Spec{Nodes: 3, Links: 2}, run: func(g *grey) {
		must(g.t, g.lab.Crash(g.serving))
		g.failsOver(1300 * time.Millisecond)
	}}}},

	{"cable", []greyCase{
		{name: "idle host", spec: lab.Spec{Nodes: 2, Links: 1}, run: func(g *grey) {
			g.unplug(g.idle)
			g.watch(15 * time.Second)
			g.stays(g.idle)
			g.downtime(0)
		}},
		{name: "serving host", spec: lab.Spec{Nodes: 2, Links: 1}, run: func(g *grey) {
			g.unplug(g.serving)
			g.failsOver(1500 * time.Millisecond)
		}},
	}},

	{"pause", slices.Concat(
		onBoth("idle host", 0, func(g *grey) { g.ridesOut(lab.IdlePause, g.idle); g.downtime(0) }),
		onBoth("serving host", lab.RideOutFenceTime, func(g *grey) { g.ridesOut(lab.ServingPause, g.serving); g.downtime(noGoal) }),
	)},

	{"network away", []greyCase{{name: "3 nodes", spec: threeNodes, run: func(g *grey) {
		g.ridesOut(lab.NetworkAway, "")
		g.downtime(lab.NetworkAway.Lasts + 3*time.Second + 2*time.Second) // the last port, and the time allowed after it
	}}}},

	{"load", []greyCase{
		{name: "CPU", spec: threeNodes, run: func(g *grey) { g.keepsBeating(lab.CPULoad) }},
		{name: "leak", spec: threeNodes, run: func(g *grey) { g.keepsBeating(lab.Leak) }},
		{name: "readers", spec: threeNodes, serveOnLeader: true, run: func(g *grey) {
			// A history makes the answers costly.
			labtest.Shell(g.t, g.lab, g.serving, "for i in $(seq 2000); do ha access close health; done >/dev/null")
			g.keepsBeating(lab.ReaderBurst)
		}},
		{name: "log", spec: threeNodes, serveOnLeader: true, run: func(g *grey) { g.keepsBeating(lab.LogBlock) }},
	}},

	{"slow disks", []greyCase{
		{name: "0.2s", spec: threeNodes, serveOnLeader: true, run: crashOnSlowDisks(200*time.Millisecond, 8*time.Second)},
		{name: "2s", spec: threeNodes, serveOnLeader: true, run: crashOnSlowDisks(2*time.Second, time.Minute)},
	}},

	{"stall", slices.Concat(onBoth("one disk", 0, stall(lab.DiskStall)), onBoth("all disks", 0, stall(lab.StorageStall)))},

	{"dead device", []greyCase{{name: "3 nodes", spec: threeNodes, run: func(g *grey) {
		must(g.t, g.lab.FailFence(""))
		must(g.t, g.lab.Loss(g.serving, 0, lab.Both, 100))
		g.watch(2 * time.Second)
		must(g.t, g.lab.Loss(g.serving, 0, lab.Both, 0)) // Heal would repair the device too.
		g.watch(10 * time.Second)
		g.served()
		g.downtime(10 * time.Second)
		awaitPlace(g.t, g.lab)
	}}}},

	{"boot during fencing", []greyCase{{name: "3 nodes", spec: withFenceTime(threeNodes, 7*time.Second), run: func(g *grey) {
		must(g.t, g.lab.Crash(g.serving))
		await(g.t, g.lab, "the fencing has begun", fencingUnderWay)
		g.watch(time.Second)
		must(g.t, g.lab.Start(g.serving))
		g.watch(25 * time.Second)
		g.fencedAtMostOnce(g.serving)
		g.t.Logf("reboots by the device: %d", hostStatus(g.t, g.lab, g.serving).Fenced)
		g.served()
		g.downtime(noGoal)
	}}}},

	{"path", []greyCase{
		{name: "MTU hole", spec: threeNodes, run: func(g *grey) { g.brokenPath(g.idle, lab.Fault{Kind: lab.MTUHole}, `\bMTU\b`) }},
		{name: "TCP blocked", spec: threeNodes, run: func(g *grey) { g.brokenPath(g.idle, lab.Fault{Kind: lab.BlockedTCP}, `\bTCP\b`) }},
		{name: "TCP blocked into the leader", spec: threeNodes, run: func(g *grey) {
			g.brokenPath(g.leader, lab.Fault{Kind: lab.BlockedTCP, Direction: lab.In}, `\bTCP\b`)
		}},
	}},

	{"checked", checkedRows},
}

func crashOnSlowDisks(sync, goal time.Duration) func(*grey) {
	return func(g *grey) {
		for _, host := range g.lab.Nodes() {
			must(g.t, g.lab.Inject(host, lab.Fault{Kind: lab.SlowDisk, Time: sync}))
		}
		must(g.t, g.lab.Crash(g.serving))
		g.failsOver(goal)
	}
}

func stall(d lab.Disturbance) func(*grey) {
	return func(g *grey) {
		named := g.lookFor(`(?i)\bdisk`, d.Lasts)
		g.ridesOut(d, g.serving)
		named(3 * time.Second)
		g.downtime(0)
	}
}

// TestGreyFailures runs each case HA_GREY_RUNS times, at detection normal. It fails if the
// wrong host is fenced, the service is stopped needlessly or stays down, or the status does
// not name the cause. Times depend on the machine: it prints them beside their goals.
func TestGreyFailures(t *testing.T) {
	tier.Release(t)
	runs, err := strconv.Atoi(cmp.Or(os.Getenv("HA_GREY_RUNS"), "1"))
	if err != nil || runs < 1 {
		t.Fatalf("HA_GREY_RUNS=%s: want a number above 0", os.Getenv("HA_GREY_RUNS"))
	}
	for _, row := range greyRows {
		t.Run(row.name, func(t *testing.T) {
			for _, c := range row.cases {
				for run := 1; run <= runs; run++ {
					t.Run(fmt.Sprintf("%s/%d", c.name, run), func(t *testing.T) {
						c.run(newGrey(t, c.spec, c.serveOnLeader || run%2 == 0))
					})
				}
			}
		})
	}
}
