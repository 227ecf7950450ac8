package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// reset ends this host at once: nothing may be stopped in an orderly way, or be
// written to a disk, any more. A node below another root is not the host's own,
// and only ends itself.
func (d *Daemon) reset(reason string) {
	d.log.Error("this host resets itself", "reason", reason)
	if d.options.FlushLog != nil {
		d.options.FlushLog()
	}
	if filepath.Clean(d.root.path()) != "/" {
		return
	}
	err := resetBySysrq("/proc")
	// In a process namespace of its own this ends the namespace, not the machine.
	if err = errors.Join(err, unix.Reboot(unix.LINUX_REBOOT_CMD_RESTART)); err != nil {
		d.log.Error("this host cannot be reset", "error", err)
	}
}

// resetBySysrq has the kernel reset the machine without a word to any driver; it
// returns only if that fails. reboot(2) shuts the devices down first: it stops the
// watchdog, and then waits for a disk that hangs while services run on.
//
// In a process namespace (a container, a host of the lab) it refuses: others live on
// the machine.
func resetBySysrq(proc string) error {
	const first = "pid:[4026531836]" // PROC_PID_INIT_INO in linux/proc_ns.h
	namespace, err := os.Readlink(proc + "/self/ns/pid")
	if err != nil {
		return fmt.Errorf("reset by sysrq: %w", err)
	}
	if namespace != first {
		return fmt.Errorf("reset by sysrq: not from the process namespace %s", namespace)
	}
	trigger, err := os.OpenFile(proc+"/sysrq-trigger", os.O_WRONLY, 0)
	if err != nil {
		return fmt.Errorf("reset by sysrq: %w", err)
	}
	defer trigger.Close()
	if _, err := trigger.WriteString("b"); err != nil {
		return fmt.Errorf("reset by sysrq: %w", err)
	}
	return errors.New("reset by sysrq: the kernel is still running")
}
