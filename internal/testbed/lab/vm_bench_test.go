package lab_test

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
)

// BenchmarkVM measures how soon the cluster has a dead guest's failure on record, and the longest
// gap between two of the guest's writes during a live migration. The guest writes every 10 ms.
func BenchmarkVM(b *testing.B) {
	l := upWithLibvirt(b, 3)
	v := l.newVM("mail")
	l.configure("", v.Resource())
	var noticed, paused []time.Duration
	for b.Loop() {
		_, target, before := l.reset(v)
		paused = append(paused, longestPause(v, func() { l.ha("resource move mail " + target) }))
		l.undisturbed(v, target, before)

		killed, err := strconv.ParseInt(l.sh(target, "pid=$("+qemuOf(v)+"); date +%s%N; kill -9 $pid"), 10, 64)
		l.must(err)
		l.restarted(v, before)
		var failure struct{ Time time.Time }
		l.must(json.Unmarshal([]byte(l.sh("host1", "ha events --json | grep 'monitor of mail failed' | tail -1")), &failure))
		noticed = append(noticed, failure.Time.Sub(time.Unix(0, killed)))
		l.ha("resource clear mail")
	}
	b.ReportMetric(0, "ns/op")
	for name, times := range map[string][]time.Duration{"noticed": noticed, "paused": paused} {
		slices.Sort(times)
		b.ReportMetric(times[len(times)/2].Seconds()*1000, name+"-median-ms")
		b.ReportMetric(times[len(times)-1].Seconds()*1000, name+"-max-ms")
	}
}

// longestPause returns the longest time for which the guest did not write during an action.
func longestPause(v *lab.VM, action func()) time.Duration {
	done, result := make(chan struct{}), make(chan time.Duration, 1)
	go func() {
		var ticks uint32
		var longest time.Duration
		for seen := time.Now(); ; {
			longest = max(longest, time.Since(seen))
			if d, _ := v.Disk(); d.Ticks != ticks {
				ticks, seen = d.Ticks, time.Now()
			}
			select {
			case <-done:
				result <- longest
				return
			case <-time.After(time.Millisecond):
			}
		}
	}()
	action()
	close(done)
	return <-result
}
