package cluster

import "linuxha/internal/cluster/settings"

// InMode reports whether a node is in standby or in maintenance. As in the scheduler, a transient
// attribute overrides the configuration.
func (s *State) InMode(node string, mode HoldKind) bool {
	configured, m := s.Config.setsMode(node, mode), s.Member(node)
	if m == nil || m.Attribute(string(mode)) == "" {
		return configured
	}
	if configured && s.FormatInUse() < FormatNodeModes {
		return true
	}
	return settings.IsTrue(m.Attribute(string(mode)))
}

// Standby reports whether a node is in standby.
func (s *State) Standby(node string) bool { return s.InMode(node, HoldStandby) }

// inModeForLog is InMode where the Apply of older formats reads only the configuration.
func (s *State) inModeForLog(node string, mode HoldKind) bool {
	if s.FormatInUse() < FormatNodeModes {
		return s.Config.setsMode(node, mode)
	}
	return s.InMode(node, mode)
}

// InMaintenance is InMode for a daemon's own node. Until it has joined after a boot, the log still has
// the transient attributes of the former one.
func (s *State) InMaintenance(self Incarnation) bool {
	if m := s.Member(self.Node); m != nil && m.Incarnation.Boot != self.Boot {
		return s.Config.setsMode(self.Node, HoldMaintenance)
	}
	return s.InMode(self.Node, HoldMaintenance)
}

func (c *Config) setsMode(node string, mode HoldKind) bool {
	n := c.FindNode(node)
	return n != nil && settings.IsTrue(Value(n.Attributes, string(mode)))
}
