package postgres

import (
	"testing"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestTheLabelOfAnotherNodeIsOnlyInherited(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	if report := f.a.job(replication.Order{Kind: replication.Create}); report.Copy != f.a.id || report.Inherited != 0 {
		t.Errorf("with its own label, the report is %+v", report)
	}
	dir := f.a.configured().Dir
	f.must(dir.SetLabel(datadir.Label{Node: "former-name", Copy: 7}))
	if report := f.a.report(); report.Copy != 0 || report.Inherited != 7 {
		t.Errorf("after a rename, the report is %+v", report)
	}
	f.must(dir.Write(dir.Path+"/recovery.signal", nil))
	if report := f.a.report(); report.Copy != 0 || report.Inherited != 0 {
		t.Errorf("a backup may be from another cluster, but the report is %+v", report)
	}
}
