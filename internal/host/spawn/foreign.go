package spawn

import (
	"fmt"
	"os"
	"strings"
)

// Search returns the living processes, whoever started them, whose program name and then
// arguments match. The name is tested first, because reading the arguments of a process can block
// for as long as its storage hangs.
func Search(boot string, name func(string) bool, args func([]string) bool) []ID {
	read := func(pid int, file string) string {
		data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)) // it may have ended
		return string(data)
	}
	var found []ID
	for pid, s := range processes(func(pid int) bool { return name(strings.TrimSpace(read(pid, "comm"))) }) {
		if !s.dead() && args(strings.Split(read(pid, "cmdline"), "\x00")) {
			found = append(found, ID{Boot: boot, PID: pid, Start: s.start})
		}
	}
	return found
}

// Children returns the living children of any process.
func Children(parent int) (pids []int) {
	for pid, s := range processes(func(int) bool { return true }) {
		if s.parent == parent && !s.dead() {
			pids = append(pids, pid)
		}
	}
	return pids
}
