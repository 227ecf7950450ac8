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

// measureCost records what each host at rest costs: the processor time of all its
// processes, agents and the server among them, and the memory of the contender's daemons.
func (t *trial) measureCost(ctx context.Context) error {
	// Processor time is counted by control groups, which a lab does not have everywhere.
	if before, err := t.lab.CPUTimes(); err == nil {
		begun := time.Now()
		if err := lab.Sleep(ctx, costTime); err != nil {
			return err
		}
		used, err := t.lab.CPUTimes()
		if err != nil {
			return err
		}
		for i := range used {
			used[i] = (used[i] - before[i]) / time.Since(begun).Seconds() * 100
		}
		t.record("cpu", "processor time of a node at rest", "% of a core", used)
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
