package balancer

import "testing"

func TestAPathChangesOnlyAfterSeveralProbes(t *testing.T) {
	const probes, want = "xx.xxxx.x..", ".....LLLLL." // x: no answer
	var p path
	for i := range probes {
		if p.add(probes[i] == 'x'); p.lost != (want[i] == 'L') {
			t.Errorf("after %q it is lost: %t", probes[:i+1], p.lost)
		}
	}
}
