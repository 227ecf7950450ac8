package clock

import (
	"fmt"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Alarm is a descriptor that becomes readable at a time on the monotonic clock.
type Alarm int

// NewAlarm returns one that is not set.
func NewAlarm() (Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return -1, fmt.Errorf("make a timer: %w", err)
	}
	return Alarm(fd), nil
}

// Set replaces the time, without waking whoever waits for it; 0 is never.
func (a Alarm) Set(at time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(at))}
	unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(a), unix.TFD_TIMER_ABSTIME, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

// rang tells, once, that the time has come.
func (a Alarm) rang() bool {
	var count uint64
	_, _, err := unix.RawSyscall(unix.SYS_READ, uintptr(a), uintptr(unsafe.Pointer(&count)), unsafe.Sizeof(count))
	return err == 0
}

// Timer is an Alarm for a goroutine. A timer of the Go runtime is up to a millisecond
// late and wakes two threads; this one is on time and wakes one.
type Timer struct {
	Alarm
	file *os.File
}

// NewTimer returns one that is not set.
func NewTimer() (*Timer, error) {
	alarm, err := NewAlarm()
	if err != nil {
		return nil, err
	}
	return &Timer{Alarm: alarm, file: os.NewFile(uintptr(alarm), "timer")}, nil
}

// Run calls ring whenever the time has come, until Close. That time may just have been replaced.
func (t *Timer) Run(ring func()) {
	raw, _ := t.file.SyscallConn()           // fails only without a file
	_ = raw.Read(func(uintptr) (done bool) { // ends by Close
		if t.rang() {
			ring()
		}
		return false
	})
}

// Close ends the timer, and waits for a running call of Run's function.
func (t *Timer) Close() { t.file.Close() }
