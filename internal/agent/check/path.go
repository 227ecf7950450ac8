package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/storage"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
)

const (
	slowWrite    = 3 * time.Second // causes a warning
	stalledPause = 2 * time.Second // between two questions to the other nodes
)

// Subcommand is the first argument with which this binary must call Helper. All storage I/O runs
// in such a process. A thread that hangs in the kernel would keep the daemon from restarting, and
// an agent that unmounts a file system kills whoever has a file open there.
const Subcommand = "check-storage"

// probePath writes and syncs a file, and reports on it for as long as that hangs.
func (p Prober) probePath(ctx context.Context, c cluster.Check, report func(outcome)) {
	device := spawn.Head{Limit: maxOutput}
	done := helper(ctx, &device, "write", c.Path)
	late, timeout := time.After(slowWrite), time.After(c.Timeout)
	subject := "a write to " + c.Path
	for {
		select {
		case <-ctx.Done():
			return
		case err := <-done:
			switch {
			case err == nil:
				report(outcome{})
			case err == syscall.ENOSPC: // no recovery would help
				report(outcome{verdict: warned, reason: subject + " failed: " + cluster.NoSpaceLeft})
			case err == syscall.EDQUOT || err == errNotRun: // no recovery would help either
				report(outcome{verdict: warned, reason: fmt.Sprintf("%s failed: %v", subject, err)})
			default:
				report(outcome{verdict: failed, reason: fmt.Sprintf("%s failed: %v", subject, err)})
			}
			return
		case <-late:
			report(outcome{verdict: slow, reason: fmt.Sprintf("%s has taken more than %v", subject, slowWrite)})
		case <-timeout:
			reason := fmt.Sprintf("%s timed out after %s", subject, settings.DurationText(c.Timeout))
			if disks := disksOf(sysfs, device.String()); len(disks) > 0 && p.Reachable(ctx, disks) {
				report(outcome{verdict: failed, reason: reason})
			} else {
				report(outcome{verdict: stalled, reason: reason + "; no other node is known to reach that storage, so it is not recovered"})
			}
			late, timeout = nil, time.After(stalledPause)
		}
	}
}

var errNotRun = errors.New("the check's process could not run")

// helper runs Helper, and delivers nil, the errno of its I/O, or errNotRun.
func helper(ctx context.Context, stdout io.Writer, args ...string) <-chan error {
	cmd := spawn.Self(ctx, append([]string{Subcommand}, args...)...)
	cmd.Dir, cmd.Stdout = "/", stdout
	done := make(chan error, 1)
	go func() {
		err := cmd.Run()
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > errnoBase {
			err = syscall.Errno(exit.ExitCode() - errnoBase)
		} else if err != nil {
			err = errNotRun
		}
		done <- err
	}()
	return done
}

// errnoBase is added to an errno to make an exit code that neither the runtime nor the launcher uses.
const errnoBase = 128

// Helper is the program behind Subcommand; args follow that. It returns the exit code.
func Helper(args []string) int {
	actions := map[string]func(string) error{"write": write, "read": read}
	if len(args) != 2 || actions[args[0]] == nil {
		fmt.Fprintln(os.Stderr, "usage: ha", Subcommand, "write DIRECTORY | read DEVICE")
		return 2
	}
	err := actions[args[0]](args[1])
	if errno, ok := errors.AsType[syscall.Errno](err); ok && errno < 256-errnoBase {
		return errnoBase + int(errno)
	} else if err != nil {
		return errnoBase + int(syscall.EIO)
	}
	return 0
}

const blockSize = 4096

// write prints the directory's device number first, so that it is known if the write hangs. The
// file is new, and removed at once: the directory's owner cannot point it elsewhere, and backups
// do not see it.
func write(directory string) error {
	var stat unix.Stat_t
	var fs unix.Statfs_t
	if err := cmp.Or(unix.Stat(directory, &stat), unix.Statfs(directory, &fs)); err != nil {
		return err
	}
	const gfs2 = 0x01161970
	if fs.Type != gfs2 && fs.Type != unix.OCFS2_SUPER_MAGIC { // these hang on their locks while every node can read the disk
		fmt.Printf("%d:%d", unix.Major(uint64(stat.Dev)), unix.Minor(uint64(stat.Dev)))
	}
	file, err := os.OpenFile(directory, os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if errors.Is(err, unix.EOPNOTSUPP) { // NFS, for example
		if file, err = os.CreateTemp(directory, ".ha-check-"); err == nil {
			err = os.Remove(file.Name())
		}
	}
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.Write([]byte(strings.Repeat("ha-check", blockSize/8))); err != nil {
		return err
	}
	if err := file.Sync(); err != nil || !storage.IsFull(&fs) {
		return err
	}
	return syscall.ENOSPC // this write has used the blocks that are reserved for root
}

// read reads a block from a device, past the page cache.
func read(device string) error {
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	aligned, err := unix.Mmap(-1, 0, blockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err == nil {
		_, err = unix.Read(fd, aligned)
	}
	return err
}
