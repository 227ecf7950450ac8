package check

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
)

const sysfs = "/sys"

// Disk is a block device below a file system, as another node can recognize it.
type Disk struct {
	Name string `json:"name"`
	ID   string `json:"id,omitempty"` // its WWID or serial number; without one, the name has to do
	// Remote: it is attached over a network, so it is not local even if no other node has it.
	Remote bool `json:"remote,omitempty"`
}

// disksOf returns the disks below a device number such as "8:1". A file system without a block
// device, like NFS, has none. Neither has one on DRBD, whose writes also wait for the peer's disk.
func disksOf(sys, device string) []Disk {
	if device == "" {
		return nil
	}
	disks := disksBelow(filepath.Join(sys, "dev/block", device))
	if slices.ContainsFunc(disks, Disk.replicated) {
		return nil
	}
	return disks
}

func (d Disk) replicated() bool { return strings.HasPrefix(d.Name, "drbd") }

func disksBelow(link string) (disks []Disk) {
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		dir = filepath.Dir(dir)
	}
	below, _ := filepath.Glob(filepath.Join(dir, "slaves/*"))
	if d := describe(dir); len(below) == 0 || d.replicated() {
		return []Disk{d}
	}
	for _, link := range below {
		disks = append(disks, disksBelow(link)...)
	}
	return disks
}

func describe(dir string) Disk {
	d := Disk{Name: filepath.Base(dir)}
	for _, file := range []string{"wwid", "device/wwid", "serial"} {
		if text, err := os.ReadFile(filepath.Join(dir, file)); err == nil && d.ID == "" {
			d.ID = strings.TrimSpace(string(text))
		}
	}
	d.Remote = slices.ContainsFunc([]string{"/session", "/rport-", "/nvme-fabrics/", "/block/rbd", "/block/nbd"}, func(part string) bool {
		return strings.Contains(dir, part) // iSCSI, Fibre Channel, NVMe-oF, Ceph, NBD
	})
	return d
}

// reading is held while this node reads disks, so that hung processes do not pile up.
var reading sync.Mutex

// Read tells whether a hang of another node's disks is that node's own: this node can read each
// of them, or does not have it because it is local there.
func Read(ctx context.Context, disks []Disk) bool {
	if !reading.TryLock() {
		return false
	}
	answer := make(chan bool, 1)
	go func() {
		defer reading.Unlock()
		answer <- reaches(sysfs, disks, func(name string) error { return <-helper(ctx, nil, "read", "/dev/"+name) })
	}()
	select {
	case ok := <-answer:
		return ok
	case <-ctx.Done():
		return false
	}
}

func reaches(sys string, disks []Disk, read func(name string) error) bool {
	links, _ := filepath.Glob(filepath.Join(sys, "block/*"))
	for _, theirs := range disks {
		found, readable := false, false
		for _, link := range links {
			own := describe(link)
			if readable || own.ID != theirs.ID || own.ID == "" && own.Name != theirs.Name {
				continue
			}
			err := read(own.Name) // one path to it is enough
			found, readable = found || !errors.Is(err, syscall.ENOENT), err == nil
		}
		if !readable && (found || theirs.Remote) {
			return false
		}
	}
	return true
}
