package sim

import (
	"time"

	"linuxha/internal/cluster"
)

// In a world whose volume has promote_after, these resources and the address move with the volume.
const (
	volumeMount   = "p-mount"
	volumeService = "p-service"
)

func (s *Shape) sealsVolume() bool { return s.Volume && s.PromoteAfter != "" }

// withSealing gives the volume of a world promote_after, and the world what that needs.
func (s *Shape) withSealing() {
	s.PromoteAfter, s.Watchdog = cluster.AfterSealing, true
	if s.NoQuorum != "fence" {
		s.NoQuorum = ""
	}
	if s.Nodes == 2 && !s.Tiebreaker {
		s.Nodes, s.Witness = 3, true
	}
	if s.rand(72).IntN(2) == 0 {
		s.Resources, s.Group, s.Migrate = 1, 0, false
	}
}

// configureSealing adds a mount of the volume, a service with its data there, and the service's address.
func configureSealing(c *cluster.Config) {
	mount, service := primitive(volumeMount), primitive(volumeService)
	mount.Agent = cluster.MountAgent
	mount.Params = attributes("p-mount-params", "device", cluster.VolumeDevice(volumeName), "directory", "/srv", "fstype", "ext4")
	service.Meta = attributes("p-service-meta", "data", "/srv/data")
	c.Resources = append(c.Resources, mount, service, databaseAddressResource(volumeService))
	c.Colocations = append(c.Colocations,
		cluster.Colocation{ID: "mount-with-primary", Resource: volumeMount, With: "p", WithRole: "Promoted", Score: cluster.Infinity},
		cluster.Colocation{ID: "service-with-mount", Resource: volumeService, With: volumeMount, Score: cluster.Infinity})
	c.Orders = append(c.Orders,
		cluster.Order{ID: "mount-after-promotion", First: "p", FirstAction: "promote", Then: volumeMount, ThenAction: "start"},
		cluster.Order{ID: "service-after-mount", First: volumeMount, Then: volumeService})
}

// limitOverlap permits the second instance of a revoked volume's services for one lease and one watchdog
// timeout. It takes both from the world, because the state may lack the watchdog.
func (w *World) limitOverlap(m *cluster.Member) {
	c := w.shape.config()
	span, revoked := max(c.Lease(), m.Lease)+w.shape.watchdogTimeout(), m.Incarnation
	w.after(span+span/50, func() { w.truth.Deadline(w.now, revoked.Node, revoked.Boot) })
}

// sealingKinds are those of revocationKinds that a host with a volume and a watchdog can suffer.
var sealingKinds = []string{"isolate", "isolate", "isolate one way", "pause", "kill", "stuck disk", optionRemoved}

func sealingFaults(s Shape, length time.Duration) []Fault {
	return withFaultsAtPrimary(s, length, volumeFaults(s, length), sealingKinds)
}
