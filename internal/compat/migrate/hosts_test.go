package migrate

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
)

func TestCompareHosts(t *testing.T) {
	state := &cluster.State{Members: []cluster.Member{
		{Name: "a", Links: []string{"fd00::1", "10.0.1.1:7000"}},
		{Name: "b", Links: []string{"", "10.0.1.2"}},
	}}
	views := []*client.HandoverView{
		{HAAtBoot: true, Links: map[string]string{"0": "10.0.1.1", "3": "fd00::1"}, Differences: []string{"a limit"}},
		{AtBoot: true, Links: map[string]string{"0": "10.0.1.2", "3": "fd00::2"}, Differences: []string{"a limit"}},
	}
	equal(t, compareHosts(state, []string{"a", "b"}, views),
		"b: ha does not use Corosync's link 3; run 'ha link add a=fd00::1 b=fd00::2'",
		"a: ha starts at boot and Pacemaker does not, so a crashed host would rejoin by itself; run 'systemctl disable ha'",
		"a, b: a limit",
		"b: Pacemaker starts at boot and ha does not; run 'systemctl enable ha', or the migration does")
}

func TestParkedByVersion06(t *testing.T) {
	cfg := withMaintenance(configOf(t, "cluster \"c\" { fencing = false }\n"+redis), true)
	m := &Migration{state: &cluster.State{Config: *cfg}}
	if !host.Parked(m.state) {
		t.Error("it does not count as parked")
	}
	m.record = client.HandoverRecord{Phase: string(steps.Switching), Parked: []client.ParkedSettings{{Revision: 7}}}
	if r, err := m.CheckTowards(t.Context(), steps.Migrated); err != nil || len(r.Differences) != 1 {
		t.Errorf("it would resume without fencing: %+v, %v", r, err)
	}
}
