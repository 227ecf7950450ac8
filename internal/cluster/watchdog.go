package cluster

import "time"

// WatchdogFeeds is how often a daemon feeds its watchdog within the timeout.
const WatchdogFeeds = 5

// DefaultWatchdogTimeout applies if the configuration has none.
const DefaultWatchdogTimeout = 5 * time.Second

// LeastWatchdogTimeout returns the dead time plus the interval of feeding, in whole seconds. With a shorter
// timeout, a host resets itself during a stall that the other nodes would have tolerated.
func LeastWatchdogTimeout(d Detection) time.Duration {
	least := d.Resolve().DeadTime * WatchdogFeeds / (WatchdogFeeds - 1)
	return (least + time.Second - 1).Truncate(time.Second)
}

// HasUnverifiedWatchdog reports whether m's watchdog counts although its options are unknown.
func HasUnverifiedWatchdog(m *Member) bool {
	return m.WatchdogTimeout > 0 && unverifiedReport.Get(m, unverifiedWatchdog)
}

// SetUnverifiedWatchdog returns the commands after which m has reported that, or has not.
func SetUnverifiedWatchdog(m *Member, unverified bool) []Command {
	return unverifiedReport.store(m, unverifiedWatchdog, unverifiedReport.Encode(unverified))
}

const unverifiedWatchdog = "watchdog"
