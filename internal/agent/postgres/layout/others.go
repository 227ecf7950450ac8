package layout

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
)

// Debian is a server that Debian's postgresql-common manages, and calls a cluster.
type Debian struct {
	Version, Name string
	Config        string // the directory of its configuration
	Data          string
	Port          int
	Start         string // auto (at boot), manual or disabled
	PIDFile       string
}

// Debian returns the servers that are configured in /etc/postgresql, which is not root's. It reads as the
// owner of a data directory, and gives that directory's path to a server that reaches it by another.
func (h Host) Debian(own datadir.Dir) (servers []Debian) {
	files, _ := filepath.Glob(filepath.Join(h.Root, "etc/postgresql/*/*", conf.ServerFile))
	for _, file := range files {
		text, err := conf.Flatten(own, file)
		if err != nil && text == "" {
			continue
		}
		values := conf.Values(text)
		dir := filepath.Dir(file)
		s := Debian{Version: filepath.Base(filepath.Dir(dir)), Name: filepath.Base(dir), Config: dir, Start: "auto"}
		s.Data = filepath.Clean(cmp.Or(values["data_directory"], h.data(s.Version, s.Name)))
		if s.Data != own.Path && sameFile(s.Data, own.Path) {
			s.Data = own.Path
		}
		s.Port, _ = strconv.Atoi(cmp.Or(values["port"], "5432"))
		s.PIDFile = values["external_pid_file"]
		start, _ := own.Read(filepath.Join(dir, "start.conf"))
		for line := range strings.Lines(string(start)) {
			if mode, _, _ := strings.Cut(line, "#"); strings.TrimSpace(mode) != "" {
				s.Start = strings.Fields(mode)[0]
				break // as pg_ctlcluster does
			}
		}
		servers = append(servers, s)
	}
	return servers
}

func sameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// Units returns the enabled systemd units that may start a server, other than Debian's own.
func (h Host) Units() (units []string) {
	for _, pattern := range []string{"patroni*.service", "postgresql-[0-9]*.service", "postgresql@*.service", "repmgrd*.service"} {
		links, _ := filepath.Glob(filepath.Join(h.Root, "etc/systemd/system/*.wants", pattern))
		for _, link := range links {
			units = append(units, filepath.Base(link))
		}
	}
	return units
}

// RedHat reports whether postgresql.service starts a server at boot, and where. Debian's unit of that name
// starts none, and has no PGDATA.
func (h Host) RedHat() (data string, enabled bool) {
	const unit = "postgresql.service"
	links, _ := filepath.Glob(filepath.Join(h.Root, "etc/systemd/system/*.wants", unit))
	if links == nil {
		return "", false
	}
	own := filepath.Join(h.Root, "etc/systemd/system", unit)
	dropIns, _ := filepath.Glob(own + ".d/*.conf")
	for _, file := range append([]string{links[0], own}, dropIns...) {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if _, value, ok := strings.Cut(line, "PGDATA="); ok && strings.HasPrefix(line, "Environment") {
				value, _, _ = strings.Cut(strings.TrimSpace(value), " ")
				data = filepath.Clean(strings.Trim(value, `"'`))
			}
		}
	}
	if data == "" && !exists(filepath.Join(h.Root, "usr/bin/pg_ctlcluster")) {
		data = filepath.Join(h.Root, "var/lib/pgsql/data")
	}
	return data, data != ""
}
