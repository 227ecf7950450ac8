package agent

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
)

// TestForkFails runs in a process of its own, as an ordinary user: root ignores RLIMIT_NPROC.
func TestForkFails(t *testing.T) {
	if os.Getenv("HA_TEST_FORK") == "" {
		c := exec.Command("/proc/self/exe", "-test.run=^TestForkFails$", "-test.v")
		c.Env, c.Dir = append(os.Environ(), "HA_TEST_FORK=1", "TMPDIR=/tmp"), "/"
		if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), "PASS: TestForkFails") {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	if os.Getuid() == 0 {
		if err := syscall.Setuid(65534); err != nil {
			t.Fatal(err)
		}
	}
	f := newFixture(t)
	agent := f.ocf("exit 0")
	spareThreads(32) // the limit counts threads too, and the Go runtime cannot do without
	var usual unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NPROC, &usual); err != nil {
		t.Fatal(err)
	}
	limit := func(processes uint64) {
		if err := unix.Setrlimit(unix.RLIMIT_NPROC, &unix.Rlimit{Cur: processes, Max: usual.Max}); err != nil {
			t.Fatal(err)
		}
	}
	limit(0)
	patient, hasty := f.operation(agent, "stop"), f.operation(agent, "monitor")
	hasty.Timeout = 200 * time.Millisecond
	f.runner.Run(patient)
	if r := f.run(hasty); r.Status != cluster.StatusTimeout || !r.NotRun || !strings.Contains(r.Reason, "temporarily unavailable") {
		t.Errorf("at its timeout: %+v", r)
	}
	limit(usual.Cur)
	if r := f.result(patient.ID); r.Code != cluster.CodeOK || r.Status != cluster.StatusDone {
		t.Errorf("once the host can fork again: %+v", r)
	}
}

// spareThreads leaves the runtime with n idle threads.
func spareThreads(n int) {
	var locked, done sync.WaitGroup
	locked.Add(n)
	for range n {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
	runtime.GC() // stopping the world waits for threads that the runtime has requested but not yet created
}
