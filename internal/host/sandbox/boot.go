package sandbox

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/moby/sys/mountinfo"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/host/blockstat"
)

const (
	// staging holds the changes of all overlays, in memory. The host's own /tmp is not needed.
	staging = "/tmp"
	newRoot = staging + "/root"
	// stagedDevice is where the device is mounted until its real mount point can be resolved within the new root.
	stagedDevice = "/run/ha-sandbox-device"
)

// localTypes are the file systems of a host's own disks.
var localTypes = []string{"btrfs", "ext2", "ext3", "ext4", "f2fs", "xfs", "zfs"}

// freshDirectories get new file systems, so nothing below them is taken from the host.
var freshDirectories = []string{"/dev", "/proc", "/run", "/sys", "/tmp"}

// bootTargets would start all of the host's enabled units. A service's own targets keep their parts.
var bootTargets = []string{
	"basic", "cryptsetup", "getty", "graphical", "local-fs", "multi-user", "network", "network-online", "paths", "remote-fs", "sockets", "swap", "sysinit", "timers",
}

// boot is process 1 of the sandbox. It returns only if it cannot become systemd.
func boot(spec Spec, encoded []byte) error {
	runtime.LockOSThread() // The cgroup namespace and the capabilities belong to a thread.
	mounts, err := mountinfo.GetMounts(nil)
	m := &Mounter{}
	m.Do("list the host's mounts", err)
	m.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")
	m.enterCgroup()
	m.buildRoot(spec, overlaidMounts(mounts, spec.Omitted))
	m.enterRoot()
	if m.Err != nil { // The following steps would change the host's own files.
		return m.Err
	}
	m.KernelFiles(true, false)
	m.mountDevice(spec)
	m.limitUnits(spec.Masked)
	m.Do("configure the loopback interface", addAddresses(spec.Addresses))
	m.ConfineSystemd()
	m.Do("give up the creation of devices", unix.Prctl(unix.PR_CAPBSET_DROP, unix.CAP_MKNOD, 0, 0, 0))
	m.Do("start the guest", m.startGuest(encoded))
	if m.Err != nil {
		return m.Err
	}
	// The variable "container" tells systemd to leave the kernel and the disks alone.
	err = syscall.Exec(SystemdProgram, []string{SystemdProgram, "--unit=basic.target"}, []string{"container=ha-sandbox"})
	return fmt.Errorf("start systemd: %w", err)
}

// enterCgroup gives systemd a cgroup without the supervisor, as the root of its own hierarchy.
func (m *Mounter) enterCgroup() {
	text, err := os.ReadFile("/proc/self/cgroup")
	m.Do("find the sandbox's cgroup", err)
	unit, isUnified := strings.CutPrefix(strings.TrimSpace(string(text)), "0::")
	if !isUnified {
		m.Do("find the sandbox's cgroup", errors.New("the host does not use only cgroups of version 2"))
	}
	group := filepath.Join(CgroupRoot, unit, "sandbox")
	m.MakeDirs(group)
	m.Write(group+"/cgroup.procs", "0", 0o644)
	m.Do("create a cgroup namespace", unix.Unshare(unix.CLONE_NEWCGROUP))
}

// overlaidMounts returns the mount points whose files the sandbox gets, outer ones first. An overlay keeps its file
// system busy, so it has none of those that the cluster may have to unmount.
func overlaidMounts(mounts []*mountinfo.Info, omitted []string) []string {
	omitted = slices.Concat(omitted, freshDirectories)
	var local []string
	for _, mount := range mounts {
		switch {
		case mount.Mountpoint == "/":
		case slices.Contains(localTypes, mount.FSType) && mount.Major != blockstat.DRBDMajor:
			local = append(local, mount.Mountpoint)
		case mount.FSType != "autofs": // That one only stands in for the mount on top of it.
			omitted = append(omitted, mount.Mountpoint)
		}
	}
	local = slices.DeleteFunc(local, func(path string) bool {
		return slices.ContainsFunc(omitted, func(outer string) bool { return strings.HasPrefix(path+"/", outer+"/") })
	})
	slices.Sort(local)
	return append([]string{"/"}, slices.Compact(local)...)
}

func (m *Mounter) buildRoot(spec Spec, overlaid []string) {
	m.Mount("tmpfs", staging, "tmpfs", 0, "mode=700,size=25%")
	m.MakeDirs(newRoot)
	for i, path := range overlaid {
		m.overlay(path, filepath.Join(staging, strconv.Itoa(i)))
	}
	m.DeviceFiles(newRoot+"/dev", nil, false)
	m.Mount("tmpfs", newRoot+"/run", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755")
	m.MakeDirs(newRoot + stagedDevice)
	m.Mount(spec.Device, newRoot+stagedDevice, "ext4", 0, "errors=remount-ro")
}

// overlay shows one of the host's file systems in the new root, and keeps the changes in a directory.
func (m *Mounter) overlay(path, changes string) {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil || stat.Mode&unix.S_IFMT != unix.S_IFDIR { // It is hidden, or a single file.
		return
	}
	upper, work := changes+"/upper", changes+"/work"
	m.MakeDirs(upper, work)
	if m.Err != nil {
		return
	}
	m.Do("copy the owner of "+path, errors.Join(os.Chown(upper, int(stat.Uid), int(stat.Gid)), unix.Chmod(upper, stat.Mode&0o7777)))
	m.Do("enter "+path, os.Chdir(path)) // The options cannot have every character of a path.
	m.Mount("overlay", filepath.Join(newRoot, path), "overlay", unix.MS_NODEV, "lowerdir=.,redirect_dir=on,upperdir="+upper+",workdir="+work)
}

// enterRoot leaves none of the host's mounts in the namespace.
func (m *Mounter) enterRoot() {
	for _, step := range []func() error{
		func() error { return os.Chdir(newRoot) },
		func() error { return unix.PivotRoot(".", ".") },
		func() error { return unix.Unmount(".", unix.MNT_DETACH) },
		func() error { return os.Chdir("/") },
	} {
		if m.Err == nil {
			m.Do("enter the new root", step())
		}
	}
}

func (m *Mounter) mountDevice(spec Spec) {
	m.Mount("tmpfs", "/tmp", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=1777,size=25%")
	m.MakeDirs(spec.MountPoint)
	m.Bind(stagedDevice, spec.MountPoint)
	m.Do("unmount "+stagedDevice, unix.Unmount(stagedDevice, unix.MNT_DETACH))
	for _, directory := range spec.Directories {
		m.MakeDirs(directory)
		m.Bind(filepath.Join(spec.MountPoint, directory), directory)
	}
}

// limitUnits lets systemd start only its own services, and then what the guest asks for.
func (m *Mounter) limitUnits(masked []string) {
	for _, target := range bootTargets {
		for _, directory := range []string{"/etc/systemd/system/", "/lib/systemd/system/"} {
			m.RemoveMatching(directory+target+".target.wants/*", BootUnits...)
			m.RemoveMatching(directory + target + ".target.requires/*")
		}
	}
	m.RemoveMatching("/etc/fstab")
	m.RemoveMatching("/etc/crypttab")
	for _, unit := range slices.Concat(MaskedUnits, masked) {
		m.Link("/etc/systemd/system/"+unit, os.DevNull)
	}
	// journald would otherwise copy the host's journal into memory, and add to that.
	m.MakeDirs("/var/log/journal")
	m.Mount("tmpfs", "/var/log/journal", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755")
}

func addAddresses(addresses []netip.Addr) error {
	loopback, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	if err := netlink.LinkSetUp(loopback); err != nil {
		return err
	}
	for _, address := range addresses {
		single := &net.IPNet{IP: address.AsSlice(), Mask: net.CIDRMask(address.BitLen(), address.BitLen())}
		if err := netlink.AddrReplace(loopback, &netlink.Addr{IPNet: single, Flags: unix.IFA_F_NODAD}); err != nil {
			return fmt.Errorf("add %s: %w", address, err)
		}
	}
	return nil
}

// startGuest passes the spec in a file, because the exec of systemd would end a goroutine that writes it to a pipe.
func (m *Mounter) startGuest(spec []byte) error {
	const path = "/run/ha-sandbox.json"
	if m.Write(path, string(spec), 0o600); m.Err != nil {
		return nil
	}
	input, err := os.Open(path)
	if err != nil {
		return err
	}
	defer input.Close()
	result := os.NewFile(resultFile, "result")
	defer result.Close()
	guest := nextStage(stageGuest, input, result)
	return guest.Start()
}
