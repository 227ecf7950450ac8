package spawn

import (
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
)

// tether reads the id of a process group, and kills it at the end of its input, which is the
// daemon's death. Pdeathsig reaches a script, but not the programs that it has started.
const tether = `read -r group || exit; read -r end; kill -9 "-$group"`

// RunTethered runs a command that has a context, in a session of its own. Its process group is
// killed if the context or the daemon ends before the command does.
func RunTethered(cmd *exec.Cmd) error {
	guard := exec.Command(shell, "-c", tether)
	guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := guard.StdinPipe()
	if err != nil {
		return err
	}
	if err := guard.Start(); err != nil {
		return err
	}
	defer guard.Wait()
	defer guard.Process.Kill()

	runtime.LockOSThread() // Pdeathsig, which acts until the guard has the id, follows the thread
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Start(); err != nil {
		return err
	}
	fmt.Fprintln(input, cmd.Process.Pid) // the loss of the guard is no reason to fail the command
	return cmd.Wait()
}
