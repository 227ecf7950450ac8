package cluster_test

import (
	"linuxha/internal/cluster"
	"linuxha/internal/history"
)

func init() {
	cluster.Above.Apply = history.Apply
}
