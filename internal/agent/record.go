package agent

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/records"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// record is what is on file of an operation or fence call while it is in flight.
type record struct {
	Operation *event.Operation `json:"operation,omitempty"`
	Fence     string           `json:"fence,omitempty"`  // a fence call: action and target
	Failed    bool             `json:"failed,omitempty"` // an active resource's start did not succeed
	Before    bool             `json:"before,omitempty"` // it was, or may have been, active before that start
	Answer    *int             `json:"answer,omitempty"` // the code with which its agent last found it working
	Boot      string           `json:"boot"`
	Process   *spawn.ID        `json:"process,omitempty"`  // nil: nothing outside the daemon
	Deadline  time.Duration    `json:"deadline,omitempty"` // on the boot-time clock; that of the operation's time-out
	Begun     time.Duration    `json:"begun,omitempty"`    // on the same clock
	Test      bool             `json:"test,omitempty"`     // an administrator has asked for it, without a grant, and reads its output

	traced bool    // with each command in it
	ended  *ending // of the program that the previous daemon started for it
}

// inFlight returns the record of an operation that begins now.
func (r *Runner) inFlight(op event.Operation) *record {
	now := bootClock()
	return &record{Operation: &op, Boot: r.o.Boot, Begun: now, Deadline: now + op.Timeout}
}

// check refuses what belongs to another boot, and what makes no sense.
func (rec *record) check(boot string) error {
	switch {
	case (rec.Operation == nil) == (rec.Fence == ""):
		return errors.New("it is neither of an operation nor of a fence call")
	case rec.Boot != boot:
		return errors.New("it is of another boot")
	case rec.Process != nil && rec.Process.PID <= 1:
		return fmt.Errorf("process id %d", rec.Process.PID)
	}
	return nil
}

// openRecords opens a directory of records of this boot.
func openRecords(dir, boot string) (*records.Store[record], error) {
	return records.Open(dir, func(rec *record) error { return rec.check(boot) })
}

// bootClock is the time since boot, suspension included.
func bootClock() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		panic(err) // Linux has had it since 2.6.39
	}
	return time.Duration(now.Nano())
}
