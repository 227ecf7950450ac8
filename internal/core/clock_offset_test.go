package core

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
)

func TestADelayIsNoClockOffset(t *testing.T) {
	for _, c := range []struct{ delay, offset, want time.Duration }{
		{0, time.Minute, time.Minute},
		{33 * time.Second, 0, 0},
		{33 * time.Second, -time.Hour, -time.Hour},
		{30 * time.Second, time.Minute, 30 * time.Second},
	} {
		var k lease
		asked := time.Unix(1_700_000_000, 0)
		k.compareClocks(&event.LeaseMessage{Wall: asked.Add(c.offset)}, event.Time{Boot: c.delay, Wall: asked.Add(c.delay)})
		if k.clockOffset != c.want {
			t.Errorf("%v: the offset is %v", c, k.clockOffset)
		}
	}
}
