// Package disktest finds out whether the disks of a database complete writes. A worker process makes
// them, because a process with a thread in uninterruptible I/O can neither exit nor exec.
package disktest

import (
	"encoding/json"
	"log/slog"
	"os"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/datadir"
)

const (
	interval = 1900 * time.Millisecond // so that every other inspection begins a test
	// linger is how long an unused worker stays. A failover should not compete with the start of one.
	linger = 15 * time.Second
)

// Tester runs one test at a time. Its zero value is ready, and no method waits for a disk.
type Tester struct {
	mu      sync.Mutex
	worker  *os.File
	retire  *time.Timer
	began   time.Time
	pending bool
	status  Status
}

// Status is what the tests have shown.
type Status struct {
	Waiting  time.Duration // for how long the current test has run; 0: there is none
	Began    time.Time     // of that test
	Dir      string        // where it waits
	Passed   bool          // the last test that has ended
	Failure  string        // the error of that test,
	FailedIn string        // and its directory
}

// Status returns what is known now.
func (t *Tester) Status() Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	status := t.status
	if t.pending {
		status.Waiting, status.Began = max(time.Since(t.began), 1), t.began
	}
	return status
}

// Test begins a test if one is due.
func (t *Tester) Test(dir datadir.Dir, log *slog.Logger) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pending || time.Since(t.began) < interval {
		return
	}
	if t.retire != nil {
		t.retire.Stop()
	}
	t.pending, t.began, t.status.Dir = true, time.Now(), dir.Path
	worker := t.worker
	t.worker = nil
	go func() {
		var status Status
		var err error
		if worker == nil {
			worker, err = workerProgram.Start()
		}
		if err == nil {
			status, err = t.run(worker, dir)
		}
		if err != nil { // that shows nothing about the disks
			log.Warn("cannot test the database's disks", "error", err)
			worker.Close()
			worker = nil
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		t.pending, t.status, t.worker, t.retire = false, status, worker, time.AfterFunc(linger, t.Release)
	}()
}

func (t *Tester) run(worker *os.File, dir datadir.Dir) (Status, error) {
	if err := json.NewEncoder(worker).Encode(dir); err != nil {
		return Status{}, err
	}
	for replies := json.NewDecoder(worker); ; {
		var p progress
		switch err := replies.Decode(&p); {
		case err != nil:
			return Status{}, err
		case p.Error != "":
			return Status{Failure: p.Error, FailedIn: t.Status().Dir}, nil
		case p.Dir == "":
			return Status{Passed: true}, nil
		}
		t.mu.Lock()
		t.status.Dir = p.Dir
		t.mu.Unlock()
	}
}

// Release ends an idle worker.
func (t *Tester) Release() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.worker != nil {
		t.worker.Close()
		t.worker = nil
	}
}
