package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// On a host with systemd the lab's init process mounts the root and then becomes systemd.
// It leaves a child behind, the console, which takes over its orders and commands.

const systemdProgram = "/lib/systemd/systemd"

// bootUnits are all of the machine's units that a host starts when it boots. The others
// are the machine's own services, or set up the kernel, which hosts share with it.
var bootUnits = []string{
	"dbus.service", "dbus.socket", "systemd-journal-flush.service", "systemd-journald-dev-log.socket",
	"systemd-journald.service", "systemd-journald.socket", "systemd-tmpfiles-setup.service", "systemd-user-sessions.service",
}

// maskedUnits would reach the machine, and other units ask for them by name.
var maskedUnits = []string{
	"systemd-journald-audit.socket", "systemd-remount-fs.service", "systemd-sysctl.service",
	"systemd-tmpfiles-setup-dev.service", "systemd-udevd.service",
}

// machinePowers are the capabilities over what no namespace divides: the clock, the
// kernel's modules and logs, hardware and security policies.
var machinePowers = []uintptr{
	unix.CAP_AUDIT_CONTROL, unix.CAP_AUDIT_READ, unix.CAP_MAC_ADMIN, unix.CAP_SYSLOG, unix.CAP_SYS_MODULE,
	unix.CAP_SYS_RAWIO, unix.CAP_SYS_TIME, unix.CAP_WAKE_ALARM,
}

// CheckSystemd says why this user cannot have hosts with systemd on this machine.
func CheckSystemd() error {
	if _, err := os.Stat(systemdProgram); err != nil {
		return fmt.Errorf("hosts with systemd run this machine's %s: install the packages systemd and dbus", systemdProgram)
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
	kept, masked := bootUnits, maskedUnits
	if ownKernel {
		kept, masked = slices.Concat(bootUnits, udevUnits), nil
	}
	if units, _ := filepath.EvalSymlinks("/lib/systemd"); units != "/usr/lib/systemd" {
		// No overlay covers them there: what follows would remove the machine's own files.
		m.do("install systemd", errors.New("this machine keeps its units outside of /usr"))
	}
	for _, pattern := range []string{
		"/etc/systemd/system/*", "/lib/systemd/system/*.target.wants/*", "/lib/systemd/system-generators/systemd-*",
		"/lib/systemd/system-shutdown/*", "/etc/fstab", "/var/log/journal/*",
		"/usr/sbin/policy-rc.d", // it would keep packages from starting and stopping services
	} {
		m.removeMatching(pattern, kept...)
	}
	for _, unit := range masked {
		m.link("/etc/systemd/system/"+unit, os.DevNull)
	}
	m.makeDirs("/var/log/journal") // so that the journal outlives a boot
}

func (m *mounter) removeMatching(pattern string, except ...string) {
	found, err := filepath.Glob(pattern)
	m.do("look for "+pattern, err)
	for _, path := range found {
		if m.err == nil && !slices.Contains(except, filepath.Base(path)) {
			m.do("remove "+path, os.RemoveAll(path))
		}
	}
}

// detachDisks takes the supervisor's mounts of all hosts' disks out of this host's view.
// systemd would make a unit of each, and fail to unmount it at a shutdown.
func (m *mounter) detachDisks(dir hostDirectory) {
	mounts, err := filepath.Glob(dir.sub("..", "*", "root", "*"))
	m.do("look for the disks of hosts", err)
	for _, path := range mounts {
		if m.err == nil {
			_ = unix.Unmount(path, unix.MNT_DETACH) // that of a host which boots later is not mounted here
		}
	}
}

// becomeSystemd starts the console, and runs systemd in this process. It returns only
// if that fails.
func becomeSystemd(name string) error {
	runtime.LockOSThread() // capabilities belong to a thread
	m := &mounter{}
	m.confineSystemd()
	if m.err != nil {
		return m.err
	}
	if _, err := syscall.ForkExec("/proc/self/exe", []string{faceConsole, name}, &syscall.ProcAttr{
		Env: os.Environ(), Files: []uintptr{0, 1, 2, initControl, initCommands},
	}); err != nil {
		return fmt.Errorf("start the console: %w", err)
	}
	syscall.CloseOnExec(initControl)
	syscall.CloseOnExec(initCommands)
	// The variable "container" tells systemd to leave the kernel and the disks alone.
	return fmt.Errorf("start systemd: %w", syscall.Exec(systemdProgram, []string{systemdProgram, "--unit=multi-user.target"}, os.Environ()))
}

// confineSystemd leaves the host its network's settings and its control groups, and
// nothing else of the kernel to change.
func (m *mounter) confineSystemd() {
	const groups = "/sys/fs/cgroup"
	m.bind("/proc/sys/net", "/proc/sys/net")
	m.mount("/proc/sys", "/proc/sys", "", unix.MS_BIND|unix.MS_REC, "")
	m.readOnly("/proc/sys")
	m.readOnly("/sys")
	// Where systemd finds no control groups it mounts those of the machine.
	m.do("find the host's control group", unix.Access(groups+"/cgroup.type", unix.W_OK))
	left, err := os.ReadDir(groups)
	m.do("list control groups", err)
	for _, entry := range left {
		if m.err == nil && entry.IsDir() {
			m.do("remove a control group of the last boot", removeGroups(filepath.Join(groups, entry.Name())))
		}
	}
	for _, capability := range machinePowers {
		m.do("give up a capability", unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0))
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
	awaitSystemd()
	control := os.NewFile(initControl, "control")
	fmt.Fprintln(control, "ok")
	return serveHost(initSpec{hostID: hostID{Name: args[1]}}, control, os.NewFile(initCommands, "commands"))
}

// awaitSystemd waits until systemctl works. The caller of the lab bounds the wait.
func awaitSystemd() {
	for unix.Access("/run/systemd/private", unix.F_OK) != nil {
		time.Sleep(10 * time.Millisecond)
	}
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
