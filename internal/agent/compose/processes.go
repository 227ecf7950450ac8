package compose

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"linuxha/internal/host/cadence"
)

// While the engine does not answer, only the kernel knows what runs. With either of Docker's cgroup drivers,
// the name of a container's cgroup has its ID.

var containerGroup = regexp.MustCompile(`[/-]([0-9a-f]{64})(?:\.scope)?(?:/|$)`)

// containersOf returns the IDs of the containers that a process is in. Containers can be nested.
func containersOf(pid int) (ids []string) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return nil
	}
	groups, _ := process.Cgroups() // The process may have ended.
	for _, group := range groups {
		for _, match := range containerGroup.FindAllStringSubmatch(group.Path, -1) {
			ids = append(ids, match[1])
		}
	}
	if ids == nil {
		return nil
	}
	if stat, err := process.Stat(); err != nil || stat.State == "Z" && stat.NumThreads <= 1 {
		return nil
	}
	return ids
}

func runsIn(pid int, id string) bool { return slices.Contains(containersOf(pid), id) }

// containerProcesses returns the processes of this host's containers, by their IDs.
func containerProcesses() (map[string][]int, error) {
	all, err := procfs.AllProcs()
	own, found := containersOf(unix.Getpid()), map[string][]int{}
	for _, process := range all {
		for _, id := range containersOf(process.PID) {
			if !slices.Contains(own, id) && !slices.Contains(found[id], process.PID) {
				found[id] = append(found[id], process.PID)
			}
		}
	}
	return found, err
}

// sighting is what the engine last showed of a project.
type sighting struct {
	// Processes has the first process of each container by its ID, or 0 if it does not run.
	Processes map[string]int
	// IsComplete is set if nothing else of the project runs, and the engine would start nothing by itself.
	IsComplete bool
}

func sight(containers []container) sighting {
	s := sighting{Processes: map[string]int{}, IsComplete: true}
	for _, c := range containers {
		s.Processes[c.ID] = c.State.PID
		isTraceable := !isRunning(c) || runsIn(c.State.PID, c.ID)
		s.IsComplete = s.IsComplete && isTraceable && !c.hasPolicy()
	}
	return s
}

// ran returns the containers that were running.
func (s sighting) ran() (ids []string) {
	for id, pid := range s.Processes {
		if pid != 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// alive counts those that still are.
func (s sighting) alive() (count int) {
	for _, id := range s.ran() {
		if runsIn(s.Processes[id], id) {
			count++
		}
	}
	return count
}

// termTime is how long the containers have to exit without the engine, as by Docker's default.
const termTime = 10 * time.Second

// end ends all processes of the containers.
func (s sighting) end(ctx context.Context) error {
	for _, id := range s.ran() {
		if runsIn(s.Processes[id], id) {
			_ = unix.Kill(s.Processes[id], unix.SIGTERM) // It may have just ended.
		}
	}
	killAt := time.Now().Add(termTime)
	for {
		all, err := containerProcesses()
		if err != nil {
			return err
		}
		var left []int
		for id := range s.Processes {
			left = append(left, all[id]...)
		}
		if left == nil {
			return nil
		}
		for _, pid := range left {
			if time.Now().After(killAt) {
				_ = unix.Kill(pid, unix.SIGKILL) // The next search shows the result.
			}
		}
		if !cadence.Sleep(ctx, pollPause) {
			return errors.New("processes of its containers have survived SIGKILL")
		}
	}
}

// hasNoContainers reports whether no container of any project runs on this host.
func hasNoContainers() bool {
	all, err := containerProcesses()
	return err == nil && len(all) == 0
}
