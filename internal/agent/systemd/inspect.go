package systemd

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/driver/sockets"
	"linuxha/internal/host/spawn"
)

// State is what systemd and the kernel say of a unit.
type State struct {
	Loaded, Active, Enabled bool
	Listens                 []netip.AddrPort // the TCP sockets of its processes, by port
	Command                 Command
}

// Inspect reads the state of a unit.
func (a *Agent) Inspect(ctx context.Context, name string) (State, error) {
	p, err := a.properties(ctx, Unit(name))
	if err != nil {
		return State{}, err
	}
	s := State{Loaded: p["LoadState"] == "loaded", Active: p["ActiveState"] == "active" || p["ActiveState"] == "reloading", Enabled: p["UnitFileState"] == "enabled"}
	s.Command = commandOf(p)
	if group, _ := p["ControlGroup"].(string); group != "" {
		own := socketsOf(group)
		if s.Listens, err = sockets.Listeners(func(x sockets.Socket) bool { return own[fmt.Sprint(x.Inode)] }); err != nil {
			return State{}, err
		}
	}
	slices.SortFunc(s.Listens, func(a, b netip.AddrPort) int { return cmp.Or(cmp.Compare(a.Port(), b.Port()), a.Compare(b)) })
	s.Listens = slices.Compact(s.Listens)
	return s, nil
}

// socketsOf returns the inodes of the sockets that the processes of a cgroup have open.
func socketsOf(group string) map[string]bool {
	inodes := map[string]bool{}
	for _, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/systemd"} { // versions 2 and 1
		filepath.WalkDir(filepath.Join(root, group), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.Name() != "cgroup.procs" {
				return nil
			}
			pids, _ := os.ReadFile(path) // processes come and go
			for pid := range strings.FieldsSeq(string(pids)) {
				files, _ := filepath.Glob("/proc/" + pid + "/fd/*")
				for _, file := range files {
					target, _ := os.Readlink(file)
					if inode, ok := strings.CutPrefix(target, "socket:["); ok {
						inodes[strings.TrimSuffix(inode, "]")] = true
					}
				}
			}
			return nil
		})
	}
	return inodes
}

// systemctl enables or disables a unit. Unlike the bus, it includes an init script of the same name.
func systemctl(ctx context.Context, verb, unit string) error {
	if out, err := spawn.Command(ctx, "systemctl", verb, "--", unit).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %.200q", verb, unit, err, strings.TrimSpace(string(out)))
	}
	return nil
}
