package event

import (
	"time"

	"linuxha/internal/cluster/settings"
)

// StartDelay is the configured wait before o, or before the first run of a recurring monitor.
func (o *Operation) StartDelay() time.Duration {
	const longest = 1<<31 - 1 // milliseconds, as in Pacemaker; it keeps sums of times from overflowing
	text := o.meta("start_delay")
	if text == "" {
		return 0
	}
	return time.Duration(min(max(settings.Milliseconds(text), 0), longest)) * time.Millisecond
}
