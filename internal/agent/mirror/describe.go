package mirror

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// stablePatterns match the names of a disk that survive a reboot, the best ones first.
var stablePatterns = []string{"/dev/disk/by-id/wwn-*", "/dev/disk/by-id/nvme-eui.*", "/dev/disk/by-id/*", "/dev/disk/by-partuuid/*", "/dev/disk/by-path/*"}

// describeDisk reads nothing from the node's disk.
func describeDisk(ctx context.Context, node string, disks []client.VolumeDisk) (*client.VolumeAnswer, error) {
	i := slices.IndexFunc(disks, func(d client.VolumeDisk) bool { return d.Node == node })
	if i < 0 {
		return nil, event.Refuse(cluster.RefusedInvalid, "the request has no disk for %s", node)
	}
	if err := checkBlockDevice(disks[i].Path); err != nil {
		return nil, err
	}
	device, err := filepath.EvalSymlinks(disks[i].Path)
	if err != nil {
		return nil, err
	}
	disk := client.VolumeDisk{Node: node, Path: stablePath(disks[i].Path, device)}
	if disk.Size, err = sizeOf(device); err != nil {
		return nil, err
	}
	model, _ := os.ReadFile(filepath.Join("/sys/class/block", filepath.Base(device), "device/model")) // Many devices have none.
	disk.Model = strings.TrimSpace(string(model))
	table, _ := run(ctx, nil, "dmsetup", "table", device) // It fails for any other kind of device.
	disk.Thin = slices.Contains(strings.Fields(table), "thin")
	return &client.VolumeAnswer{Disks: []client.VolumeDisk{disk}}, nil
}

// stablePath replaces a name that the kernel has given, such as /dev/sdb.
func stablePath(path, device string) string {
	if path != device || filepath.Dir(path) != "/dev" {
		return path
	}
	for _, pattern := range append([]string{"/dev/mapper/*"}, stablePatterns...) {
		names, _ := filepath.Glob(pattern) // The patterns are valid.
		for _, name := range names {
			if target, _ := filepath.EvalSymlinks(name); target == device {
				return name
			}
		}
	}
	return path
}

func sizeOf(device string) (int64, error) {
	file, err := os.Open(device)
	if err != nil {
		return 0, fmt.Errorf("cannot open the disk: %w", err)
	}
	defer file.Close()
	return file.Seek(0, io.SeekEnd)
}
