package metrics

import (
	"linuxha/internal/cluster"
)

// site has the metrics of health checks, VRRP addresses and balancers.
func (s *scrape) site() {
	var (
		healthy = s.gauge("ha_resource_healthy", "Whether the health checks of a resource pass on a node; absent where it has none, they are paused by maintenance, or it is not known to be active or starting.", "resource", "node")
		holders = s.gauge("ha_vrrp_holders", "How many of the nodes that this node reaches, itself included, hold a VRRP address.", "resource")
		backups = s.gauge("ha_vrrp_backups", "How many of them do not hold it, and could serve it.", "resource")
		backend = s.gauge("ha_backend_state", "1 for the state of a node in the balancer of a virtual IP, such as serving, draining or unhealthy.", "resource", "node", "state")
		share   = s.gauge("ha_backend_share_ratio", "The share of a balancer's new connections that a node gets.", "resource", "node")
	)
	for _, p := range s.view.Primitives {
		if len(s.state.Config.ChecksOf(p.Configured)) > 0 {
			for _, node := range s.view.CheckedOn(p) {
				if passes := !s.view.State.Finding(s.view.State.Member(node), p.ID).Withdrawn(); !passes || !p.Maintenance && !s.view.Member(node).Maintenance {
					healthy(truth(passes), p.ID, node)
				}
			}
		}
		if p.Takeover == cluster.TakeoverVRRP {
			holders(float64(len(s.view.Holders(p.ID))), p.ID)
			backups(float64(len(p.Backups)), p.ID)
		}
		for _, b := range p.Backends {
			backend(1, p.ID, b.Node, b.State)
			share(float64(b.Share)/100, p.ID, b.Node)
		}
	}
}
