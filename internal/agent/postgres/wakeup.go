package postgres

import (
	"fmt"
	"os"
	"strings"
)

// wakeups shows that a process of the server has gone through its main loop, which SQL cannot. The
// caller passes it each time that it sees the process in that loop's wait.
type wakeups struct {
	seen, woken bool
	sleeps      uint64
}

// cycled reports whether the process has woken since it was first seen waiting, and otherwise wakes it.
func (w *wakeups) cycled(db database, pid int) bool {
	// The first sleep may be that of the wait which was seen, and the second an interrupted system call.
	const proof = 3
	if w.woken { // only a wait that was seen after the count is certainly a later one
		return true
	}
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, count, _ := strings.Cut(string(status), "\nvoluntary_ctxt_switches:")
	var sleeps uint64
	if n, _ := fmt.Sscan(count, &sleeps); n == 1 && !w.seen {
		w.seen, w.sleeps = true, sleeps
	} else if n == 1 && sleeps >= w.sleeps+proof {
		w.woken = true
		return false
	}
	db.signal(pid)
	return false
}
