package lab

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"

	"linuxha/client"
)

// load is a program of load.go that burdens a host. It is a child of the supervisor, so
// that it can be ended at once however starved the host is.
type load struct {
	Fault
	stop    func()       // ends the program
	release func() error // gives the host its resources back
}

// startLoad starts a load in place of another of its kind.
func (h *host) startLoad(f Fault) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.running == nil:
		return fmt.Errorf("%s is off", h.Name)
	case f.Kind != Readers && h.lab.controllers == nil:
		return fmt.Errorf("%s needs the cgroup controllers for CPU, memory and I/O: create the lab as root", f.Kind)
	}
	if err := h.endLoads(f.Kind); err != nil {
		return err
	}
	l := load{Fault: f, stop: func() {}, release: func() error { return nil }}
	var err error
	switch groups := h.lab.controllers.of(h.Name); f.Kind {
	case Readers:
		socket := fmt.Sprintf("/proc/%d/root%s", h.running.init.Process.Pid, client.SocketPath("/"))
		l.stop, err = h.runLoad(nil, faceReaders, strconv.Itoa(f.Number), socket)
	case BusyCPU:
		init := h.running.init.Process.Pid
		l.release = func() error { return groups.releaseCPU(init) }
		l.stop, err = h.runLoad(func(pid int) error { return groups.shareCPU(init, pid, h.Number) }, faceSpin, strconv.Itoa(f.Number))
	case MemoryLeak:
		l.release = groups.releaseMemory
		if err = groups.limitMemory(leakAtOnce + leakRoom); err == nil {
			l.stop, err = h.runLoad(groups.joinMemory, faceLeak)
		}
	}
	if err != nil {
		return fmt.Errorf("start %s on %s: %w", f.Kind, h.Name, errors.Join(err, l.release()))
	}
	h.loads = append(h.loads, l)
	return nil
}

// runLoad starts a program of load.go, and lets it begin once confine has put it into its cgroups.
func (h *host) runLoad(confine func(pid int) error, args ...string) (stop func(), err error) {
	cmd := exec.Command(h.lab.dir.binary())
	cmd.Args, cmd.Stderr = args, os.Stderr
	cmd.Env = []string{"GODEBUG=asyncpreemptoff=1"} // The runtime is to leave spinning threads alone.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	begin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	said, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill() // It may have ended.
		_ = cmd.Wait()         // It reports the signal.
	}
	if _, err = bufio.NewReader(said).ReadString('\n'); err == nil && confine != nil {
		err = confine(cmd.Process.Pid)
	}
	if err != nil {
		stop()
		return nil, err
	}
	begin.Close()
	return stop, nil
}

// endLoads ends the host's loads of those kinds, or all. The caller holds h.mu.
func (h *host) endLoads(kinds ...FaultKind) (err error) {
	h.loads = slices.DeleteFunc(h.loads, func(l load) bool {
		if len(kinds) > 0 && !slices.Contains(kinds, l.Kind) {
			return false
		}
		l.stop()
		err = errors.Join(err, l.release())
		return true
	})
	return err
}
