package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Postmaster is the main process of a server that runs in a data directory.
type Postmaster struct {
	PID    int // 0: there is none
	Port   int
	Socket string // the directory of its Unix socket
	Ready  bool   // it accepts connections
	// Recovering: it has begun to replay WAL with hot_standby off.
	Recovering bool
}

// Postmaster reads the lock file. A process that merely has the same ID, after a boot, does not count.
func (d Dir) Postmaster() Postmaster {
	text, _ := d.Read(d.file("postmaster.pid"))
	lines := append(strings.Split(string(text), "\n"), make([]string, 8)...)
	status := strings.TrimSpace(lines[7])
	p := Postmaster{Socket: lines[4], Ready: status == "ready", Recovering: status == "standby"}
	p.PID, _ = strconv.Atoi(strings.TrimPrefix(lines[0], "-")) // negative in single-user mode
	p.Port, _ = strconv.Atoi(lines[3])
	if !d.Runs(p.PID) {
		return Postmaster{}
	}
	return p
}

// Runs reports whether a process is the owner's and works in the data directory, as those of its
// server are and do.
func (d Dir) Runs(pid int) bool {
	var process syscall.Stat_t
	if syscall.Stat(fmt.Sprintf("/proc/%d", pid), &process) != nil || int(process.Uid) != d.UID {
		return false
	}
	working, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", pid))
	if err != nil {
		return false
	}
	data, err := os.Stat(d.Path)
	return err == nil && os.SameFile(working, data)
}

// Arguments returns the command line of the process.
func (p Postmaster) Arguments() []string {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.PID))
	return strings.Split(string(line), "\x00")
}

// Describe names the process, and its systemd unit if it has one.
func (p Postmaster) Describe() string {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID))
	if unit := filepath.Base(strings.TrimSpace(string(groups))); strings.HasSuffix(unit, ".service") {
		return fmt.Sprintf("process %d of %s", p.PID, unit)
	}
	return fmt.Sprintf("process %d", p.PID)
}

// Outdated reports whether the program has been replaced since the process started.
func (p Postmaster) Outdated() bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", p.PID))
	return strings.HasSuffix(program, " (deleted)")
}

// titled returns a process of the server whose title contains a text, or 0.
func (d Dir) titled(text string) int {
	titles, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range titles {
		if pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path))); d.Runs(pid) {
			if title, _ := os.ReadFile(path); strings.Contains(string(title), text) {
				return pid
			}
		}
	}
	return 0
}

// Startup returns the process that replays the WAL, or 0.
func (d Dir) Startup() int { return d.titled(": startup") }

// Activity returns a text that changes whenever a process has run. It is empty unless that process is asleep.
func Activity(pid int) string {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if _, switches, _ := strings.Cut(string(status), "voluntary_ctxt_switches"); strings.Contains(string(status), "State:\tS") {
		return fmt.Sprint(pid, switches)
	}
	return ""
}

// SignalFailedArchiver signals the archiver if it is pausing after a failure. SIGHUP has it try again.
// After SIGTERM it begins no further attempt.
func (d Dir) SignalFailedArchiver(signal syscall.Signal) {
	if pid := d.titled(": archiver failed on "); pid != 0 {
		syscall.Kill(pid, signal) // it may have just ended
	}
}

// RequestPromotion does what 'pg_ctl promote' does, if a postmaster is running.
func (d Dir) RequestPromotion() error {
	p := d.Postmaster()
	if p.PID == 0 {
		return nil
	}
	if err := d.Write(d.file("promote"), nil); err != nil {
		return err
	}
	return syscall.Kill(p.PID, syscall.SIGUSR1)
}

// PrepareStart makes the next server a replica that refuses ALTER SYSTEM, and removes what would keep
// it from starting. No server may be running.
func (d Dir) PrepareStart() error {
	return d.asOwner(func() error {
		if err := unlessMissing(os.Remove(d.file("postmaster.pid"))); err != nil {
			return err
		}
		if err := remove(d.file("promote")); err != nil { // a promotion that was interrupted
			return err
		}
		if err := errors.Join(d.dropTrailingPlaceholders(), d.forbidAlterSystem()); err != nil {
			return err
		}
		if err := d.noteByHand(); err != nil {
			return err
		}
		if err := d.beginStandby(); err != nil {
			return err
		}
		return d.noteReplica()
	})
}

func (d Dir) beginStandby() error {
	if _, err := os.Stat(d.file("standby.signal")); err == nil {
		return nil
	}
	return replace(d.file("standby.signal"), nil, true)
}

// IsStandby reports whether a server in the directory is a replica. A promotion removes the file.
func (d Dir) IsStandby() bool {
	_, err := d.Read(d.file("standby.signal"))
	return err == nil
}

// EndStandby makes the next server a primary. The data must be marked.
func (d Dir) EndStandby() error {
	return d.asOwner(d.endStandby)
}

// Archiving reports whether WAL segments are waiting for archive_command.
func (d Dir) Archiving() bool {
	waiting := false
	d.asOwner(func() error {
		entries, err := os.ReadDir(d.file("pg_wal", "archive_status"))
		for _, entry := range entries {
			waiting = waiting || strings.HasSuffix(entry.Name(), ".ready")
		}
		return err
	})
	return waiting
}
