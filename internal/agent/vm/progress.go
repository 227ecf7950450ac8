package vm

import (
	"fmt"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster/settings"
)

// jobStats is what libvirt reports of a migration that is under way.
type jobStats struct {
	total, remaining uint64 // bytes; both 0 until the transfer begins
	throttle         int32  // percent of CPU time that auto-converge takes from the guest
}

func (s *session) jobStats(uuid string) (stats jobStats, err error) {
	_, params, err := s.DomainGetJobStats(domainOf(uuid), 0)
	for _, p := range params {
		switch p.Field {
		case libvirt.DomainJobDataTotal:
			stats.total, _ = p.Value.I.(uint64)
		case libvirt.DomainJobDataRemaining:
			stats.remaining, _ = p.Value.I.(uint64)
		case libvirt.DomainJobAutoConvergeThrottle:
			stats.throttle, _ = p.Value.I.(int32)
		}
	}
	return stats, err
}

// progress decides when a migration has stalled. Sending data is no progress in itself, because a
// guest can dirty its memory just as fast. Progress is less left to send than ever before, or more
// throttling.
type progress struct {
	limit time.Duration
	last  time.Time // of the last progress, or the beginning
	best  jobStats
}

func (p *progress) note(now time.Time, stats jobStats) {
	if stats.total > 0 && (p.best.total == 0 || stats.remaining < p.best.remaining) {
		p.best.total, p.best.remaining, p.last = stats.total, stats.remaining, now
	}
	if stats.throttle > p.best.throttle {
		p.best.throttle, p.last = stats.throttle, now
	}
}

func (p *progress) stalled(now time.Time) error {
	if now.Sub(p.last) < p.limit {
		return nil
	}
	return fmt.Errorf("the migration made no progress for %s", settings.DurationText(p.limit))
}
