package cluster

import (
	"fmt"
	"slices"
)

// Without a fencing policy, a DRBD primary confirms writes before anybody knows that its peer lacks them.
// Its loss therefore places the constraint that DRBD's handler would have placed (SAFETY.md#volumes).

// WaitsForDRBDPrimary reports whether a mirror does not fail over by itself, for lack of a fencing policy.
func WaitsForDRBDPrimary(s *State, mirror DRBDMirror) bool {
	lacksPolicy := func(m Member) bool { return DRBDOn(&m, mirror.Resource).NoPolicy }
	return mirror.NeedsPolicy() && slices.ContainsFunc(s.Members, lacksPolicy)
}

// NeedsPolicy reports whether the failover of a mirror depends on DRBD's fencing policy.
func (m DRBDMirror) NeedsPolicy() bool { return m.OnePrimary && !m.AcceptsLoss }

// DRBDFencesOf returns the constraints that keep the outdated copies of a clone from promotion.
func DRBDFencesOf(c *Config, clone string) []Location {
	var fences []Location
	for _, l := range c.Locations {
		if IsDRBDFence(l) && l.Resource == clone {
			fences = append(fences, l)
		}
	}
	return fences
}

// HoldsPromotedRole reports whether a node has the grant of a primitive's promoted role.
func HoldsPromotedRole(s *State, id, node string) bool {
	for _, g := range s.GrantsOf(id) {
		if g.Role == GrantPromoted && g.HeldBy(node) {
			return true
		}
	}
	return false
}

// DRBDMirrorsLostWith returns the mirrors that the loss of a node would reserve for it.
func DRBDMirrorsLostWith(s *State, node string) []DRBDMirror {
	if s.FormatInUse() < FormatDRBDLoss {
		return nil
	}
	return slices.DeleteFunc(DRBDMirrors(s), func(mirror DRBDMirror) bool {
		return !HoldsPromotedRole(s, mirror.Resource, node) || !WaitsForDRBDPrimary(s, mirror)
	})
}

// followDRBDPrimaries reserves those mirrors for each node that an entry has lost. The state before
// the entry decides, because the end of a boot also ends its grants and reports.
func (a *applier) followDRBDPrimaries(before *State) {
	for i := range before.Members {
		was := &before.Members[i]
		if !hasFailed(was, a.s.memberAt(i, was.Name)) {
			continue
		}
		for _, mirror := range DRBDMirrorsLostWith(before, was.Name) {
			a.reserveDRBD(mirror, was.Name)
		}
	}
}

// hasFailed reports whether a member has just been lost or fenced, or has shown another boot.
func hasFailed(was, is *Member) bool {
	if is == nil {
		return false
	}
	if is.Incarnation.Boot != was.Incarnation.Boot {
		return true
	}
	return is.State != was.State && (is.State == NodeLost || is.State == NodeFenced)
}

// reserveDRBD lets only one node be promoted. That node lifts the constraint when both copies are equal.
func (a *applier) reserveDRBD(mirror DRBDMirror, node string) {
	config := a.s.Config
	if config.FindResource(mirror.Clone) == nil || DRBDFencesOf(&config, mirror.Clone) != nil {
		return
	}
	config.Locations = append(slices.Clone(config.Locations), DRBDFenceFor(mirror, node))
	note := fmt.Sprintf("only %s is sure to have the newest data of %s, because DRBD has no fencing policy", node, mirror.Clone)
	a.config(&ConfigChange{Config: config, By: "ha", Note: note})
}
