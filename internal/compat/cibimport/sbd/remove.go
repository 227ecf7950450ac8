package sbd

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// remove deletes sbd's devices, and the references to them.
func (c *converter) remove() {
	gone, remarks := prune.Agents(c.cfg, isSBD, "sbd's fence device")
	c.remarks = append(c.remarks, remarks...)
	if !slices.ContainsFunc(c.cfg.FenceDevices(), func(r *cluster.Resource) bool { return r.ID == implicitDevice }) {
		gone[implicitDevice] = true
	}
	c.removeLevels(gone)
}

// removeLevels takes sbd out of the fencing levels. The watchdog is always the last one.
func (c *converter) removeLevels(gone prune.Set) {
	all := slices.Clone(c.cfg.FencingLevels)
	isOther := func(id string) bool { return !gone[id] }
	c.cfg.FencingLevels = prune.Filter(c.cfg.FencingLevels, func(l *cluster.FencingLevel) bool {
		if !slices.ContainsFunc(l.Devices, gone.Has) {
			return true
		}
		at := "fencing_level " + l.Target + l.Pattern + l.Attribute
		l.Devices = slices.DeleteFunc(slices.Clone(l.Devices), gone.Has)
		later := slices.ContainsFunc(all, func(o cluster.FencingLevel) bool {
			return o.Target == l.Target && o.Pattern == l.Pattern && o.Attribute == l.Attribute && o.Value == l.Value &&
				o.Index > l.Index && slices.ContainsFunc(o.Devices, isOther)
		})
		switch {
		case len(l.Devices) > 0:
			c.remark(config.Differs, at, "level %d now succeeds with %s alone; check that this proves the node to be off", l.Index, strings.Join(l.Devices, ", "))
		case later:
			c.remark(config.Differs, at, "sbd was level %d, before other devices; the watchdog is the last level", l.Index)
		default:
			c.remark(config.SpelledOut, at, "level %d is not needed: the watchdog is always the last level", l.Index)
		}
		return len(l.Devices) > 0
	})
}
