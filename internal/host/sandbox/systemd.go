package sandbox

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// This file has the steps by which a second systemd boots on a machine's kernel. The lab takes them too.

// CgroupRoot is where the cgroups of version 2 are mounted.
const CgroupRoot = "/sys/fs/cgroup"

// SystemdProgram is the same on all supported distributions.
const SystemdProgram = "/lib/systemd/systemd"

// BootUnits are all of the machine's units that a second systemd starts when it boots. The others
// are the machine's own services, or set up the kernel, which it shares with the machine.
var BootUnits = []string{
	"dbus.service", "dbus.socket", "systemd-journal-flush.service", "systemd-journald-dev-log.socket",
	"systemd-journald.service", "systemd-journald.socket", "systemd-tmpfiles-setup.service", "systemd-user-sessions.service",
}

// MaskedUnits would reach the machine, and other units ask for them by name.
var MaskedUnits = []string{
	"systemd-journald-audit.socket", "systemd-remount-fs.service", "systemd-sysctl.service",
	"systemd-tmpfiles-setup-dev.service", "systemd-udevd.service",
}

// machinePowers are the capabilities over what no namespace divides: the clock, the
// kernel's modules and logs, hardware and security policies.
var machinePowers = []uintptr{
	unix.CAP_AUDIT_CONTROL, unix.CAP_AUDIT_READ, unix.CAP_MAC_ADMIN, unix.CAP_SYSLOG, unix.CAP_SYS_MODULE,
	unix.CAP_SYS_RAWIO, unix.CAP_SYS_TIME, unix.CAP_WAKE_ALARM,
}

// harmlessDevices reach no hardware.
var harmlessDevices = []string{"null", "zero", "full", "random", "urandom", "tty"}

// KernelFiles mounts /proc and /sys for the caller's namespaces, and optionally its cgroups. The parts of /proc
// that would reach the whole machine become read-only. An unprivileged caller may have to keep the machine's /sys.
func (m *Mounter) KernelFiles(withCgroups, unprivileged bool) {
	const flags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	m.Mount("proc", "/proc", "proc", flags, "")
	if m.Err == nil {
		err := unix.Mount("sysfs", "/sys", "sysfs", flags, "")
		if err != nil && !unprivileged {
			m.Do("mount /sys", err)
		}
		if err == nil && withCgroups {
			_ = unix.Mount("cgroup2", CgroupRoot, "cgroup2", flags, "") // ConfineSystemd reports their absence.
		}
	}
	for _, path := range []string{"/proc/sysrq-trigger", "/proc/sys/kernel", "/proc/sys/vm", "/proc/sys/fs"} {
		if _, err := os.Stat(path); err != nil {
			continue
		}
		m.Bind(path, path)
		m.ReadOnly(path)
	}
}

// DeviceFiles fills a directory that becomes /dev. It gets the harmless devices of the machine, and some more.
func (m *Mounter) DeviceFiles(dev string, more []string, unprivileged bool) {
	m.Mount("tmpfs", dev, "tmpfs", unix.MS_NOSUID, "mode=755")
	m.MakeDirs(dev+"/pts", dev+"/shm", dev+"/net")
	for _, name := range slices.Concat(harmlessDevices, more) {
		if _, err := os.Stat("/dev/" + name); err != nil {
			continue
		}
		m.Write(filepath.Join(dev, name), "", 0o666)
		m.Bind("/dev/"+name, filepath.Join(dev, name))
	}
	options := "newinstance,ptmxmode=0666,mode=0620"
	if !unprivileged {
		options += ",gid=5" // A user namespace has no number for the group tty.
	}
	m.Mount("devpts", dev+"/pts", "devpts", unix.MS_NOSUID|unix.MS_NOEXEC, options)
	m.Mount("tmpfs", dev+"/shm", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=1777")
	for name, target := range map[string]string{
		"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2",
	} {
		m.Link(filepath.Join(dev, name), target)
	}
}

// ConfineSystemd leaves the calling thread its network's settings and its cgroups, and nothing else of
// the kernel to change.
func (m *Mounter) ConfineSystemd() {
	m.Bind("/proc/sys/net", "/proc/sys/net")
	m.Mount("/proc/sys", "/proc/sys", "", unix.MS_BIND|unix.MS_REC, "")
	m.ReadOnly("/proc/sys")
	m.ReadOnly("/sys")
	// Where systemd finds no cgroups, it mounts those of the machine.
	m.Do("find the host's control group", unix.Access(CgroupRoot+"/cgroup.type", unix.W_OK))
	for _, capability := range machinePowers {
		m.Do("give up a capability", unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0))
	}
}

// AwaitSystemd waits until systemctl works. Whatever has started the caller bounds the wait.
func AwaitSystemd() {
	for unix.Access("/run/systemd/private", unix.F_OK) != nil {
		time.Sleep(10 * time.Millisecond)
	}
}
