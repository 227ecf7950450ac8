package spawn

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stat is what /proc/PID/stat says.
type stat struct {
	pid, parent, session int
	state                byte
	start                uint64
}

func (s stat) dead() bool { return s.state == 'Z' || s.state == 'X' }

func readStat(pid int) (stat, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return stat{}, err
	}
	return parseStat(data)
}

// parseStat reads a line of proc(5)'s /proc/PID/stat. The name in brackets may
// hold anything, brackets too.
func parseStat(line []byte) (stat, error) {
	bad := errors.New("/proc/PID/stat has an unknown form")
	open, end := bytes.IndexByte(line, '('), bytes.LastIndexByte(line, ')')
	if open < 1 || end < open {
		return stat{}, bad
	}
	pid, err := strconv.Atoi(string(bytes.TrimSpace(line[:open])))
	fields := bytes.Fields(line[end+1:]) // from field 3 on
	if err != nil || len(fields) < 20 || len(fields[0]) != 1 {
		return stat{}, bad
	}
	s := stat{pid: pid, state: fields[0][0]}
	if s.parent, err = strconv.Atoi(string(fields[1])); err != nil {
		return stat{}, bad
	}
	if s.session, err = strconv.Atoi(string(fields[3])); err != nil {
		return stat{}, bad
	}
	if s.start, err = strconv.ParseUint(string(fields[19]), 10, 64); err != nil {
		return stat{}, bad
	}
	return s, nil
}

// members returns the living processes of the session that id leads or led, its
// descendants in whatever session, and all of its control group; with itself if it
// lives.
func (id ID) members() []stat {
	group := id.Group.members()
	return id.membersOf(id.candidates(group), group, nil)
}

// candidates are the processes to look among. With a control group these are its members
// and what is below them, should a login have moved that elsewhere. Else they are all that
// there are; without a living leader, whose children nobody can tell any more, only those
// of its session, which is ten times as fast.
func (id ID) candidates(group map[int]bool) map[int]stat {
	if all, ok := id.family(group); ok {
		return all
	}
	leader, err := readStat(id.PID)
	if err == nil && leader.start == id.Start && !leader.dead() {
		return processes(func(int) bool { return true })
	}
	return processes(func(pid int) bool {
		session, err := unix.Getsid(pid)
		return err == nil && session == id.PID || pid == id.PID || group[pid]
	})
}

// family returns the process, the members of its group, and all below them. ok is false
// if there is no group, or the kernel does not tell of children.
func (id ID) family(group map[int]bool) (all map[int]stat, ok bool) {
	if id.Group == "" || !tellsChildren() {
		return nil, false
	}
	all = map[int]stat{}
	next := []int{id.PID}
	for pid := range group {
		next = append(next, pid)
	}
	for len(next) > 0 {
		pid := next[len(next)-1]
		next = next[:len(next)-1]
		if _, known := all[pid]; known {
			continue
		}
		if s, err := readStat(pid); err == nil && (group[pid] || s.start >= id.Start) {
			all[pid] = s
			next = append(next, children(pid)...)
		}
	}
	return all, true
}

// tellsChildren tells whether the kernel lists the children of a process.
var tellsChildren = sync.OnceValue(func() bool {
	_, err := os.Stat("/proc/thread-self/children")
	return err == nil
})

// children returns the children of a process, of all its threads.
func children(pid int) (all []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		data, _ := os.ReadFile(list) // the thread may have ended
		for _, text := range strings.Fields(string(data)) {
			if child, err := strconv.Atoi(text); err == nil {
				all = append(all, child)
			}
		}
	}
	return all
}

// membersOf looks in a snapshot; sessions are more sessions to count. Parents come before
// their children: a shell whose child is signalled first goes on with its next command, or
// exits with status 0.
func (id ID) membersOf(all map[int]stat, group map[int]bool, sessions map[int]bool) []stat {
	// The number is not given out again while a session bears it.
	leader, ok := all[id.PID]
	other := ok && leader.start != id.Start
	var found []stat
	for _, s := range all {
		ours := !other && s.start >= id.Start && (s.session == id.PID || sessions[s.session] || id.descends(all, s))
		if !s.dead() && (ours || group[s.pid]) {
			found = append(found, s)
		}
	}
	slices.SortFunc(found, func(a, b stat) int { return depth(all, a) - depth(all, b) })
	return found
}

// depth counts the ancestors that s has in a snapshot.
func depth(all map[int]stat, s stat) int {
	n := 0
	for s, ok := all[s.parent]; ok && n < len(all); s, ok = all[s.parent] { // bounded: see descends
		n++
	}
	return n
}

// processes reads what /proc tells of the processes that are wanted.
func processes(wanted func(pid int) bool) map[int]stat {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return nil
	}
	all := make(map[int]stat)
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil || !wanted(pid) {
			continue
		}
		if s, err := readStat(pid); err == nil {
			all[pid] = s
		}
	}
	return all
}

// descends tells whether s is the process or below it.
func (id ID) descends(parents map[int]stat, s stat) bool {
	for range len(parents) { // a snapshot that is not one of a moment may hold a circle
		if s.pid == id.PID {
			return s.start == id.Start
		}
		next, ok := parents[s.parent]
		if !ok {
			return false
		}
		s = next
	}
	return false
}

// Rest tells how many processes of its session and group, or below it, live.
func (id ID) Rest() int { return len(id.members()) }

// SignalAll sends sig to every process of its session and group, and below it.
func (id ID) SignalAll(sig syscall.Signal) {
	for _, s := range id.members() {
		syscall.Kill(s.pid, sig)
	}
}

// Kill ends the process, its session, its descendants and its control group, and
// returns when none of them is left. Without a group, a daemon that one of them
// started in a session of its own, and that has no living parent among them, is not
// found. It gives up after five seconds: what stands in uninterruptible sleep cannot
// be killed.
func (id ID) Kill() error {
	deadline := time.Now().Add(5 * time.Second)
	killed := make(map[int]uint64) // start time by process id
	sessions := make(map[int]bool) // of descendants: what was orphaned in between still belongs there
	elsewhere := id.Group == ""    // some were not in the group: nor may be what they start
	for pause := 200 * time.Microsecond; ; pause = min(2*pause, 50*time.Millisecond) {
		group := id.Group.members()
		all := id.candidates(group)
		if len(killed) > 0 && elsewhere {
			all = processes(func(int) bool { return true })
		}
		for _, s := range id.membersOf(all, group, sessions) {
			syscall.Kill(s.pid, syscall.SIGKILL)
			killed[s.pid] = s.start
			sessions[s.session] = true
			elsewhere = elsewhere || !group[s.pid]
		}
		if len(group) > 0 {
			id.Group.kill() // last, because it does not signal parents first
		}
		left := 0
		for pid, start := range killed {
			if s, ok := all[pid]; ok && s.start == start && !s.dead() {
				left++
			}
		}
		if left == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("kill process %d: %d processes do not end", id.PID, left)
		}
		time.Sleep(pause)
	}
}
