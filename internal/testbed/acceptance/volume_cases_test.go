package acceptance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	tables "linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// This file has what the tables of faults and commands for a volume are made of.

// volumeStep acts on a lab, whose hosts had these roles when the case began.
type volumeStep func(v volumeLab, primary, spare string)

// volumeCase begins with a whole mirror, and leaves the cluster able to restore one.
type volumeCase struct {
	name string
	run  volumeStep
}

// runCases shares one lab, because its creation takes longer than most cases.
func (v volumeLab) runCases(cases []volumeCase) {
	judged := tables.Observe(v.t, v.lab, tables.Service{
		Name: "cache", Nodes: 2, Witness: len(v.lab.Nodes()) > 2, Preset: "patient",
		Requests: map[string]tables.Request{"write": writeToRedis},
	})
	for _, c := range cases {
		isComplete := judged.Run(c.name, func(t *testing.T, step *judge.Step) {
			v := volumeLab{t: t, lab: v.lab, step: step}
			primary, spare := v.awaitMirror()
			c.run(v, primary, spare)
			v.awaitMirror()
			v.awaitWrites()
		})
		if !isComplete {
			return
		}
	}
	v.compareCopies()
}

// writeToRedis is the request of the judge's client.
func writeToRedis(ctx context.Context, dial tables.Dial, serial int) error {
	conn, err := dial(6379)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprintf(conn, "SET newest %d\r\n", serial)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil && reply != "+OK\r\n" {
		return errors.New(strings.TrimSpace(reply))
	}
	return err
}

// checkedVolumeConfig adds a check that hangs with the volume, because Redis syncs in its only thread.
// Its timeout is shorter than any freeze.
var checkedVolumeConfig = strings.Replace(volumeConfig, `  op "monitor"`, `  check {
    command = "redis-cli ping"
    timeout = "2s"
  }
  op "monitor"`, 1)

// withoutRestart fails a step after which another Redis process serves.
func withoutRestart(step volumeStep) volumeStep {
	return func(v volumeLab, primary, spare string) {
		const identify = "redis-cli -h 10.77.1.100 info server | grep run_id"
		before := v.on(lab.Client, identify)
		step(v, primary, spare)
		v.awaitWrites()
		if v.on(lab.Client, identify) != before {
			v.t.Fatal("Redis was restarted")
		}
	}
}

// restore ends the faults of the network, and starts the hosts that are off.
func (v volumeLab) restore() {
	v.must(v.lab.Heal(""))
	for _, node := range v.lab.Nodes() {
		s, err := v.lab.HostStatus(node)
		v.must(err)
		if s.State == "off" {
			_ = v.lab.Start(node) // It fails only if a fencing interferes.
		}
	}
}

func (v volumeLab) cutReplication(host string) {
	v.must(v.lab.Cut(lab.Cut{Host: host, Link: 2, Direction: lab.Both}))
}

// awaitSingleCopy waits until the primary completes writes without the spare.
func (v volumeLab) awaitSingleCopy(spare string) {
	v.t.Helper()
	v.awaitCopy(spare, client.VolumeCopyStale)
	v.awaitWrites()
}

// awaitFailover waits until the former spare completes writes.
func (v volumeLab) awaitFailover(spare string) {
	v.t.Helper()
	v.awaitPrimary(spare)
	v.awaitWrites()
}

// eventually repeats a script until it succeeds.
func (v volumeLab) eventually(host, script string) {
	v.t.Helper()
	labtest.Eventually(v.t, volumePatience, script, func() bool {
		_, _, err := v.lab.Output(v.t.Context(), host, "sh", "-ec", script)
		if err != nil {
			time.Sleep(time.Second)
		}
		return err == nil
	})
}

func (v volumeLab) staysSecondary(host string) {
	v.t.Helper()
	labtest.Holds(v.t, 10*time.Second, "the copy on "+host+" is not promoted", func() bool {
		time.Sleep(500 * time.Millisecond)
		return !strings.Contains(v.on(host, "cat /proc/drbd"), "ro:Primary")
	})
}

// strandStaleCopy leaves only the spare running, with a copy that lacks acknowledged writes.
func (v volumeLab) strandStaleCopy(primary, spare string) {
	v.cutReplication(spare)
	v.awaitSingleCopy(spare)
	// A fencing boots the primary again, and it is to stay away.
	v.must(v.lab.Isolate(primary))
	v.must(v.lab.Crash(primary))
	v.await("there is no primary", func(_ *client.Status, x client.Volume) bool { return x.Primary == "" })
}

// slowDownResync lasts until the function that it returns is called.
func (v volumeLab) slowDownResync() (end func()) {
	v.apply(strings.Replace(checkedVolumeConfig, "  link ", "  resync_rate = \"1MB\"\n  link ", 1))
	return func() { v.apply(checkedVolumeConfig) }
}

// writeBulk gives the next resync something to do. It bypasses the cache, whose flush would stall Redis.
func (v volumeLab) writeBulk(primary string) {
	v.on(primary, "dd if=/dev/zero of=/var/lib/redis/bulk bs=256k count=240 oflag=direct status=none; rm /var/lib/redis/bulk")
}

// duringResync takes a step while the spare's disk is Inconsistent.
func duringResync(step volumeStep) volumeStep {
	return func(v volumeLab, primary, spare string) {
		speedUp := v.slowDownResync()
		v.on(primary, "ha node standby --wait 4m "+spare)
		v.writeBulk(primary)
		v.on(primary, "ha node online "+spare)
		v.awaitCopy(spare, client.VolumeCopySynchronising)
		step(v, primary, spare)
		speedUp()
	}
}
