package faults

import (
	"os"
	"os/exec"
	"syscall"

	"linuxha/internal/testbed/observer"
)

// thawAtPowerCut thaws a host's file system when the host or the test ends: a lab cannot kill a
// process that waits for it. A process outside the lab does so, even if the test is killed.
func (h hosts) thawAtPowerCut(host, mountPoint string) {
	h.run("mountpoint -q "+mountPoint, host)
	dir, err := observer.OpenOn(h.t.Context(), h.lab, host, "root"+mountPoint)
	h.must(err)
	defer dir.Close()
	thaw := exec.Command("sh", "-c", "read end; exec /sbin/fsfreeze --unfreeze /proc/self/fd/3")
	thaw.ExtraFiles, thaw.SysProcAttr = []*os.File{dir}, &syscall.SysProcAttr{Setsid: true}
	lifeline, err := thaw.StdinPipe()
	h.must(err)
	h.must(thaw.Start())
	go func() {
		defer lifeline.Close()
		_, _, _ = h.lab.Output(h.t.Context(), host, "sleep", "infinity")
	}()
	h.t.Cleanup(func() { _ = thaw.Wait() }) // it fails if the undo came first
}
