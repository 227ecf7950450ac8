package spawn

import (
	"context"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// selfPath is the running binary, even after an upgrade has replaced its file.
const selfPath = "/proc/self/exe"

// Self prepares this binary for one piece of I/O. Like a Worker, the process keeps the daemon's
// priority. Otherwise the workers of a busy host would starve it, and that would look like a hung disk.
func Self(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, selfPath, args...)
}

// SelfInBackground prepares this binary to outlive the calling command line, in a session of its own.
func SelfInBackground(args ...string) (*exec.Cmd, error) {
	program, err := os.Executable() // with selfPath, ps would show "exe"
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, args...)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd, nil
}

// Worker is this binary as a process that does I/O for the daemon. A process with a thread that
// hangs on a disk can neither exit nor exec, so such I/O would block the daemon's stop or reload.
//
// A worker keeps the daemon's priority: a failover may wait for it, and a busy CPU must not look
// like a hung disk.
type Worker struct {
	Name string   // as ps shows it
	Env  []string // nil is the daemon's
	Dir  string   // "" is the daemon's
	// Serve runs in the worker. It must return when the daemon has closed the socket.
	Serve func(socket *os.File, args []string)
}

// starterName is that of a process that starts the worker and exits. The worker thus becomes a child
// of init: after a reload, the daemon would not reap it.
func (w Worker) starterName() string { return w.Name + "-start" }

// Main runs the worker and exits, if this process was started for that. Call it from an init
// function, so that every program that links the package can be its worker, test binaries too.
func (w Worker) Main() {
	if len(os.Args) == 0 {
		return
	}
	switch os.Args[0] {
	case w.starterName():
		if w.command(w.Name, os.Stdin, os.Args[1:]).Start() != nil {
			os.Exit(1)
		}
		os.Exit(0)
	case w.Name:
		_ = os.WriteFile("/proc/self/comm", []byte(w.Name), 0) // or ps shows "exe"
		w.Serve(os.Stdin, os.Args[1:])
		os.Exit(0)
	}
}

// Start starts a worker, and returns the daemon's end of its socket.
func (w Worker) Start(args ...string) (*os.File, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	_ = unix.SetNonblock(pair[0], true) // otherwise each wait for a reply occupies a thread
	ours := os.NewFile(uintptr(pair[0]), w.Name)
	theirs := os.NewFile(uintptr(pair[1]), w.Name)
	defer theirs.Close()
	if err := w.command(w.starterName(), theirs, args).Run(); err != nil {
		ours.Close()
		return nil, err
	}
	return ours, nil
}

func (w Worker) command(name string, socket *os.File, args []string) *exec.Cmd {
	cmd := exec.Command(selfPath, args...)
	cmd.Args[0] = name
	cmd.Stdin = socket
	cmd.Env, cmd.Dir = w.Env, w.Dir
	return cmd
}
