package spawn

import (
	"fmt"
	"io"
	"os/exec"
	"syscall"
)

// tetherScript reads the id of a process group, and kills it at the end of its input, which is the
// daemon's death. Pdeathsig reaches a script, but not the programs that it has started.
const tetherScript = `read -r group || exit; read -r end; kill -9 "-$group"`

// tether is a process that kills a process group if the daemon ends.
type tether struct {
	shell *exec.Cmd
	input io.Writer
}

func (t *tether) start() (err error) {
	t.shell = exec.Command(shell, "-c", tetherScript)
	t.shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	t.input, err = t.shell.StdinPipe()
	if err != nil {
		return err
	}
	return t.shell.Start()
}

func (t *tether) attach(group int) {
	fmt.Fprintln(t.input, group) // the loss of the tether is no reason to fail the job
}

// release ends the tether, and leaves the group alone.
func (t *tether) release() {
	t.shell.Process.Kill()
	t.shell.Wait()
}
