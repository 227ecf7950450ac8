package managers

import (
	"os"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/config/foreign/keepalived"
	"linuxha/internal/pacemaker"
)

// StoredCIB is the configuration with which Pacemaker starts.
const StoredCIB = "/var/lib/pacemaker/cib/cib.xml"

// present tells whether a manager with this file runs, and whether it runs or is enabled.
func (h Host) present(file, unit string, processes ...string) (running, present bool) {
	if h.glob(file) == nil { // most hosts are spared the search for processes
		return false, false
	}
	running = h.Commands([]string{"root"}, processes...) != nil
	return running, running || len(h.enabled(unit)) > 0
}

func (h Host) pacemaker() []manager {
	running, present := h.present(StoredCIB, "pacemaker.service", "pacemakerd", "pacemaker-execd")
	if !present {
		return nil
	}
	cib, err := pacemaker.Parse(h.read(StoredCIB), pacemaker.Options{Lenient: true})
	if err != nil {
		return nil
	}
	m := manager{name: "Pacemaker", running: running, remedy: "run 'systemctl disable pacemaker'"}
	if running {
		m.remedy = "set maintenance-mode=true in Pacemaker, so that its services keep running, then run 'systemctl disable --now pacemaker' on every node; an empty ha cluster can use 'ha migrate start' instead"
	}
	for _, u := range config.Uses(&cib.Config) {
		m.claims = append(m.claims, claimsOf(u.AgentUse)...)
	}
	return []manager{m}
}

func (h Host) keepalived() []manager {
	const file = "/etc/keepalived/keepalived.conf"
	running, present := h.present(file, "keepalived.service", "keepalived")
	if !present {
		return nil
	}
	name, _ := os.Hostname()
	id, _, _ := strings.Cut(name, ".")
	conf, err := keepalived.Parse(keepalived.Source{Name: file, Text: h.read(file), Dir: path.Dir(file), ID: id, Root: os.DirFS(h.Root)})
	if err != nil {
		return nil
	}
	m := manager{name: "keepalived", running: running, speaksVRRP: true,
		remedy: `run 'systemctl disable --now keepalived', or let both share the address with takeover = "vrrp"`}
	for _, instance := range conf.Statements {
		for _, list := range instance.Block {
			for _, entry := range list.Block {
				if a, err := cluster.ParseAddress(entry.Words[0]); err == nil && strings.HasPrefix(list.Words[0], "virtual_ipaddress") {
					m.claims = append(m.claims, claim{address, a.Addr().String()})
				}
			}
		}
	}
	return []manager{m}
}

// patroni has no fixed file, so it is taken from the command lines of processes and enabled units.
func (h Host) patroni(users []string) []manager {
	const remedy = "run 'patronictl pause --wait', so that the database keeps running, then stop and disable Patroni on every node"
	running, enabled := manager{name: "Patroni", running: true, remedy: remedy}, manager{name: "Patroni", remedy: "disable Patroni's systemd unit"}
	for _, args := range h.Commands(users, "patroni", "python3", "python") {
		running.claims = append(running.claims, h.patroniData(args)...)
	}
	for _, link := range h.enabled("patroni*.service") {
		_, instance, _ := strings.Cut(strings.TrimSuffix(path.Base(link), ".service"), "@")
		var command string
		for _, file := range append([]string{link}, h.glob(unitDirectory+path.Base(link)+".d/*.conf")...) {
			for line := range strings.Lines(h.read(file)) {
				if value, is := strings.CutPrefix(strings.TrimSpace(line), "ExecStart="); is {
					command = strings.ReplaceAll(value, "%i", instance)
				}
			}
		}
		enabled.claims = append(enabled.claims, h.patroniData(strings.Fields(command))...)
	}
	enabled.claims = slices.DeleteFunc(enabled.claims, func(c claim) bool { return slices.Contains(running.claims, c) })
	return []manager{running, enabled}
}

// patroniData returns the data directory of a command line that runs Patroni with a file or a directory of files.
func (h Host) patroniData(args []string) (claims []claim) {
	i := slices.IndexFunc(args, func(arg string) bool { return strings.TrimSuffix(path.Base(arg), ".py") == "patroni" })
	if i < 0 || i+1 == len(args) || !path.IsAbs(args[i+1]) || strings.ContainsAny(args[i+1], "*?[") {
		return nil
	}
	for _, file := range append(h.glob(args[i+1]+"/*.y*ml"), args[i+1]) {
		var conf struct {
			PostgreSQL struct {
				Data string `yaml:"data_dir"`
			}
		}
		// The file need not be root's, so the daemon parses only a small one.
		if text := h.read(file); len(text) <= 64<<10 && yaml.Unmarshal([]byte(text), &conf) == nil && conf.PostgreSQL.Data != "" {
			claims = []claim{{directory, path.Clean(conf.PostgreSQL.Data)}} // a later file overrides it
		}
	}
	return claims
}
