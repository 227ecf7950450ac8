package spawn

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// The daemon must keep running on a host that is short of CPU or memory. The programs that it starts
// must not inherit that protection.

const (
	// niceness is the highest normal priority. Real time would let API clients starve the services.
	niceness = -20
	// oomScore spares the daemon unless it has taken nine tenths of the host's memory itself.
	oomScore = -900
	// processors is how many goroutines run at once, whatever the number of CPUs. It exceeds what
	// API requests, planning and garbage collection occupy together, so that heartbeats and the
	// event loop are scheduled by the kernel instead of queueing in the Go runtime.
	processors = 12
)

// active is set once this process may have a priority that its children must not keep.
var active atomic.Bool

// ProtectSelf protects this process as far as the kernel allows. It returns what was refused, on one line.
func ProtectSelf() error {
	active.Store(true)
	runtime.GOMAXPROCS(processors)
	var refused []string
	note := func(what, capability string, err error) {
		if err != nil {
			refused = append(refused, fmt.Sprintf("cannot %s (%v; needs %s)", what, err, capability))
		}
	}
	note("raise the CPU priority", "CAP_SYS_NICE", raiseThreads())
	note("lock memory", "CAP_IPC_LOCK", lockMemory())
	note("lower the OOM score", "CAP_SYS_RESOURCE", SetOOMScore("self", oomScore))
	if refused == nil {
		return nil
	}
	return errors.New(strings.Join(refused, "; "))
}

// raiseThreads raises all threads, because the garbage collector stops every goroutine until the
// slowest thread has run. Threads that start later inherit the priority.
func raiseThreads() error {
	raised := map[string]bool{}
	for before := -1; before != len(raised); { // a thread may start another before it is raised
		before = len(raised)
		tasks, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		for _, task := range tasks {
			tid, _ := strconv.Atoi(task.Name()) // the kernel lists only numbers
			if err := raise(tid, 0); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
			raised[task.Name()] = true
		}
	}
	return nil
}

// raise sets a thread's niceness and scheduling flags, and keeps its policy.
func raise(tid int, flags uint64) error {
	attr, err := unix.SchedGetAttr(tid, 0)
	if err != nil {
		return err
	}
	attr.Nice, attr.Flags = niceness, flags
	return unix.SchedSetAttr(tid, attr, 0)
}

// SetOOMScore sets the oom_score_adj of a process, given by its ID or as "self".
func SetOOMScore(process string, score int) error {
	return os.WriteFile("/proc/"+process+"/oom_score_adj", []byte(strconv.Itoa(score)), 0)
}
