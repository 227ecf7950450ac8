package postgres

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestAnUnconfirmedSubscriptionIsReported(t *testing.T) {
	tier.CI(t)
	_, a := newSingleServer(t)
	a.sql(`create subscription "Erp" connection 'host=/nonexistent' publication p with (connect = false)`)
	a.sql(`alter subscription "Erp" enable`)
	a.monitorUntil(cluster.CodePromoted, replication.NotInForce, true)
	found := a.report().Found(replication.NotInForce)
	if !strings.Contains(found.Text, `subscription "Erp" in database "postgres"`) {
		t.Fatalf("got %+v", found)
	}
	_, command, _ := strings.Cut(found.Hint, ": ")
	a.sql(command)
	a.monitorUntil(cluster.CodePromoted, replication.NotInForce, false)
}
