package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The disks that Spec.DataDisk gives to each node. They are blank at first.
const (
	SharedDevice = "/dev/shared" // the same disk on all nodes
	LocalDevice  = "/dev/local"
)

// attachDataDisks gives each node its own loop devices. Each mount of the shared disk thus has its own
// cache, and two at once corrupt it, as on a SAN.
func (a *diskArray) attachDataDisks(spec Spec, dir directory) error {
	for n := 1; spec.DataDisk > 0 && n <= spec.Nodes; n++ {
		node := NodeName(n)
		a.data[node] = map[string]*loopDevice{}
		for path, owner := range map[string]string{SharedDevice: "shared", LocalDevice: node} {
			device, err := attachSparseFile(filepath.Join(string(dir), owner+".img"), int64(spec.DataDisk)<<20)
			if err != nil {
				return fmt.Errorf("attach %s to %s: %w", path, node, err)
			}
			a.data[node][path] = device
		}
	}
	return nil
}

// disk gives a host one of the machine's block devices. A bind mount would not do: the Filesystem agent
// unmounts everything that has its device's name.
func (m *mounter) disk(device, path string) {
	var stat unix.Stat_t
	m.Do("examine "+device, unix.Stat(device, &stat))
	if m.Err == nil {
		m.Do("make "+path, unix.Mknod(path, unix.S_IFBLK|0o600, int(stat.Rdev)))
	}
}

func attachSparseFile(path string, size int64) (*loopDevice, error) {
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)); err != nil {
		return nil, err
	}
	return attachLoopDevice(path)
}
