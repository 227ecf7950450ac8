package tree

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"linuxha/internal/cluster"
)

// origin is a path within a file system, whatever that is mounted on.
type origin struct {
	major, minor int
	path         string
}

// BindMounted returns those of some files that a process of this host has mounted singly. It leaves
// out the mount tables that it cannot read.
func (d Disk) BindMounted(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	own, mounted := mountsOf("/proc/self"), mountedOrigins()
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		resolved, err := filepath.EvalSymlinks(d.Root + name)
		return err != nil || !mounted[originOf(resolved, own)]
	})
}

func mountedOrigins() map[origin]bool {
	origins, seen := map[origin]bool{}, map[string]bool{}
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, process := range processes {
		namespace, err := os.Readlink(process + "/ns/mnt")
		if err != nil || seen[namespace] {
			continue
		}
		for _, m := range mountsOf(process) {
			seen[namespace] = true
			// The kernel marks a file that an earlier push has replaced.
			origins[origin{m.Major, m.Minor, strings.TrimSuffix(m.Root, "//deleted")}] = true
		}
	}
	return origins
}

func mountsOf(process string) []*mountinfo.Info {
	f, err := os.Open(process + "/mountinfo")
	if err != nil {
		return nil
	}
	defer f.Close()
	mounts, _ := mountinfo.GetMountsFromReader(f, nil)
	return mounts
}

func originOf(name string, mounts []*mountinfo.Info) origin {
	on := &mountinfo.Info{}
	for _, m := range mounts {
		if cluster.PathWithin(name, m.Mountpoint) && len(m.Mountpoint) >= len(on.Mountpoint) {
			on = m
		}
	}
	return origin{on.Major, on.Minor, path.Join(on.Root, strings.TrimPrefix(name, on.Mountpoint))}
}
