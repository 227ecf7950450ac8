// Package detect finds other cluster managers on this host that are configured for the same
// resources as ha: Pacemaker, Patroni and keepalived. It only reads their files and the process list.
package detect

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// Conflict is a resource that another manager controls too.
type Conflict struct {
	Resource string
	Manager  string
	What     string // the shared thing, such as "the address 10.0.0.1"
	Running  bool   // otherwise the manager starts at the next boot
	Remedy   string
	Unread   string // the configuration that could not be read; the conflict is then only possible
}

func (c Conflict) String() string {
	if c.Unread != "" {
		return fmt.Sprintf("%s is running or starts at boot, and may also manage %s: cannot read %s", c.Manager, c.What, c.Unread)
	}
	if c.Running {
		return fmt.Sprintf("%s is running, and also manages %s", c.Manager, c.What)
	}
	return fmt.Sprintf("%s starts at boot, and would also manage %s", c.Manager, c.What)
}

// Problem returns the conflict as a remark on a configuration.
func (c Conflict) Problem() cluster.AgentProblem {
	p := cluster.AgentProblem{Resource: c.Resource, Text: c.String(), Hint: c.Remedy, Remark: true}
	if c.Unread != "" {
		p.Hint = "make its configuration readable, or " + c.Remedy
	} else if c.Running {
		p.Code = client.OtherManagerRuns
	}
	return p
}

// manager is one that runs or is enabled.
type manager struct {
	name, remedy string
	running      bool
	claims       []claim
	unread       string // its configuration, if that cannot be read
	only         string // the kind of claims that it can have; "": all
	speaksVRRP   bool   // so it can share an address with ha's speakers
}

func (m manager) mayClaim(c claim) bool { return m.unread != "" && (m.only == "" || m.only == c.kind) }

// Host is where to look.
type Host struct {
	Root string
	// Commands returns the command lines of these users' processes with one of these names. Other
	// users must not be able to feign a manager.
	Commands func(users []string, names ...string) [][]string
}

// Local returns this host, with its files below root.
func Local(root string) Host { return Host{Root: filepath.Join("/", root), Commands: commands} }

// Runs reports whether a process has this name.
func Runs(name string) bool { return len(processes(name)) > 0 }

// processes returns the directories in /proc of those with one of the names, outside containers.
func processes(names ...string) (dirs []string) {
	own, _ := os.Readlink("/proc/self/ns/pid")
	for _, id := range spawn.Search("", func(name string) bool { return slices.Contains(names, name) }, func([]string) bool { return true }) {
		dir := fmt.Sprint("/proc/", id.PID)
		if namespace, _ := os.Readlink(dir + "/ns/pid"); namespace == own {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func commands(users []string, names ...string) (lines [][]string) {
	for _, dir := range processes(names...) {
		status, _ := os.ReadFile(dir + "/status")
		if slices.ContainsFunc(users, func(name string) bool {
			u, err := user.Lookup(name)
			return err == nil && strings.Contains(string(status), "\nUid:\t"+u.Uid+"\t")
		}) {
			if line, _ := os.ReadFile(dir + "/cmdline"); len(line) > 0 { // otherwise it has ended
				lines = append(lines, strings.Split(string(line), "\x00"))
			}
		}
	}
	return lines
}

// Find returns the conflicts of ha's resources, at most one for each resource and manager.
func (h Host) Find(uses []cluster.AgentUse) (found []Conflict) {
	if len(uses) == 0 {
		return nil
	}
	others := slices.Concat(h.pacemaker(), h.keepalived())
	var owners []string
	for _, u := range uses {
		if u.Agent == cluster.PostgresAgent || strings.HasPrefix(u.Agent.Type, "pgsql") {
			owners = append(owners, cmp.Or(param(u, "user"), param(u, "pgdba"), param(u, "system_user"), "postgres"))
		}
	}
	if owners != nil {
		others = append(others, h.patroni(append(owners, "root"))...)
	}
	for _, m := range others {
		for _, u := range uses {
			if m.speaksVRRP && u.Agent == cluster.VirtualIPAgent && param(u, "takeover") == "vrrp" {
				continue
			}
			ours := claimsOf(u)
			if c, shared := overlap(ours, m.claims); shared {
				found = append(found, Conflict{u.Resource, m.name, c.kind + " " + c.name, m.running, m.remedy, ""})
			} else if i := slices.IndexFunc(ours, m.mayClaim); i >= 0 {
				found = append(found, Conflict{u.Resource, m.name, ours[i].kind + " " + ours[i].name, m.running, m.remedy, m.unread})
			}
		}
	}
	return found
}

// maxFile bounds the files that are read.
const maxFile = 64 << 20

// read returns "" for anything but a regular file of a plausible size. Those in /proc have none, and may block.
func (h Host) read(path string) string {
	path = filepath.Join(h.Root, path)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxFile {
		return ""
	}
	text, _ := os.ReadFile(path)
	return string(text)
}

// glob returns paths as read takes them.
func (h Host) glob(pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(h.Root, pattern))
	for i := range paths {
		paths[i] = filepath.Join("/", strings.TrimPrefix(paths[i], h.Root))
	}
	return paths
}

const unitDirectory = "/etc/systemd/system/"

// enabled returns the links by which systemd starts the matching units at boot.
func (h Host) enabled(pattern string) []string {
	return slices.DeleteFunc(h.glob(unitDirectory+"*.wants/"+pattern), func(link string) bool {
		target, _ := os.Readlink(filepath.Join(h.Root, unitDirectory, filepath.Base(link)))
		return target == os.DevNull || h.read(link) == "" // masked, or uninstalled
	})
}
