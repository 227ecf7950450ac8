package bench

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"linuxha/internal/testbed/lab"
)

// costTime is how long the cost of a cluster at rest is measured. It covers one turn of every monitor.
const costTime = 10 * time.Second

// measureCost records what each host at rest costs: the processor time and wakeups of all its
// processes, agents and the server among them, and the memory of the contender's daemons.
func (t *trial) measureCost(ctx context.Context) error {
	// Processor time is counted by control groups, which a lab does not have everywhere.
	if before, err := t.lab.Usage(); err == nil {
		begun := time.Now()
		if err := lab.Sleep(ctx, costTime); err != nil {
			return err
		}
		used, err := t.lab.Usage()
		if err != nil {
			return err
		}
		seconds := time.Since(begun).Seconds()
		var cpu, wakeups []float64
		for i, u := range used {
			cpu = append(cpu, (u.CPU-before[i].CPU).Seconds()/seconds*100)
			wakeups = append(wakeups, float64(u.WakeupsSince(before[i]))/seconds)
		}
		t.record("cpu", "processor time of a node at rest", "% of a core", cpu)
		t.record("wakeups", "wakeups of a node at rest", "a second", wakeups)
	}
	var memory []float64
	for _, node := range t.lab.Nodes() {
		text, err := t.lab.Shell(ctx, node, `for p in /proc/[0-9]*; do
			case $(tr '\0' ' ' <$p/cmdline) in sh\ *) ;; `+t.programs+`) set -- $(grep ^Pss: $p/smaps_rollup) 0 0; sum=$((sum + $2)); esac
		done; echo $sum`)
		if err != nil {
			return err
		}
		kilobytes, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return fmt.Errorf("measure memory: no daemon runs on %s", node)
		}
		memory = append(memory, kilobytes/1024)
	}
	t.record("memory", "memory (PSS) of the daemon", "MiB", memory)
	return nil
}

// staysQuiet lets a cluster of ha rest, and fails if any node was suspected meanwhile.
func (t *trial) staysQuiet(ctx context.Context) error {
	t.options.Say(fmt.Sprintf("resting for %v", t.rest))
	begun := time.Now()
	if err := lab.Sleep(ctx, t.rest); err != nil {
		return err
	}
	status, err := t.lab.ClusterStatus(ctx)
	if err != nil {
		return err
	}
	for _, n := range status.Nodes {
		if n.State != "online" || n.Since.After(begun) {
			return fmt.Errorf("%s has not stayed online at rest", n.Name)
		}
	}
	return nil
}
