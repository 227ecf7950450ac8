package config

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// vms refuses the settings under which a guest could run twice on its disks, or not shut down.
func (v *validator) vms() {
	options := v.cfg.At(time.Time{})
	v.cfg.EachVM(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		at := title(r)
		if path[0].Kind == cluster.Clone {
			v.add(at, "agent", "write one resource for each guest", "a guest cannot be in a clone (%s): all instances would use the same disks", path[0].ID)
		}
		if requires := options.Resource(path).Requires; requires == settings.RequireNothing || requires == settings.RequireQuorum {
			v.add(at, "meta", `set meta = { requires = "fencing" }`, "a guest requires fencing: with requires = %q it could start while a lost node still runs it", requires)
		}
		if slices.Contains(options.OnFail(r, "stop"), settings.FailIgnore) {
			v.add(at, "", `set on_fail = "fence" or "block" in op "stop"`, "a guest cannot ignore a failed stop: it could then run on two nodes")
		}
		_, params := v.cfg.ParamsOf(r)
		if slices.ContainsFunc(params, func(p cluster.NVPair) bool { return p.Name == cluster.ShutdownTimeoutParam && p.File != "" }) {
			v.add(at, ParamMember(cluster.ShutdownTimeoutParam), "write the duration itself", "shutdown_timeout cannot be a file: the timeout of the stop depends on it")
		}
		limit, _ := options.Timeout(r, "stop")
		if needed := v.cfg.VMTimeout(r, "stop"); limit < needed {
			v.add(at, "", "remove the timeout, or lower shutdown_timeout",
				"the stop's timeout is %s, but shutdown_timeout and powering off need %s", settings.DurationText(limit), settings.DurationText(needed))
		}
	})
}

// WithAllVMs adds all guests to some uses if one is among them, since nodes compare their definitions.
func WithAllVMs(some, all []Use) []Use {
	isVM := func(u Use) bool { return u.Agent == cluster.VMAgent }
	if !slices.ContainsFunc(some, isVM) {
		return some
	}
	others := slices.DeleteFunc(slices.Clone(some), isVM)
	return append(others, slices.DeleteFunc(slices.Clone(all), func(u Use) bool { return !isVM(u) })...)
}

// CheckLiveMigration remarks on guests that start after a resource that has to stop when it moves.
func CheckLiveMigration(cfg *cluster.Config) (out []Problem) {
	cfg.EachVM(func(path []*cluster.Resource) {
		guest := path[len(path)-1]
		for _, id := range startsBefore(cfg, guest.ID) {
			cloned := slices.ContainsFunc(cfg.Resources, func(top cluster.Resource) bool { return top.Kind == cluster.Clone && top.Contains(id) })
			if r := cfg.FindResource(id); r != nil && r.Kind == cluster.Primitive && !cloned && !cfg.IsVM(r) {
				out = append(out, Problem{
					At: title(guest), Remark: true, Text: "it is rebooted, not migrated, whenever " + id + " moves, because it starts after that",
					Hint: "for live migration, use a colocation without an order or group, or make " + id + " a clone",
				})
				return
			}
		}
	})
	return out
}
