package daemon

import (
	"errors"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/watchdog"
)

// guard does what the core wants of the watchdog.
func (l *coreRun) guard(action event.WatchdogAction) {
	switch action {
	case event.WatchdogArm:
		// When the settings change, the core may release and arm within one batch of events,
		// of which only the last action arrives here. A kernel's device opens only once.
		l.releaseWatchdog()
		l.released = false
		l.do(l.armWatchdog)
	case event.WatchdogFeed:
		device := l.watchdog.Load()
		if device == nil {
			return
		}
		if err := device.Feed(); err != nil {
			l.d.log.Error("the watchdog will reset this host", "error", err)
			l.core.Step(clock.Now(), event.WatchdogState{Armed: true, Timeout: device.Timeout(), Err: err})
		}
	case event.WatchdogRelease:
		l.released = true
		l.releaseWatchdog()
	}
}

// releaseWatchdog disarms the watchdog if it is armed.
func (l *coreRun) releaseWatchdog() {
	device := l.watchdog.Swap(nil)
	if device == nil {
		return
	}
	if err := device.Release(); err != nil {
		l.d.log.Error("the watchdog may reset this host", "error", err)
	}
}

// armWatchdog arms the configured watchdog and says what came of it.
func (l *coreRun) armWatchdog() {
	state, _ := l.d.State()
	wanted := state.Config.Watchdog
	if wanted == nil {
		l.post(event.WatchdogState{Err: errors.New("no watchdog is configured any more")})
		return
	}
	var device *watchdog.Device
	path, unverified, err := watchdog.Prepare(wanted.Device, l.d.root.softdogRecord())
	if err == nil {
		device, err = watchdog.Arm(path, wanted.Timeout)
	}
	if err != nil {
		l.d.log.Error("there is no watchdog: without quorum this host cannot reset itself", "error", err)
		l.post(event.WatchdogState{Err: err})
		return
	}
	l.watchdogUnverified.Store(unverified)
	l.watchdog.Store(device)
	l.d.log.Info("the watchdog is armed", "device", wanted.Device, "timeout", device.Timeout())
	l.post(event.WatchdogState{Armed: true, Timeout: device.Timeout()})
}
