package spawn

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// lockMemory keeps the daemon from waiting for a disk. Pages are locked when they are first used:
// the Go runtime reserves far more address space than it needs.
func lockMemory() error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return err
	}
	if limit.Cur != unix.RLIM_INFINITY {
		// Reaching a finite limit later would crash the runtime. With a limit of zero the
		// lock succeeds only for a process to which limits do not apply.
		if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Max: limit.Max}); err != nil {
			return err
		}
		defer unix.Setrlimit(unix.RLIMIT_MEMLOCK, &limit) // raising it up to Max is always allowed
	}
	if err := unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT); err != nil {
		return err
	}
	return loadProgram()
}

// loadProgram reads in the whole binary now. The code for a failover first runs when the host
// may be thrashing, or its disk stalled.
func loadProgram() error {
	mappings, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(mappings)) {
		var start, end, inode uintptr
		var permissions, offset, device string
		if _, err := fmt.Sscanf(line, "%x-%x %s %s %s %d", &start, &end, &permissions, &offset, &device, &inode); err != nil || inode == 0 || permissions[0] != 'r' {
			continue
		}
		if _, _, errno := unix.Syscall(unix.SYS_MLOCK, start, end-start, 0); errno != 0 {
			return errno
		}
	}
	return nil
}
