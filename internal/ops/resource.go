package ops

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// runsOn lists the nodes where a resource is active, or else those where it is starting.
func runsOn(s *cluster.State, r *cluster.Resource) []string {
	on := s.ActiveOn(r)
	if len(on) > 0 {
		return on
	}
	for _, g := range s.Grants {
		if node := g.Holders[0].Node; r.Contains(g.Resource) && !slices.Contains(on, node) {
			on = append(on, node)
		}
	}
	return on
}

// placedAs returns the clone that a resource is in, which places its instances, or else the resource.
func placedAs(cfg *cluster.Config, id string) *cluster.Resource {
	for i := range cfg.Resources {
		if top := &cfg.Resources[i]; top.Kind == cluster.Clone && top.Contains(id) {
			return top
		}
	}
	return cfg.FindResource(id)
}

func ban(c *Change) error {
	s, o := c.env.State, &c.order
	r := placedAs(&s.Config, o.Resource)
	o.Resource, c.Result.From = r.ID, runsOn(s, r)
	is := "runs"
	if s.Config.UsesVRRP(r) {
		is = "has a VRRP speaker"
	}
	if o.Promoted {
		if !r.LegacyPromotable && !s.Config.At(c.env.Now).Resource([]*cluster.Resource{r}).Promotable {
			return refusal(cluster.RefusedInvalid, "%s is not a promotable clone: omit --promoted", r.ID)
		}
		is, c.Result.From = "is promoted", s.PromotedOn(r)
	}
	if o.Node == "" {
		if len(c.Result.From) != 1 {
			return refusal(cluster.RefusedInvalid, "%s %s on %d nodes; specify the node: ha resource ban %[1]s NODE", r.ID, is, len(c.Result.From))
		}
		o.Node = c.Result.From[0]
	}
	change, err := c.setHold(cluster.Hold{Kind: cluster.HoldBan, Resource: r.ID, Node: o.Node}, true)
	if err == nil && o.Promoted {
		change.Config.Locations[len(change.Config.Locations)-1].Role = settings.RolePromoted.String()
	}
	return err
}

// keepsANode refuses a ban that takes a resource, or its promoted role, off its last node.
func keepsANode(c *Change) error {
	o, r := &c.order, c.resource()
	if o.Force || !slices.Contains(c.Result.From, o.Node) {
		return nil
	}
	if err := c.noteOutages(); err != nil {
		return err
	}
	if len(c.Result.WhyDown) > 0 { // refuseOutages has the words for these.
		return nil
	}
	if v := c.env.State.Agreed().ServiceOf(r.ID); v == nil || !slices.Contains(c.Result.Down, v.ID) {
		return c.guardStop(c.leaving(o.Node), "; to accept the outage, add --force")
	}
	why := cmp.Or(c.blameUnfitSpare(), fmt.Sprintf("'ha explain %s' shows why", r.ID))
	return unchanged(cluster.RefusedUnsafe, "no other node can run %s (%s); if that is intended, add --force", r.ID, why)
}

// placed reports whether an instance will run, in the promoted role if that is asked for.
func placed(p cluster.Placement, promoted bool) bool {
	return p.Blocked && len(p.Current) > 0 || p.Node != "" && (!promoted || p.Role == settings.RolePromoted.String())
}

func clearResource(c *Change) error {
	s, o := c.env.State, &c.order
	for _, m := range s.Moves {
		if m.ClearedBy(o.Resource, o.Node) {
			c.add(cluster.Command{MoveDone: &m})
			c.Result.Move = &m
		}
	}
	change := editing(s)
	for _, id := range []string{o.Resource, placedAs(&s.Config, o.Resource).ID} {
		c.Result.Constraints = append(c.Result.Constraints, config.ClearLocations(&change.Config, id, o.Node)...)
	}
	if len(c.Result.Constraints) > 0 {
		c.add(cluster.Command{Config: change})
	}
	c.Result.Unchanged = len(c.Request.Commands) == 0
	return nil
}

// setMeta sets a meta-attribute of the resource, or with "" removes it.
func setMeta(name, value string) func(*Change) error {
	return func(c *Change) error {
		cfg := &c.edit().Config
		r := cfg.FindResource(c.order.Resource)
		if config.SetMeta(r, name, config.ByHand(value)); name == config.TargetRole {
			for _, ip := range config.AddressesOf(cfg, r) {
				config.SetMeta(ip, name, config.ByHand(value))
			}
		}
		return nil
	}
}

// forget erases the history of resources, or only their failures.
func forget(onlyFailures bool) func(*Change) error {
	return func(c *Change) error {
		f := cluster.HistoryForget{Resource: c.order.Resource, Node: c.order.Node, Failcount: onlyFailures}
		commands, no := forgetAs(c.env.Caller, c.env.State, f)
		if no != nil {
			return no
		}
		c.add(commands...)
		c.Result.Unchanged = len(commands) == 0
		return nil
	}
}

// failing lists the resources and instances that have a failure or a fail count on record.
func failing(s *cluster.State) (names []string) {
	for i := range s.Members {
		names = append(names, cluster.FailingOn(&s.Members[i])...)
		names = append(names, cluster.FailedStarts(&s.Members[i])...)
	}
	for _, known := range s.Culprits {
		names = append(names, known.Resource)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
