package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/sandbox"
)

// On a host with systemd the lab's init process mounts the root and then becomes systemd.
// It leaves a child behind, the console, which takes over its orders and commands.

// CheckSystemd says why this user cannot have hosts with systemd on this machine.
func CheckSystemd() error {
	if _, err := os.Stat(sandbox.SystemdProgram); err != nil {
		return fmt.Errorf("hosts with systemd run this machine's %s: install the packages systemd and dbus", sandbox.SystemdProgram)
	}
	if os.Getuid() != 0 {
		return errors.New("hosts with systemd have several users, which only root can give them: run 'ha lab' as root")
	}
	if parent := cgroupParent(); parent == "" || unix.Access(parent, unix.W_OK) != nil {
		return errors.New("hosts with systemd need control groups of version 2, and this machine has none that can be written")
	}
	return nil
}

// installSystemd makes a fresh installation of the host's view of the machine.
func (m *mounter) installSystemd(ownKernel bool) {
	kept, masked := sandbox.BootUnits, sandbox.MaskedUnits
	if ownKernel {
		kept, masked = slices.Concat(sandbox.BootUnits, udevUnits), nil
	}
	if units, _ := filepath.EvalSymlinks("/lib/systemd"); units != "/usr/lib/systemd" {
		// No overlay covers them there: what follows would remove the machine's own files.
		m.Do("install systemd", errors.New("this machine keeps its units outside of /usr"))
	}
	for _, pattern := range []string{
		"/etc/systemd/system/*", "/lib/systemd/system/*.target.wants/*", "/lib/systemd/system-generators/systemd-*",
		"/lib/systemd/system-shutdown/*", "/etc/fstab", "/var/log/journal/*",
		"/usr/sbin/policy-rc.d", // it would keep packages from starting and stopping services
	} {
		m.RemoveMatching(pattern, kept...)
	}
	for _, unit := range masked {
		m.Link("/etc/systemd/system/"+unit, os.DevNull)
	}
	m.MakeDirs("/var/log/journal") // so that the journal outlives a boot
}

// detachDisks takes the supervisor's mounts of all hosts' disks out of this host's view.
// systemd would make a unit of each, and fail to unmount it at a shutdown.
func (m *mounter) detachDisks(dir hostDirectory) {
	mounts, err := filepath.Glob(dir.sub("..", "*", "root", "*"))
	m.Do("look for the disks of hosts", err)
	for _, path := range mounts {
		if m.Err == nil {
			_ = unix.Unmount(path, unix.MNT_DETACH) // that of a host which boots later is not mounted here
		}
	}
}

// becomeSystemd starts the console, and runs systemd in this process. It returns only
// if that fails.
func becomeSystemd(name string) error {
	runtime.LockOSThread() // capabilities belong to a thread
	m := &mounter{}
	m.ConfineSystemd()
	m.removeFormerGroups()
	if m.Err != nil {
		return m.Err
	}
	if _, err := syscall.ForkExec("/proc/self/exe", []string{faceConsole, name}, &syscall.ProcAttr{
		Env: os.Environ(), Files: []uintptr{0, 1, 2, initControl, initCommands},
	}); err != nil {
		return fmt.Errorf("start the console: %w", err)
	}
	syscall.CloseOnExec(initControl)
	syscall.CloseOnExec(initCommands)
	// The variable "container" tells systemd to leave the kernel and the disks alone.
	return fmt.Errorf("start systemd: %w", syscall.Exec(sandbox.SystemdProgram, []string{sandbox.SystemdProgram, "--unit=multi-user.target"}, os.Environ()))
}

// removeFormerGroups removes the control groups of the host's last boot.
func (m *mounter) removeFormerGroups() {
	left, err := os.ReadDir(sandbox.CgroupRoot)
	m.Do("list control groups", err)
	for _, entry := range left {
		if m.Err == nil && entry.IsDir() {
			m.Do("remove a control group of the last boot", removeGroups(filepath.Join(sandbox.CgroupRoot, entry.Name())))
		}
	}
}

// consoleMain does beside systemd what the init process does on other hosts. It belongs
// to no service, so commands can be run until the very end of a shutdown.
func consoleMain(args []string) int {
	if os.Getppid() != 1 || len(args) != 2 {
		fmt.Fprintln(os.Stderr, faceConsole+" is started by 'ha lab'")
		return 2
	}
	syscall.CloseOnExec(initControl)
	sandbox.AwaitSystemd()
	control := os.NewFile(initControl, "control")
	fmt.Fprintln(control, "ok")
	return serveHost(initSpec{hostID: hostID{Name: args[1]}}, control, os.NewFile(initCommands, "commands"))
}

// hasSystemd tells whether systemd runs the host; the client has no use for it.
func (h *host) hasSystemd() bool { return h.lab.spec.Systemd && h.node() }

// signalSystemd stops or continues process 1, which no process of its own host can.
func (h *host) signalSystemd(signal unix.Signal) error {
	isChassis := h.lab.spec.kernelOf(h.Name) != ""
	if !h.hasSystemd() || isChassis {
		return nil
	}
	return unix.PidfdSendSignal(h.running.pidfd, signal, nil, 0)
}
