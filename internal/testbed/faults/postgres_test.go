package faults_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/tier"
)

// onTwoNodes are the rows that also run with a single replica.
var onTwoNodes = []string{"nologin", "backend-killed", "replay-paused", "locale-missing", "archive-fails-and-rebuild"}

func TestDatabaseFaults(t *testing.T) {
	tier.Release(t)
	service := postgres(t)
	for _, nodes := range []int{3, 2} {
		service := service
		service.Nodes = nodes
		for _, row := range databaseFaults {
			if nodes == 2 && !slices.Contains(onTwoNodes, row.Name) {
				continue
			}
			for _, place := range row.On {
				t.Run(fmt.Sprintf("%s.%s.%d", row.Name, place, nodes), func(t *testing.T) {
					t.Parallel()
					faults.Run(t, service, row, place, faults.Fence)
				})
			}
		}
	}
}

// The faults that need a failover get one without a fence device too.
func TestDatabaseFaultsWithoutFencing(t *testing.T) {
	tier.Release(t)
	service := postgres(t)
	service.Nodes = 3
	service.Protect = "sed -i '/^fence_device/,/^}/d' /root/cluster.hcl" +
		strings.NewReplacer("  adopt ", "  promote_after = \"sealing\"\n  adopt ", "--yes", "--yes --allow-removal").Replace(service.Protect)
	for _, row := range slices.Concat(databaseFaults, twoOfThree) {
		if row.FailsOver {
			t.Run(row.Name, func(t *testing.T) {
				t.Parallel()
				faults.Run(t, service, row, row.On[0], faults.Fence)
			})
		}
	}
}

func TestDatabaseTableIsComplete(t *testing.T) {
	var onTwo int
	for _, row := range databaseFaults {
		if len(row.On) == 0 || row.Limit != nil {
			t.Errorf("%s never runs, or is exempt from a rule", row.Name)
		}
		if slices.Contains(onTwoNodes, row.Name) {
			onTwo++
		}
	}
	if rows := len(databaseFaults); rows < 20 || onTwo < 5 {
		t.Errorf("%d rows (want 20), %d on two nodes (want 5)", rows, onTwo)
	}
}
