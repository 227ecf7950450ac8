package storage

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// task is all that a worker needs to know about one primitive.
type task struct {
	subject
	Mounts []Mount // all of the cluster's
	Record cluster.StorageRecord
	Unit   systemd.Footprint
	// MountUnits are those of the host, if the primitive has a disk.
	MountUnits []systemd.MountUnit
	Baseline   baseline // of its mount point

	Started     bool // the cluster has started the primitive on this node
	Identify    bool // on the holder: find what to record
	FindData    bool // on the holder: look for undeclared data
	FindOpeners bool // on the holder: look for processes that have the device open

	SearchMountPoint bool // on a spare: look for files and processes there
}

// findings are the result of a task.
type findings struct {
	cluster.StorageReport
	Obstacle string // to a start on this node
	Foreign  bool   // that is another file system than the recorded one
	Record   cluster.StorageRecord

	MountPointUsers []string
}

// inspection carries out a task in the worker.
type inspection struct {
	task
	table mountTable
	found findings
}

var (
	holderJob = newInspectionJob("holder", (*inspection).asHolder)
	spareJob  = newInspectionJob("spare", (*inspection).asSpare)
	startJob  = newInspectionJob("start", (*inspection).atStart)
)

func newInspectionJob(name string, inspect func(*inspection)) job[task, findings] {
	return newJob(name, func(t task) (findings, error) {
		for _, path := range slices.Concat(t.Data, t.Volumes) {
			_ = unix.Statfs(path, new(unix.Statfs_t)) // triggers an automount, and waits for the server
		}
		table, err := readMounts()
		if err != nil {
			return findings{}, err
		}
		in := &inspection{task: t, table: table}
		inspect(in)
		return in.found, nil
	})
}

func (in *inspection) object(format string, args ...any) {
	in.found.Obstacle = cmp.Or(in.found.Obstacle, fmt.Sprintf(format, args...))
}

// compare checks the identity of a data directory, or with the key "" that of the disk.
func (in *inspection) compare(key, name, identity string) {
	recorded := in.Record.FileSystems[key]
	// 'ha protect --disk' declares a path of a project when it has copied this node's files.
	wasCopied := in.IsProject && slices.Contains(in.Data, key) && recorded == localIdentity+in.Node
	switch {
	case recorded == "" || wasCopied:
		in.found.Unverified = cmp.Or(in.found.Unverified, "no node has recorded the file system of "+name)
	case identity != recorded:
		in.found.Foreign = true
		in.object("%s is not the file system that last served (%s, not %s)", name, cmp.Or(identity, "none"), recorded)
	}
}

func (in *inspection) asHolder() {
	identities := map[string]string{}
	if in.Mount != nil && in.table.at(in.Mount.Directory) != nil {
		in.checkWritable(in.Mount.Directory, cluster.HasMountOption(in.Mount.Options, "ro"))
		if in.found.Mounted = in.hasDisk(); in.found.Mounted && in.Identify {
			identity, err := readIdentity(in.diskInUse())
			if err != nil {
				identity = in.Record.FileSystems[""]
			}
			identities[""] = identity
		}
	}
	in.checkAutomaticMounts()
	in.checkMountPoint()
	for _, path := range in.Data {
		in.identifyData(path, identities)
	}
	in.identifyVolumes(identities)
	if in.Identify && in.usesStorage() && (in.found.Mounted || in.Mount == nil) && in.found.Unshared == nil {
		in.found.Record = cluster.StorageRecord{Resource: in.Resource, FileSystems: identities}
		if !in.IsProject {
			in.found.Record.Accounts = accountsOf(slices.Concat(in.Unit.Users, []string{in.User}), in.Data)
		}
	}
	if in.FindData {
		in.found.LocalData = in.localData()
		in.found.HostNamed = hostNamed(in.Data, in.Unit.PIDs)
	}
	if in.FindOpeners && in.found.Mounted {
		if disk := deviceBehind(in.table.at(in.Mount.Directory)); in.hasProvider(disk) {
			in.found.Openers = describeProcesses(openersOf(disk))
		}
	}
}

// identifyData adds the identity of a path that has to be on shared storage, or reports that it is not.
func (in *inspection) identifyData(path string, identities map[string]string) {
	identity := in.dataIdentity(resolve(path))
	identities[path] = cmp.Or(identity, in.Record.FileSystems[path])
	if identity == "" {
		in.found.Unshared = append(in.found.Unshared, path)
	} else {
		in.checkWritable(path, true)
	}
}

// asProposed inspects a mount that is not configured yet.
func (in *inspection) asProposed() {
	in.found.Mounted = in.table.at(in.Mount.Directory) != nil
	in.checkAutomaticMounts()
}

func (in *inspection) checkAutomaticMounts() {
	if in.hasDisk() {
		findAutomaticMount(&in.found.StorageReport, *in.Mount, in.Record.FileSystems[""], in.MountUnits)
	}
}

func (in *inspection) checkWritable(path string, mayBeReadOnly bool) {
	m := in.table.holding(resolve(path))
	var fs unix.Statfs_t
	switch {
	case unix.Statfs(path, &fs) != nil: // the monitor or a check reports it
	case fs.Flags&unix.ST_RDONLY != 0 || cluster.HasMountOption(m.VFSOptions, "emergency_ro", "shutdown"):
		if !mayBeReadOnly && !slices.Contains([]string{"iso9660", "squashfs", "erofs"}, m.FSType) {
			in.found.ReadOnly = append(in.found.ReadOnly, m.Mountpoint)
		}
	case IsFull(&fs):
		in.found.Full = append(in.found.Full, m.Mountpoint)
	}
}

// IsFull reports whether users other than root have run out of blocks or inodes. File systems refuse
// writes shortly before the last block.
func IsFull(fs *unix.Statfs_t) bool {
	const margin = 64 // blocks
	return fs.Blocks > 0 && fs.Bavail <= min(margin, fs.Blocks/100) || fs.Files > 0 && fs.Ffree == 0
}

// diskInUse prefers what is mounted on the directory, because agents accept anything there.
func (in *inspection) diskInUse() string {
	if m := in.table.at(in.Mount.Directory); m != nil && deviceOf(m.Source) != 0 {
		return m.Source
	}
	return devicePath(in.Mount.Device)
}

// dataIdentity names the shared storage that a resolved path lies on now. It is "" for local storage.
func (in *inspection) dataIdentity(path string) string {
	m := in.table.holding(path)
	if manager, found := managerOf(in.Mounts, path); found {
		if !cluster.PathWithin(m.Mountpoint, manager.Directory) {
			return ""
		}
		return managedIdentity(manager, path)
	}
	if !isNetwork(m.FSType) && (!in.Provided || m.Mountpoint == "/") {
		return ""
	}
	source := m.Source
	if devicePath(source) != "" { // its name may differ between hosts
		source = m.FSType + ":"
	}
	return filepath.Join(source, m.Root, strings.TrimPrefix(path, m.Mountpoint))
}

// managedIdentity leaves the disk to the record of the resource that mounts it.
func managedIdentity(manager Mount, path string) string {
	return filepath.Join("/", strings.TrimPrefix(path, manager.Directory)) + " of a mount resource"
}

func (in *inspection) checkData(path string) {
	if identity := in.dataIdentity(resolve(path)); identity == "" {
		in.object("its data directory %s is not on shared storage; restore its mount or symbolic link", path)
	} else {
		in.compare(path, path, identity)
	}
}

// atStart leaves a missing or unreadable device to the agent, which may wait for it.
func (in *inspection) atStart() {
	if in.hasDisk() {
		in.found.Mounted = in.table.at(in.Mount.Directory) != nil
		if identity, err := readIdentity(in.diskInUse()); err == nil {
			in.compare("", in.diskInUse(), identity)
		}
	}
	for _, path := range in.Data {
		in.checkData(path)
	}
	in.checkVolumes(in.checkData)
}

func (in *inspection) asSpare() {
	if in.hasDisk() {
		in.checkSpareDisk()
	} else if in.Mount != nil {
		in.found.Unverified = "only a start tests the mount at " + in.Mount.Directory
	}
	in.checkMountPoint()
	for _, path := range in.Data {
		in.checkSpareData(path)
	}
	in.checkVolumes(in.checkSpareData)
	if why := accounts(in.Record.Accounts).mismatch(); why != "" {
		in.object("%s", why)
	}
	in.found.Verified = in.found.Obstacle == "" && in.found.Unverified == ""
}

func (in *inspection) checkSpareDisk() {
	name, disk := in.Mount.Device, deviceOf(in.Mount.Device)
	switch {
	case in.Provided || disk.isDRBD():
		in.found.Unverified = "an earlier resource provides " + name
	case disk == 0:
		in.object("%s", missingDevice(name))
	default:
		if identity, err := readIdentity(devicePath(name)); err != nil {
			in.object("cannot read %s: %v", name, err)
		} else {
			in.compare("", name, identity)
		}
	}
	if in.found.Foreign || in.Banned && disk == 0 {
		return // its mounts are this host's own business
	}
	in.checkAutomaticMounts()
	if in.found.Stray = whereMounted(disk, in.table); in.found.Stray != "" {
		return
	}
	if m := in.table.at(in.Mount.Directory); m != nil {
		in.object("another file system (%s) is mounted at %s", printable(m.Source), in.Mount.Directory)
	}
}

func (in *inspection) checkSpareData(path string) {
	resolved := resolve(path)
	if manager, found := managerOf(in.Mounts, resolved); found {
		in.compare(path, path, managedIdentity(manager, resolved))
		if !cluster.PathWithin(path, manager.Directory) && in.table.at(manager.Directory) == nil && !in.Banned {
			// dpkg replaces a dangling link with a directory. The mount will hide this one.
			_ = os.MkdirAll(resolved, 0o755) // otherwise that replacement is reported
		}
		return
	}
	if in.Provided && !isNetwork(in.table.holding(resolved).FSType) {
		in.found.Unverified = "an earlier resource may provide " + path
		return
	}
	in.checkData(path)
	if err := unix.Statfs(path, new(unix.Statfs_t)); err != nil && err != unix.EACCES { // NFS squashes root
		in.object("cannot use %s: %v", path, err)
	}
}
