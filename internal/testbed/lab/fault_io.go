package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// stateDirectories are the disk that disk faults affect: the state of ha and of the
// cluster managers that it is compared with. The data of services is not on it.
var stateDirectories = []string{"/var/lib/ha/", "/var/lib/pacemaker/", "/var/lib/corosync/"}

// ioFaults are the faults of a host's disk and of its daemon's log. They act on the
// system calls that intercept.go hands over.
type ioFaults struct {
	mu        sync.Mutex
	disk, log Fault
	changed   chan struct{} // closed at the next change
}

func (o *ioFaults) get() (disk, log Fault, changed <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changed == nil {
		o.changed = make(chan struct{})
	}
	return o.disk, o.log, o.changed
}

func (o *ioFaults) change(do func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	do()
	if o.changed != nil {
		close(o.changed)
		o.changed = nil
	}
}

func (o *ioFaults) set(f Fault) {
	o.change(func() {
		if f.Kind == BlockedLog {
			o.log = f
		} else {
			o.disk = f
		}
	})
}

func (o *ioFaults) heal() { o.change(func() { o.disk, o.log = Fault{}, Fault{} }) }

// delay holds a system call up for as long as the faults demand, or until the host is
// off. It returns the error with which the call fails, 0 if it is to be carried out.
func (o *ioFaults) delay(c systemCall, off <-chan struct{}) unix.Errno {
	for begin := time.Now(); ; {
		disk, log, changed := o.get()
		var done <-chan time.Time
		switch {
		case c.number == unix.SYS_WRITE:
			if log.Kind == "" || !isDaemon(c.thread) {
				return 0
			}
		case disk.Kind == "" || !isState(c.thread, c.fd):
			return 0
		case disk.Kind == FailedDisk:
			return unix.EIO
		case disk.Kind == SlowDisk:
			done = time.After(disk.Time - time.Since(begin))
		}
		select {
		case <-changed:
		case <-done:
			return 0
		case <-off:
			return 0
		}
	}
}

func isState(thread, fd int) bool {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", thread, fd)) // The kernel rejects a bad descriptor.
	return slices.ContainsFunc(stateDirectories, func(dir string) bool { return strings.HasPrefix(path+"/", dir) })
}

func isDaemon(thread int) bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", thread)) // It may just have been killed.
	args := strings.Split(string(line), "\x00")
	return len(args) > 1 && filepath.Base(args[0]) == "ha" && args[1] == "daemon"
}
