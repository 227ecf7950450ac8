package cibimport

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// disabledDevices removes the devices that Pacemaker's fencer does not offer. ha uses every configured one.
func (c *converter) disabledDevices(removed *cluster.Config) {
	options, disabled := c.cfg.At(time.Time{}), prune.Set{}
	for _, p := range c.primitives() {
		if !c.agent(p).IsFence() {
			continue
		}
		r, at := p.primitive(), c.title(p)
		switch banned, certain := c.bannedFrom(p); {
		case c.hasConditionalRole(p):
			c.remark(config.Differs, at, "a rule sets its target-role; ha fences with it even while it is stopped")
		case options.Resource(p).Target == settings.RoleStopped:
			disabled[r.ID] = true
			c.remark(config.SpelledOut, at, "it is disabled, so it is not configured: ha would fence even with a stopped device")
		case !certain:
			c.remark(config.Differs, at, "a location rule decides which nodes may call it; under ha, every node may")
		case len(banned) > 0 && len(banned) == len(c.nodes()):
			disabled[r.ID] = true
			c.remark(config.LeftOut, at, "no node may run it, so Pacemaker never fences with it")
		default:
			banned = slices.DeleteFunc(banned, func(node string) bool { return c.cfg.Bans(r.ID, node) }) // ha honours those
			canFence := fencesafety.CanFence(c.cfg, nil, r, nil)
			isTarget := func(node string) bool { can, _ := canFence(node); return can }
			if len(banned) > 1 || len(banned) == 1 && !isTarget(banned[0]) { // a ban from its own target is customary
				c.remark(config.Differs, at, "Pacemaker does not call it from %s; under ha, every node needs its agent and access to it", strings.Join(banned, ", "))
			}
		}
	}
	if len(disabled) > 0 {
		c.removeLevels(disabled)
		if removed != nil {
			c.copyDevices(disabled, removed)
		}
		_, remarks := prune.Resources(c.cfg, func(r *cluster.Resource) bool { return disabled[r.ID] }, "a disabled fence device")
		c.remarks = append(c.remarks, remarks...)
	}
}

// copyDevices converts devices so that they need no template or parent.
func (c *converter) copyDevices(ids prune.Set, to *cluster.Config) {
	quiet := &converter{cfg: to} // their remarks concern nothing that is applied
	for _, p := range c.primitives() {
		if id := p.primitive().ID; ids[id] {
			agent, params := c.cfg.ParamsOf(p.primitive())
			device := cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent, Params: []cluster.AttrSet{{Pairs: slices.Clone(params)}}}
			quiet.secrets(path{&device})
			quiet.action(&device, "")
			to.Resources = append(to.Resources, device)
		}
	}
}

func (c *converter) hasConditionalRole(p path) bool {
	refs, sets := cluster.NewReferences(c.cfg), c.cfg.ResourceDefaults
	for _, r := range c.sources(p) {
		sets = slices.Concat(sets, r.Meta)
	}
	return slices.ContainsFunc(sets, func(s cluster.AttrSet) bool {
		set := refs.Set(&s)
		return set != nil && set.Rule != nil && settings.Says([]cluster.AttrSet{*set}, settings.TargetRole.Name)
	})
}

// removeLevels removes whole levels, since each needs all of its devices: one of two PDUs cuts no power.
// It also disables the other devices of such a level, unless a remaining one has them.
func (c *converter) removeLevels(disabled prune.Set) {
	var partners []string
	c.cfg.FencingLevels = prune.Filter(c.cfg.FencingLevels, func(l *cluster.FencingLevel) bool {
		if !slices.ContainsFunc(l.Devices, disabled.Has) {
			return true
		}
		partners = append(partners, l.Devices...)
		c.remark(config.ToMend, "fencing_level "+l.Target+l.Pattern+l.Attribute,
			"level %d has a disabled device, so it cannot succeed, and is omitted; make sure that the node has another level, or any one of its devices counts as enough", l.Index)
		return false
	})
	for _, id := range partners {
		if !disabled[id] && !slices.ContainsFunc(c.cfg.FencingLevels, func(l cluster.FencingLevel) bool { return slices.Contains(l.Devices, id) }) {
			disabled[id] = true
			c.remark(config.LeftOut, "fence_device "+id, "it is in a level with a disabled device, and must not fence alone")
		}
	}
}

// device converts or reports the settings that the two fencers read differently.
func (c *converter) device(p path) {
	r, at, agent := p.primitive(), c.title(p), c.agent(p)
	for _, source := range c.sources(p) {
		if source.Kind != cluster.Primitive && len(source.Params) > 0 {
			c.remark(config.ToMend, at, "ha fences without the parameters of %s; move them into the device", source.ID)
		} else if slices.ContainsFunc(source.Params, func(s cluster.AttrSet) bool { return s.Rule != nil }) {
			c.remark(config.ToMend, at, "ha fences without the parameters that depend on a rule; write one device for each case")
		}
	}
	switch {
	case strings.Contains(agent.Type, "/"): // the language refuses those, with advice
	case !strings.HasPrefix(agent.Type, "fence_"), agent.Type == "fence_legacy", agent.Type == "fence_pcmk":
		c.remark(config.ToMend, at, "%s works only inside Pacemaker; use the fence_* agent for the same hardware", agent.Type)
	case agent.Type == "fence_scsi" && c.cfg.Param(r, "key") == "":
		c.remark(config.Differs, at, "fence_scsi derives each node's key from the cluster's name and node list, so the keys may change; "+
			"stop the services for the migration, and clear the disks' registrations")
	}
	c.action(r, at)
}

// action converts the parameter of that name, which Pacemaker takes as the replacement for reboot and off.
func (c *converter) action(r *cluster.Resource, at string) {
	action := c.cfg.Param(r, "action")
	if action == "" || action == "reboot" {
		return
	}
	for _, replaced := range []string{"reboot", "off"} {
		if name := "pcmk_" + replaced + "_action"; replaced != action && c.cfg.Param(r, name) == "" {
			r.Params = append(r.Params, cluster.AttrSet{ID: r.ID + "-" + replaced, Pairs: []cluster.NVPair{{Name: name, Value: action}}})
			c.remark(config.SpelledOut, at, "action=%s becomes %s, as in Pacemaker", action, name)
		}
	}
}
