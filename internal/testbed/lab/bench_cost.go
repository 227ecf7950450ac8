package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// costTime is how long the cost of a cluster at rest is measured. It covers one turn of every monitor.
const costTime = 10 * time.Second

// measureCost records what each host at rest costs: the processor time of all its
// processes, agents and the server among them, and the memory of the contender's daemons.
func (t *trial) measureCost(ctx context.Context) error {
	// Processor time is counted by control groups, which a lab does not have everywhere.
	if before, err := t.lab.processorTimes(); err == nil {
		begun := time.Now()
		if err := pause(ctx, costTime); err != nil {
			return err
		}
		used, err := t.lab.processorTimes()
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
		text, err := t.lab.shell(ctx, node, `for p in /proc/[0-9]*; do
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

// processorTimes returns the seconds that each node has used. They are read from
// outside, since a command on the host would add its own.
func (l *Lab) processorTimes() (seconds []float64, err error) {
	group, err := os.ReadFile(l.dir.cgroupFile())
	if err != nil {
		return nil, err
	}
	for _, node := range l.Nodes() {
		var microseconds float64
		text, err := os.ReadFile(filepath.Join(string(group), node, "cpu.stat"))
		if err == nil {
			_, err = fmt.Sscanf(string(text), "usage_usec %g", &microseconds)
		}
		if err != nil {
			return nil, fmt.Errorf("read the processor time of %s: %w", node, err)
		}
		seconds = append(seconds, microseconds/1e6)
	}
	return seconds, nil
}
