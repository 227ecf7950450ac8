package cluster_test

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/policy/placement"
)

func init() {
	cluster.Above.Apply, cluster.Above.Config, cluster.Above.Status = history.Apply, placement.Config, placement.Status
}
