package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestAReplicaThatWasWrittenByHandNeitherFollowsNorAnswers(t *testing.T) {
	s := serving(t, policy("abc"))
	report := s.Server("c").Inspect()
	report.Source, report.Sealed, report.ByHand = "", true, true
	report.Position.Offset += 1000
	driver := replication.Driver{Node: "c"}
	if step := driver.Next(s.Record, s.Context, report, 0); step.Order != nil || step.Problem == "" {
		t.Errorf("beside a primary: got %+v, want a problem and no order", step)
	}
	if c := driver.Next(s.Record.Close(), s.Context, report, 0).Change; c == nil || c.Data != replication.Unusable {
		t.Errorf("in a failover: got %+v, want an answer without a copy", c)
	}
}
