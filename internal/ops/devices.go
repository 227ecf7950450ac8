package ops

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// isFenceDevice reports whether r is a fence device, or contains one.
func isFenceDevice(cfg *cluster.Config, r *cluster.Resource) bool {
	return r.Agent.IsFence() ||
		slices.ContainsFunc(cfg.Templates, func(t cluster.Resource) bool { return t.ID == r.Template && t.Agent.IsFence() }) ||
		slices.ContainsFunc(r.Children, func(child cluster.Resource) bool { return isFenceDevice(cfg, &child) })
}

func namesDevice(s *cluster.State, name string) bool {
	r := s.Config.FindResource(cluster.ConfiguredID(name))
	return r != nil && isFenceDevice(&s.Config, r)
}

// limitToServices keeps operators away from fence devices: they protect everyone's data.
func limitToServices(c Caller, s *cluster.State, name string) *client.Refusal {
	if c.Role != cluster.Admin && namesDevice(s, name) {
		return c.Lacks(cluster.Admin, "an operation on the fence device "+name)
	}
	return nil
}

// forgetAs returns the commands for f. If it is for all resources, the failures of fence devices
// stay unless the caller is an admin.
func forgetAs(c Caller, s *cluster.State, f cluster.HistoryForget) (commands []cluster.Command, no *client.Refusal) {
	var failed []string
	if c.Role != cluster.Admin && f.Resource == "" {
		failed = failing(s)
	}
	isDevice := func(name string) bool { return namesDevice(s, name) }
	switch i := slices.IndexFunc(failed, isDevice); {
	case i < 0:
		return f.OfParts(s.Config.FindResource(f.Resource)), nil
	case !f.Failcount:
		return nil, c.Lacks(cluster.Admin, "a probe of all resources, while the fence device "+failed[i]+" has a failure,")
	}
	for _, name := range slices.DeleteFunc(failed, isDevice) {
		commands = append(commands, cluster.Command{Forget: &cluster.HistoryForget{Resource: name, Node: f.Node, Failcount: true}})
	}
	return commands, nil
}

// limitRequest applies the same rule to a request of log commands. It is not rewritten, so a
// cleanup of all resources is refused while a device has a failure.
func limitRequest(c Caller, s *cluster.State, r *client.Request) *client.Refusal {
	var named []string
	for _, x := range append(slices.Clip(r.Commands), cluster.Command{Forget: r.Refresh}) {
		for _, m := range []*cluster.Move{x.Move, x.MoveDone} {
			if m != nil {
				named = append(named, m.Resource)
			}
		}
		if x.Forget != nil {
			named = append(named, x.Forget.Resource)
		}
	}
	if slices.Contains(named, "") {
		named = append(named, failing(s)...)
	}
	for _, name := range named {
		if no := limitToServices(c, s, name); no != nil {
			return no
		}
	}
	return nil
}

// stopResource warns that a fence device stays in use, unlike under Pacemaker.
func stopResource(c *Change) error {
	if namesDevice(c.env.State, c.order.Resource) {
		c.Result.Problem = "only the monitor of " + c.order.Resource + " stops, and the device still fences nodes; to prevent that, remove it with 'ha config edit'"
	}
	return setMeta(config.TargetRole, "Stopped")(c)
}

// confirmRepair is a cleanup that also ends the distrust of a fence device.
func confirmRepair(c *Change) error {
	if len(c.resource().Children) > 0 {
		return refusal(cluster.RefusedInvalid, "%s is a %s; name the fence device that was repaired", c.order.Resource, c.resource().Kind)
	}
	c.add(cluster.Command{Forget: &cluster.HistoryForget{Resource: c.order.Resource, Failcount: true, Repaired: true}})
	return nil
}
