package systemd

import (
	"context"
	"encoding/binary"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/protect"
)

// State is what systemd and the kernel say of a unit.
type State struct {
	Loaded, Active, Enabled bool
	Listens                 []netip.AddrPort // the TCP sockets of its processes, by port
}

// Inspect reads the state of a unit.
func (a *Agent) Inspect(ctx context.Context, name string) (State, error) {
	p, err := a.properties(ctx, Unit(name))
	if err != nil {
		return State{}, err
	}
	s := State{Loaded: p["LoadState"] == "loaded", Active: p["ActiveState"] == "active" || p["ActiveState"] == "reloading", Enabled: p["UnitFileState"] == "enabled"}
	if group, _ := p["ControlGroup"].(string); group != "" {
		sockets := socketsOf(group)
		for _, table := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
			text, _ := os.ReadFile(table) // IPv6 may be off
			s.Listens = append(s.Listens, listeners(string(text), sockets)...)
		}
	}
	slices.SortStableFunc(s.Listens, func(a, b netip.AddrPort) int { return int(a.Port()) - int(b.Port()) })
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

// listeners returns the addresses of those listening sockets in a table like /proc/net/tcp that
// have one of these inodes.
func listeners(table string, inodes map[string]bool) (out []netip.AddrPort) {
	const local, state, inode, listening = 1, 3, 9, "0A"
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) <= inode || fields[state] != listening || !inodes[fields[inode]] {
			continue
		}
		words, portText, _ := strings.Cut(fields[local], ":")
		var raw []byte
		for word := range slices.Chunk([]byte(words), 8) { // each is in the host's byte order
			n, _ := strconv.ParseUint(string(word), 16, 32)
			raw = binary.NativeEndian.AppendUint32(raw, uint32(n))
		}
		port, _ := strconv.ParseUint(portText, 16, 16)
		if address, ok := netip.AddrFromSlice(raw); ok {
			out = append(out, netip.AddrPortFrom(address.Unmap(), uint16(port)))
		}
	}
	return out
}

// Disable keeps systemd from starting a unit at boot. Unlike the bus, systemctl also disables an
// init script of the same name.
func Disable(ctx context.Context, name string) error {
	if out, err := protect.Command(ctx, "systemctl", "disable", "--", Unit(name)).CombinedOutput(); err != nil {
		return fmt.Errorf("disable %s: %w: %.200q", Unit(name), err, strings.TrimSpace(string(out)))
	}
	return nil
}
