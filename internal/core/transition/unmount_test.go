package transition

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestOnlyAnUnmountMayOutlastItsTimeout(t *testing.T) {
	for agent, want := range map[cluster.Agent]bool{cluster.MountAgent: true, cluster.VolumeAgent: false} {
		l := newLeader(t, "a")
		stop := act("stop", "data", "a")
		stop.Agent, stop.Timeout = agent, 2*time.Minute
		l.begin(stop)
		l.now.Mono += time.Hour
		l.e.Tick(l.now)
		if awaited := l.e.Ordered("a", "data", "stop"); awaited != want {
			t.Errorf("after an hour, the stop of %s is awaited: %t", agent, awaited)
		}
	}
}
