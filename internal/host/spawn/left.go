package spawn

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Variables that mark what a daemon starts, so that it can be found without a record.
const (
	processVariable  = "HA_PROCESS"  // its own process id: what it starts inherits the variable, not the id
	ResourceVariable = "HA_RESOURCE" // the service's name
	RunVariable      = "HA_RUN"      // the run directory of the daemon that started it
)

// hostRun is the run directory of a host's own daemon. What older versions have started
// does not say whose it is, and a host rarely has another one.
const hostRun = "/run/ha"

// Left is a program that a daemon has started, and that runs.
type Left struct {
	ID
	Service string // by its control group, or its environment; "": it is none
	Args    []string
	Env     map[string]string
}

// FindLeft finds the programs that daemons of this run directory have started: for when
// their records are gone.
func FindLeft(boot, run string) []Left {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil
	}
	var found []Left
	grouped := map[Group]Left{} // the oldest process of each service's group
	for pid, s := range processes(func(int) bool { return true }) {
		l := Left{ID: ID{Boot: boot, PID: pid, Start: s.start, Group: groupOf(pid, mounts)}, Env: map[string]string{}}
		for _, pair := range readList(pid, "environ") {
			name, value, _ := strings.Cut(pair, "=")
			l.Env[name] = value
		}
		if s.dead() || cmp.Or(l.Env[RunVariable], hostRun) != run {
			continue
		}
		l.Args, l.Service = readList(pid, "cmdline"), cmp.Or(l.Group.service(), l.Env[ResourceVariable])
		if l.Env[processVariable] == strconv.Itoa(pid) {
			found = append(found, l)
		} else if oldest, ok := grouped[l.Group]; l.Group != "" && (!ok || s.start < oldest.Start) {
			grouped[l.Group] = l // a program may write over its environment
		}
	}
	for group, l := range grouped {
		if !slices.ContainsFunc(found, func(o Left) bool { return o.Group == group }) {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, func(a, b Left) int { return a.PID - b.PID })
	return found
}

// readList reads a file of /proc/PID whose parts end with a zero byte.
func readList(pid int, name string) []string {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	if err != nil || len(data) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(data), "\x00"), "\x00")
}

// groupOf returns the service's control group that a process is in, "" if in none.
func groupOf(pid int, mounts []byte) Group {
	own, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if err != nil {
		return ""
	}
	path := groupPath(bufio.NewScanner(bytes.NewReader(mounts)), string(own))
	for ; len(path) > 1; path = filepath.Dir(path) { // the service may have made groups of its own below
		if Group(path).service() != "" {
			return Group(path)
		}
	}
	return ""
}

// service returns for which service New has made g, "" if for none.
func (g Group) service() string {
	base, ok := strings.CutPrefix(filepath.Base(string(g)), groupPrefix)
	if !ok || len(base) < randomLength+2 || base[len(base)-randomLength-1] != '-' {
		return ""
	}
	name, err := url.PathUnescape(base[:len(base)-randomLength-1])
	if err != nil {
		return ""
	}
	return name
}

// Tidy removes the empty control groups that earlier daemons have left below parent.
func (parent Group) Tidy() {
	entries, err := os.ReadDir(string(parent))
	if err != nil || parent == "" {
		return
	}
	for _, entry := range entries {
		g := Group(filepath.Join(string(parent), entry.Name()))
		// One made just now may be about to get its first process.
		if info, err := entry.Info(); err == nil && g.service() != "" && time.Since(info.ModTime()) > time.Minute && len(g.members()) == 0 {
			g.each(func(dir string) { _ = syscall.Rmdir(dir) }) // the kernel refuses one that is in use after all
		}
	}
}

// ServiceOf returns the service in whose cgroup a process is, "" if in none, and whether it is alive.
func ServiceOf(pid int) (service string, alive bool) {
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without it no cgroup is known
	service = groupOf(pid, mounts).service()
	s, err := readStat(pid)
	return service, err == nil && !s.dead()
}
