package spawn

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// Job is a command that the daemon waits for. Unlike a Program, it is not found again after a restart.
type Job struct {
	Args       []string            // Args[0] is the program, which is looked up in PATH
	Env        []string            // nil is the daemon's
	Dir        string              // "" is the daemon's
	Credential *syscall.Credential // nil: as the daemon

	Stdin          io.Reader
	Stdout, Stderr io.Writer // Head and Tail bound what is kept

	// Tethered also kills the job if the daemon ends. That costs a second process for each run, and
	// is wrong for a job that must not be left half done.
	Tethered bool
}

// StartError means that the program of a Job has not begun.
type StartError struct{ error }

func (e StartError) Unwrap() error { return e.error }

// outputGrace is how long Run reads from processes that a job has left in the background.
const outputGrace = time.Second

// Run runs a job in a session of its own, and kills its process group if ctx ends first. It repeats
// the start while the host lacks resources. A program that fails yields an *exec.ExitError.
func Run(ctx context.Context, job Job) error {
	var guard *tether
	if job.Tethered {
		runtime.LockOSThread() // Pdeathsig follows the thread
		defer runtime.UnlockOSThread()
		guard = &tether{}
		if err := Retry(ctx, guard.start); err != nil {
			return StartError{err}
		}
		defer guard.release()
	}
	var cmd *exec.Cmd
	err := Retry(ctx, func() error {
		cmd = job.command(ctx)
		return cmd.Start()
	})
	if err != nil {
		return StartError{err}
	}
	if job.Tethered {
		guard.attach(cmd.Process.Pid)
	}
	if err := cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

func (job Job) command(ctx context.Context) *exec.Cmd {
	cmd := Command(ctx, job.Args[0], job.Args[1:]...)
	cmd.Env, cmd.Dir = job.Env, job.Dir
	cmd.Stdin, cmd.Stdout, cmd.Stderr = job.Stdin, job.Stdout, job.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: job.Credential}
	if job.Tethered {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL // until the tether is attached
	}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = outputGrace
	return cmd
}
