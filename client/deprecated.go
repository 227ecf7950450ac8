package client

import (
	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
)

// Some deprecated methods of State and Config need a package that their own cannot import.
func init() {
	p := &cluster.DeprecatedPlacement
	p.Alone = placement.Alone
	p.AttractsAddress = placement.AttractsAddress
	p.Config = placement.Config
	p.NodeStatus = placement.NodeStatus
	p.OfflineConfig = placement.OfflineConfig
	p.Status = placement.Status
}
