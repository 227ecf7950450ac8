package layout

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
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
		s.Data = filepath.Clean(cmp.Or(values["data_directory"], filepath.Join(h.Root, debian.home, s.Version, s.Name)))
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

// Units returns the enabled systemd units that may start a server, other than the distributions' own.
func (h Host) Units() (units []string) {
	for _, pattern := range []string{"patroni*.service", "postgresql@*.service", "repmgrd*.service"} {
		links, _ := filepath.Glob(filepath.Join(h.Root, "etc/systemd/system/*.wants", pattern))
		for _, link := range links {
			units = append(units, filepath.Base(link))
		}
	}
	return units
}

// Service is a package's unit that starts a server at boot.
type Service struct {
	Unit, Data string
	Port       int
}

// Services returns the enabled ones. It reads their configuration as the owner of a data directory.
func (h Host) Services(own datadir.Dir) (services []Service) {
	for _, p := range packagings {
		if p.unit == "" {
			continue
		}
		links, _ := filepath.Glob(filepath.Join(h.Root, "etc/systemd/system/*.wants", strings.ReplaceAll(p.unit, versionMark, "[0-9]*")))
		for _, link := range links {
			s := Service{Unit: filepath.Base(link), Data: h.pgdata(link)}
			if s.Data == "" && s.Unit == p.unit && exists(filepath.Join(h.Root, "usr/bin/pg_ctlcluster")) {
				continue // Debian's unit of that name starts no server
			}
			version, _ := strconv.Atoi(strings.TrimFunc(s.Unit, func(r rune) bool { return r < '0' || r > '9' }))
			s.Data = cmp.Or(s.Data, h.path(p.data, version))
			text, _ := conf.Flatten(own, filepath.Join(s.Data, conf.ServerFile)) // it may have no data yet
			s.Port, _ = strconv.Atoi(cmp.Or(conf.Value(text, "port"), "5432"))
			services = append(services, s)
		}
	}
	return slices.Compact(services)
}

// pgdata returns the data directory that an enabled unit or its drop-ins set, or "".
func (h Host) pgdata(link string) (data string) {
	own := filepath.Join(h.Root, "etc/systemd/system", filepath.Base(link))
	dropIns, _ := filepath.Glob(own + ".d/*.conf")
	for _, file := range append([]string{link, own}, dropIns...) {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if _, value, ok := strings.Cut(line, "PGDATA="); ok && strings.HasPrefix(line, "Environment") {
				value, _, _ = strings.Cut(strings.TrimSpace(value), " ")
				data = filepath.Clean(strings.Trim(value, `"'`))
			}
		}
	}
	return data
}
