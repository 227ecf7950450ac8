package lab

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
)

// sharedDiskSize is that of each disk of a tie-breaker, in bytes.
const sharedDiskSize = 1 << 20

// TiebreakerDisk is where nodes see shared disk n, counted from 1.
func TiebreakerDisk(n int) string { return "/dev/tiebreaker" + strconv.Itoa(n) }

// disks lists the shared disks as nodes see them.
func (s Spec) disks() (paths []string) {
	for n := 1; s.Tiebreaker == DiskStore && n <= max(s.Disks, 1); n++ {
		paths = append(paths, TiebreakerDisk(n))
	}
	return paths
}

// diskArray is the disks of DiskStore. Each node has a loop device of its own for each disk, and so
// a page cache of its own: a common device would hide a missing O_DIRECT.
type diskArray struct {
	devices map[string][]*loopDevice          // by node
	data    map[string]map[string]*loopDevice // those of Spec.DataDisk, by node and its path

	mu      sync.Mutex // guards what follows
	running bool
	cuts    map[string]map[int]bool // by host and disk; those of TiebreakerHost affect all nodes
}

func newDiskArray(spec Spec, dir directory) (*diskArray, error) {
	a := &diskArray{devices: map[string][]*loopDevice{}, cuts: map[string]map[int]bool{}, running: true}
	for _, disk := range spec.disks() {
		file := filepath.Join(string(dir), filepath.Base(disk))
		if err := os.WriteFile(file, make([]byte, sharedDiskSize), 0o600); err != nil {
			return nil, fmt.Errorf("create a shared disk: %w", err)
		}
		for n := 1; n <= spec.Nodes; n++ {
			device, err := attachLoopDevice(file)
			if err != nil {
				return nil, fmt.Errorf("attach a shared disk to %s: %w", NodeName(n), err)
			}
			a.devices[NodeName(n)] = append(a.devices[NodeName(n)], device)
		}
	}
	a.data = map[string]map[string]*loopDevice{}
	return a, a.attachDataDisks(spec, dir)
}

// devicesOf returns the machine's paths of a host's disks, by the host's.
func (a *diskArray) devicesOf(host string) map[string]string {
	paths := map[string]string{}
	for i, device := range a.devices[host] {
		paths[TiebreakerDisk(i+1)] = device.Name()
	}
	for path, device := range a.data[host] {
		paths[path] = device.Name()
	}
	return paths
}

// change connects and disconnects the devices after edit has changed the array's state.
func (a *diskArray) change(edit func()) (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	edit()
	for node, devices := range a.devices {
		for i, device := range devices {
			err = errors.Join(err, device.connect(a.running && !a.cuts[node][i+1] && !a.cuts[TiebreakerHost][i+1]))
		}
	}
	return err
}

func (a *diskArray) heal(host string) error { return a.change(func() { delete(a.cuts, host) }) }

// cutFrom lists the disks that were cut from the host.
func (a *diskArray) cutFrom(host string) []int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Sorted(maps.Keys(a.cuts[host]))
}

func (a *diskArray) close() {
	for _, devices := range a.data {
		for _, device := range devices {
			device.Close()
		}
	}
	for _, devices := range a.devices {
		for _, device := range devices {
			device.Close()
		}
	}
}

// serveDisks starts or stops the disk array, if the host stands for it.
func (h *host) serveDisks(running bool) error {
	if h.Name != TiebreakerHost {
		return nil
	}
	return h.lab.disks.change(func() { h.lab.disks.running = running })
}

// cutDisks makes a host's I/O to one shared disk, or to all, fail.
func (s *supervisor) cutDisks(h *host, r request) error {
	count := len(s.spec.disks())
	switch {
	case h.Name == Client:
		return errors.New("the client has no shared disks: name a node, or " + TiebreakerHost + " for both")
	case r.Disk < 0 || r.Disk > count:
		return fmt.Errorf("lab %s has shared disks 1 to %d, not %d", s.spec.Name, count, r.Disk)
	case r.Direction != Both || r.Unplug || r.Peer != "":
		return errors.New("a shared disk is cut as a whole: omit --direction, --unplug and --peer")
	}
	return s.disks.change(func() {
		if s.disks.cuts[h.Name] == nil {
			s.disks.cuts[h.Name] = map[int]bool{}
		}
		for disk := 1; disk <= count; disk++ {
			if r.Disk == 0 || r.Disk == disk {
				s.disks.cuts[h.Name][disk] = true
			}
		}
	})
}
