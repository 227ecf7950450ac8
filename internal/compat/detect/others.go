package detect

import (
	"os"
	"path"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/compat/patroni"
	"linuxha/internal/config"
)

// StoredCIB is the configuration with which Pacemaker starts.
const StoredCIB = "/var/lib/pacemaker/cib/cib.xml"

// daemons leaves out the calls that only print something. Many agents run "pacemakerd -$" in every action.
func (h Host) daemons(names ...string) [][]string {
	return slices.DeleteFunc(h.Commands([]string{"root"}, names...), isQuery)
}

func isQuery(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool {
		return slices.Contains([]string{"-$", "-F", "--features", "-v", "--version", "--help", "-t", "--config-test", "--validate-config"}, arg)
	})
}

func (h Host) pacemaker() []manager {
	if h.glob(StoredCIB) == nil { // most hosts are spared the search for processes
		return nil
	}
	running := len(h.daemons("pacemakerd", "pacemaker-execd")) > 0
	if !running && len(h.enabled("pacemaker.service")) == 0 {
		return nil
	}
	m := manager{name: "Pacemaker", running: running, remedy: "run 'systemctl disable pacemaker corosync'"}
	if running {
		m.remedy = "set maintenance-mode=true in Pacemaker, so that its services keep running, then run 'systemctl disable --now pacemaker corosync' on every node; an empty ha cluster can use 'ha migrate start' instead"
	}
	doc, err := cib.Parse(h.read(StoredCIB), cib.Options{Lenient: true})
	if err != nil { // Pacemaker would start with a former version
		m.unread = StoredCIB
		return []manager{m}
	}
	for _, u := range config.Uses(&doc.Config) {
		m.claims = append(m.claims, claimsOf(u.AgentUse)...)
	}
	return []manager{m}
}

const keepalivedConf = "/etc/keepalived/keepalived.conf"

func (h Host) keepalived() []manager {
	if h.glob(path.Dir(keepalivedConf)) == nil { // its packages create that
		return nil
	}
	var files []string
	for _, args := range h.daemons("keepalived") {
		files = append(files, keepalivedFile(args))
	}
	m := manager{name: "keepalived", running: files != nil, speaksVRRP: true, only: address,
		remedy: `run 'systemctl disable --now keepalived' and restart the resource, which announces the address again; or let both share the address with takeover = "vrrp"`}
	if !m.running && len(h.enabled("keepalived.service")) > 0 && h.read(keepalivedConf) != "" {
		files = []string{keepalivedConf}
	}
	for _, file := range slices.Compact(files) {
		h.readKeepalived(file, &m)
	}
	return []manager{m}
}

// keepalivedFile returns the configuration file of a command line.
func keepalivedFile(args []string) string {
	for i, arg := range args {
		if (arg == "-f" || arg == "--use-file") && i+1 < len(args) {
			return args[i+1]
		}
		for _, flag := range []string{"-f", "--use-file="} {
			if file, is := strings.CutPrefix(arg, flag); is {
				return file
			}
		}
	}
	return keepalivedConf
}

func (h Host) readKeepalived(file string, m *manager) {
	name, _ := os.Hostname()
	id, _, _ := strings.Cut(name, ".")
	text := h.read(file)
	conf, err := syntax.Parse(syntax.Source{Name: file, Text: text, Dir: path.Dir(file), ID: id, Root: os.DirFS(h.Root)})
	if err != nil || text == "" {
		m.unread = file
		return
	}
	if slices.ContainsFunc(conf.Problems, func(p syntax.Problem) bool { return p.Unbalanced }) {
		m.unread = file
	}
	for _, instance := range conf.Statements {
		for _, list := range instance.Block {
			for _, entry := range list.Block {
				if a, err := cluster.ParseAddress(entry.Words[0]); err == nil && strings.HasPrefix(list.Words[0], "virtual_ipaddress") {
					m.claims = append(m.claims, claim{address, a.Addr().String()})
				}
			}
		}
	}
}

// patroni has no fixed file, so it is taken from the command lines of processes and enabled units.
func (h Host) patroni(users []string) []manager {
	const remedy = "run 'patronictl pause --wait', so that the database keeps running, then stop and disable Patroni on every node"
	running, enabled := manager{name: "Patroni", running: true, only: directory, remedy: remedy}, manager{name: "Patroni", remedy: "disable Patroni's systemd unit"}
	for _, args := range slices.DeleteFunc(h.Commands(users, "patroni", "python3", "python"), isQuery) {
		claims := h.patroniData(args)
		running.claims = append(running.claims, claims...)
		if claims == nil && slices.ContainsFunc(args[:min(len(args), 2)], isPatroni) {
			running.unread = "data_dir from an absolute path on its command line"
		}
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

func isPatroni(arg string) bool { return strings.TrimSuffix(path.Base(arg), ".py") == "patroni" }

// patroniData returns the data directory of a command line that runs Patroni with a file or a directory of files.
func (h Host) patroniData(args []string) (claims []claim) {
	i := slices.IndexFunc(args, isPatroni)
	if i < 0 || i+1 == len(args) || !path.IsAbs(args[i+1]) || strings.ContainsAny(args[i+1], "*?[") {
		return nil
	}
	for _, file := range append(h.glob(args[i+1]+"/*.y*ml"), args[i+1]) {
		text := h.read(file)
		if len(text) > 64<<10 { // the file need not be root's, so the daemon parses only a small one
			continue
		}
		if dir := patroni.DataDirectory(text); dir != "" {
			claims = []claim{{directory, path.Clean(dir)}} // a later file overrides it
		}
	}
	return claims
}
