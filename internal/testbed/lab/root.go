package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/sandbox"
)

// A host's root is the machine's own, seen through overlays: what the host
// changes goes to its own disk (its directory in the lab) and to nobody else.

// overlaid are the machine's directories that a host may change for itself.
// /var as a whole cannot be one, since the lab itself lies in /var/tmp.
var overlaid = []string{
	"/etc", "/home", "/opt", "/root", "/srv", "/usr", "/var/cache", "/var/lib", "/var/log", "/var/spool", "/var/www",
}

// clusterTools of the machine are taken out of a host's /usr/bin and /usr/sbin:
// an agent on a lab host that calls one must never reach the machine's cluster.
var clusterTools = []string{
	"attrd_updater", "cibadmin", "cibsecret", "cl_respawn", "cl_status", "corosync*", "crm", "crm_*", "crmadmin",
	"hb_report", "iso8601", "keepalived", "pacemaker*", "pcs", "pcs_*", "pcsd", "sbd", "stonith", "stonith_admin",
}

// devices of the machine that a host has too, beside the harmless ones. Its watchdogs are not among them:
// a host has one of its own.
var devices = []string{
	"fuse", "net/tun", "loop-control", "loop0", "loop1", "loop2", "loop3", "loop4", "loop5", "loop6", "loop7",
}

// mountRoot makes the calling process's mount namespace the host's.
func mountRoot(spec initSpec) error {
	dir := hostDirectory(spec.Dir)
	m := &mounter{}
	m.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	m.Do("set the host name", unix.Sethostname([]byte(spec.Name)))
	m.KernelFiles(spec.Cgroup, spec.Unprivileged)
	m.deviceFiles(spec, dir)
	for _, path := range overlaid {
		if merged := dir.layer("root", path); isDir(merged) {
			m.Mount(merged, path, "", unix.MS_BIND|unix.MS_REC, "")
		}
	}
	m.Mount("tmpfs", "/run", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755")
	m.MakeDirs("/run/lock", "/run/lab", "/etc/ha", "/var/lib/ha")
	m.Bind(spec.Power, "/run/lab")
	m.MakeDirs(SharedDisk)
	m.Bind(spec.Shared, SharedDisk)
	m.Bind(dir.sub("ha"), "/var/lib/ha")
	m.Bind(dir.sub("etc-ha"), "/etc/ha")
	m.install(spec, dir)
	m.bootID(spec.BootID)
	if spec.Kernel != "" {
		m.chassisFiles(spec, dir)
	}
	// The last of what hides the lab's own directory; nothing reaches it from here.
	tmp := openPath(m, dir.sub("tmp"))
	empty := openPath(m, dir.sub("empty"))
	m.Bind(tmp.path(), "/tmp")
	m.Bind(empty.path(), "/var/tmp")
	tmp.close()
	empty.close()
	m.ReadOnly("/")
	return m.Err
}

// mounter adds the steps that only the lab takes.
type mounter struct{ sandbox.Mounter }

// deviceFiles makes a /dev of the host's own from device files of the machine.
func (m *mounter) deviceFiles(spec initSpec, dir hostDirectory) {
	dev := dir.sub("dev")
	m.DeviceFiles(dev, devices, spec.Unprivileged)
	for name, device := range spec.Disks {
		m.disk(device, dev+strings.TrimPrefix(name, "/dev"))
	}
	m.Write(dev+"/"+filepath.Base(hostWatchdog), "", 0o600)
	m.Bind(dir.watchdog(), dev+"/"+filepath.Base(hostWatchdog))
	m.Mount(dev, "/dev", "", unix.MS_MOVE, "")
}

// mountDisk mounts the overlays of a host where the host's init process finds
// them. They stay mounted in the supervisor over the host's power cuts, since
// unmounting one writes back the whole file system below it.
func mountDisk(dir hostDirectory, unprivileged bool) error {
	m := &mounter{}
	for _, path := range overlaid {
		if info, err := os.Lstat(path); err == nil && info.IsDir() { // else this machine lacks it, or it leads into another
			m.overlay(dir, path, info.Mode().Perm(), unprivileged)
		}
	}
	return m.Err
}

// overlay mounts the overlay of one of the machine's directories. An ordinary user
// cannot have one where something else is mounted further down (a disk, a container's
// root): then each of its entries gets one of its own.
func (m *mounter) overlay(dir hostDirectory, path string, mode fs.FileMode, unprivileged bool) {
	upper, work, merged := dir.layer("disk", path), dir.layer("work", path), dir.layer("root", path)
	m.MakeDirs(upper, work, merged)
	for _, own := range []string{"/usr/bin", "/usr/sbin", agentDirectory} { // an ordinary user may change only directories of its own
		if below, ok := strings.CutPrefix(own, path+"/"); ok {
			m.MakeDirs(filepath.Join(upper, below))
		}
	}
	if m.Err == nil {
		m.Do("copy the mode of "+path, os.Chmod(upper, mode))
	}
	if m.Err != nil {
		return
	}
	options := "lowerdir=" + path + ",upperdir=" + upper + ",workdir=" + work
	if unprivileged {
		options += ",userxattr"
	}
	err := unix.Mount("overlay", merged, "overlay", 0, options)
	if !unprivileged || !errors.Is(err, unix.EINVAL) {
		m.Do("mount an overlay on "+merged, err)
		return
	}
	entries, err := os.ReadDir(path)
	if err != nil { // not for this user: it sees it as it is
		m.bindReadOnly(path, merged)
		return
	}
	m.Bind(upper, merged)
	for _, e := range entries {
		from, to := filepath.Join(path, e.Name()), filepath.Join(merged, e.Name())
		switch link, err := os.Readlink(from); {
		case err == nil:
			m.Link(to, link)
		case e.IsDir():
			mode := fs.FileMode(0o755)
			if info, err := e.Info(); err == nil {
				mode = info.Mode().Perm()
			}
			m.MakeDirs(to)
			m.overlay(dir, from, mode, unprivileged)
			m.Mount(dir.layer("root", from), to, "", unix.MS_BIND|unix.MS_REC, "")
		default:
			m.Write(to, "", 0o644)
			m.bindReadOnly(from, to)
		}
	}
}

// bindReadOnly shows a file or tree of the machine as it is, with all that is
// mounted in it.
func (m *mounter) bindReadOnly(source, target string) {
	m.Mount(source, target, "", unix.MS_BIND|unix.MS_REC, "")
	if m.Err == nil {
		m.Do("make "+target+" read-only", unix.MountSetattr(unix.AT_FDCWD, target, unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
	}
}

// layer is a directory of the host that belongs to a directory of the machine.
func (d hostDirectory) layer(kind, path string) string {
	return d.sub(kind, strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", "-"))
}

// install puts the product on the host, once: the binary under its names, the
// host's identity, and none of the machine's own cluster tools.
func (m *mounter) install(spec initSpec, dir hostDirectory) {
	done := dir.sub("installed")
	if _, err := os.Stat(done); m.Err == nil && errors.Is(err, fs.ErrNotExist) {
		m.hideClusterTools()
		m.replace("/usr/sbin/ha", "")
		m.Link("/usr/sbin/"+FenceProgram, "ha")
		m.Link("/usr/sbin/"+ServerProgram, "ha")
		m.Link("/usr/sbin/"+CloudProgram, "ha")
		m.Link("/usr/sbin/"+LedgerProgram, "ha")
		m.MakeDirs(agentDirectory)
		m.Link(agentDirectory+"/"+faceGuest, "/usr/sbin/ha")
		id := strings.ReplaceAll(spec.BootID, "-", "") // any random number does
		hosts := "127.0.0.1 localhost\n::1 localhost\n"
		for _, h := range spec.Everyone {
			hosts += h.prefix4(h.links()[0]).Addr().String() + " " + h.Name + "\n"
		}
		m.replace("/etc/hostname", spec.Name+"\n")
		m.replace("/etc/machine-id", id+"\n")
		m.replace("/etc/hosts", hosts)
		if spec.Systemd {
			m.installSystemd(spec.Kernel != "")
		}
		if spec.OwnProgram {
			m.RemoveMatching("/usr/sbin/ha")
			if m.Err == nil {
				m.Do("install the program", copyFile(spec.Binary, "/usr/sbin/ha"))
			}
		}
		m.Write(done, "", 0o644)
	}
	if spec.Systemd {
		m.detachDisks(dir)
	}
	if !spec.OwnProgram {
		m.Bind(spec.Binary, "/usr/sbin/ha")
	}
}

// replace writes a file of the host in place of the machine's, which may be a
// link to elsewhere.
func (m *mounter) replace(path, text string) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.Do("replace "+path, err)
	}
	m.Write(path, text, 0o644)
}

func (m *mounter) hideClusterTools() {
	for _, dir := range []string{"/usr/bin", "/usr/sbin"} {
		for _, pattern := range clusterTools {
			m.RemoveMatching(filepath.Join(dir, pattern))
		}
	}
}

// bootID shows the host a boot id of its own where the kernel shows its own.
func (m *mounter) bootID(id string) {
	const path = "/proc/sys/kernel/random/boot_id"
	m.Write("/run/boot_id", id+"\n", 0o444)
	m.Bind("/run/boot_id", path)
	if m.Err == nil {
		m.Do("hide the file of the boot id", os.Remove("/run/boot_id"))
	}
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// heldPath is a directory that stays reachable when its path is mounted over.
type heldPath struct{ fd int }

func openPath(m *mounter, path string) heldPath {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	m.Do("open "+path, err)
	return heldPath{fd: fd}
}

func (h heldPath) path() string { return fmt.Sprintf("/proc/self/fd/%d", h.fd) }
func (h heldPath) close()       { unix.Close(h.fd) }
