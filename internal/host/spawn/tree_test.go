package spawn

import "testing"

func TestParentsAreSignalledFirst(t *testing.T) {
	all := map[int]stat{}
	for pid := 20; pid > 10; pid-- { // as after the process ids have wrapped
		all[pid] = stat{pid: pid, parent: pid + 1, session: 20, state: 'S'}
	}
	members := ID{PID: 20}.membersOf(all, nil, nil)
	if len(members) != len(all) {
		t.Fatalf("%d of %d processes are members", len(members), len(all))
	}
	for i, s := range members {
		if s.pid != 20-i {
			t.Fatalf("signalled in this order: %+v", members)
		}
	}
}
