package lab

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Usage is what the processes of a node have used so far.
type Usage struct {
	CPU    time.Duration
	sleeps map[string]int // by thread
}

// WakeupsSince counts those of the threads that still exist, so it misses short-lived programs.
func (u Usage) WakeupsSince(before Usage) (count int) {
	for thread, sleeps := range u.sleeps {
		count += sleeps - before.sleeps[thread]
	}
	return count
}

// Usage returns that of each node. It is read from outside, since a command on the host would add its own.
func (l *Lab) Usage() (all []Usage, err error) {
	group, err := os.ReadFile(l.dir.cgroupFile())
	if err != nil {
		return nil, err
	}
	for _, node := range l.Nodes() {
		dir := filepath.Join(string(group), node)
		microseconds, err := readCounter(filepath.Join(dir, "cpu.stat"), "usage_usec")
		if err != nil {
			return nil, fmt.Errorf("read the processor time of %s: %w", node, err)
		}
		all = append(all, Usage{CPU: time.Duration(microseconds) * time.Microsecond, sleeps: sleepsIn(dir)})
	}
	return all, nil
}

// sleepsIn covers a control group and those below it. It skips the groups and threads that end meanwhile.
func sleepsIn(group string) map[string]int {
	sleeps := map[string]int{}
	_ = filepath.WalkDir(group, func(path string, _ fs.DirEntry, _ error) error {
		if filepath.Base(path) != "cgroup.threads" {
			return nil
		}
		threads, _ := os.ReadFile(path)
		for thread := range strings.FieldsSeq(string(threads)) {
			if count, err := readCounter("/proc/"+thread+"/status", "\nvoluntary_ctxt_switches:"); err == nil {
				sleeps[thread] = count
			}
		}
		return nil
	})
	return sleeps
}

// readCounter returns the number that follows a label in a file.
func readCounter(path, label string) (count int, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), label)
	_, err = fmt.Sscan(rest, &count)
	return count, err
}
