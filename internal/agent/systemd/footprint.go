package systemd

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Footprint is what systemd knows of the storage of a unit and its parts.
type Footprint struct {
	Units       []string // its own name, followed by those of its parts
	Directories []string // that it is configured to write to, or that have its name; they may not exist
	Users       []string // that systemd starts it as
	PIDs        []int
	Started     time.Time
	Command     Command `json:"-"`

	What, Where, Type, Options string // of a mount unit
}

// Footprint reads it without touching that storage.
func (a *Agent) Footprint(ctx context.Context, name string) (f Footprint, err error) {
	units, err := a.withParts(ctx, Unit(name))
	if err != nil {
		return f, err
	}
	p, text := units[0].properties, units[0].text
	f = Footprint{Units: namesOf(units), Command: commandOf(p), What: text("What"), Where: text("Where"), Type: text("Type"), Options: text("Options")}
	if micros, _ := p["InactiveExitTimestamp"].(uint64); micros > 0 {
		f.Started = time.UnixMicro(int64(micros))
	}
	for _, m := range units {
		f.add(m.properties)
	}
	// A server that runs as root and opens its files on request shows no other sign of its data.
	program := strings.TrimSuffix(units[0].name, ".service")
	f.Directories = append(f.Directories, filepath.Join("/var/lib", program), filepath.Join("/var/spool", program))
	return f, nil
}

func (f *Footprint) add(properties map[string]any) {
	for _, name := range names(properties, "StateDirectory") {
		f.Directories = append(f.Directories, filepath.Join("/var/lib", name))
	}
	for _, path := range names(properties, "ReadWritePaths") {
		f.Directories = append(f.Directories, strings.TrimLeft(path, "-+"))
	}
	if user, _ := properties["User"].(string); user != "" {
		f.Users = append(f.Users, user)
	}
	group, _ := properties["ControlGroup"].(string)
	f.PIDs = append(f.PIDs, processesOf(group)...)
}

// processesOf returns those in a cgroup and below it.
func processesOf(group string) (pids []int) {
	if group == "" { // systemd removes the cgroup of a unit without a process
		return nil
	}
	for _, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/systemd"} { // versions 2 and 1
		filepath.WalkDir(filepath.Join(root, group), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.Name() != "cgroup.procs" {
				return nil
			}
			list, _ := os.ReadFile(path) // processes come and go
			for word := range strings.FieldsSeq(string(list)) {
				if pid, err := strconv.Atoi(word); err == nil && pid > 0 { // 0: in another PID namespace
					pids = append(pids, pid)
				}
			}
			return nil
		})
	}
	return pids
}
