package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/settings"
)

const drbdFencePrefix = "drbd-fence-by-"

// mostRemovedDRBDFences bounds State.RemovedDRBDFences.
const mostRemovedDRBDFences = 200

// DRBDFence is a constraint by which DRBD's fence-peer handler keeps an outdated replica from promotion.
type DRBDFence struct {
	Constraint Location `json:"constraint"`
	Names      []string `json:"names,omitempty"` // DRBD's own, from the parameter drbd_resource
}

// IsDRBDFence reports whether DRBD's fence-peer handler made a constraint.
func IsDRBDFence(l Location) bool { return strings.HasPrefix(l.ID, drbdFencePrefix) }

// DRBDFenceOf returns such a constraint of c, with the data that it protects.
func DRBDFenceOf(c *Config, l Location) DRBDFence {
	f := DRBDFence{Constraint: l}
	if r := c.FindResource(l.Resource); r != nil {
		f.Names = drbdNames(c, r)
	}
	return f
}

// DRBDFenceTarget returns the promotable clone that manages the data of f in c, under whatever name, or "".
func DRBDFenceTarget(c *Config, f DRBDFence) string {
	protected := func(name string) bool { return slices.Contains(f.Names, name) }
	for i := range c.Resources {
		r := &c.Resources[i]
		promotable := r.LegacyPromotable || settings.IsTrue(Value(r.Meta, settings.Promotable.Name))
		sameName := len(f.Names) == 0 && r.ID == f.Constraint.Resource
		if promotable && (sameName || slices.ContainsFunc(drbdNames(c, r), protected)) {
			return r.ID
		}
	}
	return ""
}

func drbdNames(c *Config, r *Resource) (names []string) {
	for _, p := range r.Primitives() {
		if name := c.Param(p, "drbd_resource"); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// keepDRBDFences keeps the fences whose resources a change from old has removed, until those return.
// A saved configuration cannot supply them, because it may be older than the fence.
func (a *applier) keepDRBDFences(old *Config) {
	if a.s.FormatInUse() < FormatDRBDFences {
		return
	}
	fences := slices.Clone(a.s.RemovedDRBDFences)
	for _, l := range old.Locations {
		if IsDRBDFence(l) && old.FindResource(l.Resource) != nil && a.s.Config.FindResource(l.Resource) == nil {
			fences = append(fences, DRBDFenceOf(old, l))
		}
	}
	returned := func(f DRBDFence) bool { return DRBDFenceTarget(&a.s.Config, f) != "" }
	for _, f := range fences {
		id := DRBDFenceTarget(&a.s.Config, f)
		restored := func(l Location) bool { return IsDRBDFence(l) && l.Resource == id }
		if id != "" && !slices.ContainsFunc(a.s.Config.Locations, restored) {
			text := id + " has returned without the constraint " + f.Constraint.ID + ", so an outdated replica can be promoted"
			a.event(Event{Kind: "config", Severity: "warning", Resource: id, Text: text})
		}
	}
	fences = slices.DeleteFunc(fences, returned)
	a.s.RemovedDRBDFences = fences[max(0, len(fences)-mostRemovedDRBDFences):]
}
