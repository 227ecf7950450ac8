package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Pressure on a host stays in its cgroups: to the machine, all of its busy tasks weigh as
// much as one process, and the OOM killer chooses among its processes alone.

// admit puts a booting host into its cgroups, so that all of its memory is charged to it.
func (c controllers) admit(init int) error {
	if c.Unified {
		return nil // It was started in its cgroup.
	}
	for _, path := range c.paths() {
		if err := os.MkdirAll(path, 0o755); err != nil {
			return err
		}
	}
	return c.joinMemory(init)
}

// joinUnified adds a load to a host's cgroup, which systemd leaves no processes of its own.
func (c controllers) joinUnified(pid int) error {
	group := filepath.Join(c.CPU, "lab-load")
	if err := os.MkdirAll(group, 0o755); err != nil {
		return err
	}
	return setGroup(group, "cgroup.procs", pid)
}

func (c controllers) joinMemory(pid int) error {
	if c.Unified {
		return c.joinUnified(pid)
	}
	return errors.Join(setGroup(c.Memory, "cgroup.procs", pid), setGroup(c.IO, "cgroup.procs", pid))
}

// slowReads is how many reads a second the disk of a host under memory pressure serves.
// With the machine's own disk, a program would hardly notice that its pages are evicted.
const slowReads = 100

// limitMemory leaves the host so many bytes beyond those that cannot be evicted, and no swap.
func (c controllers) limitMemory(room int) error {
	stat, err := os.ReadFile(filepath.Join(c.Memory, "memory.stat"))
	if err != nil {
		return err
	}
	limit := room
	for line := range strings.Lines(string(stat)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, _ := strconv.Atoi(value); slices.Contains([]string{"inactive_anon", "active_anon", "unevictable"}, name) {
			limit += n
		}
	}
	if c.Unified {
		_ = setGroup(c.Memory, "memory.swap.max", 0) // A kernel without swap lacks the file.
		return errors.Join(setGroup(c.Memory, "memory.max", limit), c.limitReads(fmt.Sprint("riops=", slowReads)))
	}
	// A new cgroup inherits a disabled OOM killer, and the host would hang.
	return errors.Join(setGroup(c.Memory, "memory.oom_control", 0), setGroup(c.Memory, "memory.swappiness", 0),
		setGroup(c.Memory, "memory.limit_in_bytes", limit), c.limitReads(fmt.Sprint(slowReads)))
}

func (c controllers) releaseMemory() error {
	if c.Unified {
		return errors.Join(setGroup(c.Memory, "memory.max", "max"), c.limitReads("riops=max"))
	}
	return errors.Join(setGroup(c.Memory, "memory.limit_in_bytes", -1), c.limitReads("0"))
}

// limitReads sets the limit for every disk, since a file system does not always tell its own.
func (c controllers) limitReads(limit string) error {
	file := "blkio.throttle.read_iops_device"
	if c.Unified {
		file = "io.max"
	}
	disks, err := filepath.Glob("/sys/block/*/dev")
	for _, disk := range disks {
		number, failed := os.ReadFile(disk)
		if failed == nil {
			failed = setGroup(c.IO, file, strings.TrimSpace(string(number))+" "+limit)
		}
		if !errors.Is(failed, unix.ENODEV) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// shareCPU has the host of that init process and a load compete for the nth CPU, counted
// round the machine's.
func (c controllers) shareCPU(init, load, nth int) error {
	var all, one unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil {
		return err
	}
	for cpu, skip := 0, nth%all.Count(); one.Count() == 0; cpu++ {
		if all.IsSet(cpu) {
			if skip--; skip < 0 {
				one.Set(cpu)
			}
		}
	}
	if c.Unified {
		if err := c.joinUnified(load); err != nil {
			return err
		}
	}
	return eachThread(init, load, func(thread int) error {
		if err := unix.SchedSetaffinity(thread, &one); err != nil || c.Unified {
			return err
		}
		// A version 1 cgroup may refuse real-time threads. They outrank the load in any cgroup.
		if attr, err := unix.SchedGetAttr(thread, 0); err != nil || attr.Policy == unix.SCHED_FIFO || attr.Policy == unix.SCHED_RR {
			return err
		}
		return setGroup(c.CPU, "tasks", thread)
	})
}

func (c controllers) releaseCPU(init int) error {
	var all unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil {
		return err
	}
	return eachThread(init, 0, func(thread int) error {
		if err := unix.SchedSetaffinity(thread, &all); err != nil || c.Unified {
			return err
		}
		return setGroup(filepath.Dir(filepath.Dir(c.CPU)), "tasks", thread) // where the lab was started
	})
}

// eachThread visits the threads of the host of that init process, and of one more process.
func eachThread(init, other int, visit func(thread int) error) error {
	namespace := func(pid int) string {
		name, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid)) // It may have ended.
		return name
	}
	host, seen := namespace(init), map[int]bool{}
	for range 2 { // The second pass finds those that were started during the first.
		paths, err := filepath.Glob("/proc/[0-9]*/task/[0-9]*")
		if err != nil {
			return err
		}
		for _, path := range paths {
			var pid, thread int
			if _, err := fmt.Sscanf(path, "/proc/%d/task/%d", &pid, &thread); err != nil {
				return err
			}
			if seen[thread] || pid != other && (host == "" || namespace(pid) != host) {
				continue
			}
			seen[thread] = true
			if err := visit(thread); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
		}
	}
	return nil
}
