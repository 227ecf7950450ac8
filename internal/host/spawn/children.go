package spawn

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// A child inherits the priority and the OOM score, though not the memory lock, and loses them only
// after its exec. Until then the forking thread is blocked where the garbage collector waits for
// it, so a child of normal priority on a busy host would stall the whole daemon.

// Release takes the inherited protection from a single-threaded child that is waiting to run its program.
func Release(pid int) error {
	if !active.Load() {
		return nil
	}
	return release(pid, strconv.Itoa(pid))
}

// release only ever lowers a priority, which needs no privilege.
func release(tid int, process string) error {
	const neutral = 20 // getpriority(2) returns 20 minus the niceness
	if priority, err := unix.Getpriority(unix.PRIO_PROCESS, tid); err == nil && priority > neutral {
		if err := unix.Setpriority(unix.PRIO_PROCESS, tid, 0); err != nil {
			return fmt.Errorf("reset the CPU priority: %w", err)
		}
	}
	return resetOOMScore(process)
}

func resetOOMScore(process string) error {
	if score, err := os.ReadFile("/proc/" + process + "/oom_score_adj"); err == nil && strings.HasPrefix(string(score), "-") {
		if err := SetOOMScore(process, 0); err != nil {
			return fmt.Errorf("reset the OOM score: %w", err)
		}
	}
	return nil
}

// Launcher is the name under which this binary must call Launch.
const Launcher = "ha-launch"

// Command is exec.CommandContext for the daemon. The program starts through Launch, so that it
// never runs with the daemon's protection.
func Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	if !active.Load() {
		return cmd
	}
	if _, cmd.Err = exec.LookPath(name); cmd.Err == nil { // so that Start still reports a missing program
		cmd.Path, cmd.Args = selfPath, append([]string{Launcher, cmd.Path}, cmd.Args...)
	}
	return cmd
}

// Launch drops the inherited protection and replaces this process with the program of a Command.
// It returns an exit code only if that fails.
func Launch(args []string) int {
	const cannotExecute = 126 // as in a shell
	if len(args) < 3 {
		fmt.Fprintln(os.Stderr, "usage:", Launcher, "PATH NAME [ARGUMENT...]")
		return cannotExecute
	}
	runtime.LockOSThread() // the program gets the priority of the thread that executes it
	err := release(0, "self")
	if err == nil {
		err = syscall.Exec(args[1], args[2:], os.Environ())
	}
	fmt.Fprintf(os.Stderr, "cannot run %s: %v\n", args[1], err)
	return cannotExecute
}

// Exec replaces the daemon with its successor, and returns only if that fails. The successor
// starts with raised priority, but in a form that is not inherited: it may be an older version,
// which would pass it on to services.
func Exec(program string, args, environment []string) error {
	runtime.LockOSThread()
	if raise(0, unix.SCHED_FLAG_RESET_ON_FORK) != nil {
		_ = release(0, "self") // neither is a reason to stay down
	}
	_ = resetOOMScore("self")
	return syscall.Exec(program, args, environment)
}
