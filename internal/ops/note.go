package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// mostNoted is how many changes of one configuration the event log names.
const mostNoted = 6

// summarise sums up in a few words what a new configuration changes, for the event log.
func summarise(old, new *cluster.Config) string {
	var out []string
	old, out = noteHolds(old, new)
	for _, c := range config.Diff(old, new) {
		switch {
		case c.What == "reordered":
			out = append(out, "the order of blocks")
		case c.Kind == "node":
			out = append(out, noteNode(old, new, c))
		case c.Kind == "resource" && c.What == "changed" && onlyTarget(old, new, c.Name):
			role := cluster.Value(new.FindResource(c.Name).Meta, settings.TargetRole.Name)
			out = append(out, fmt.Sprintf("%s is to be %s", c.Name, strings.ToLower(cmp.Or(role, "started"))))
		default:
			out = append(out, strings.TrimSpace(c.Kind+" "+c.Name)+" "+c.What)
		}
	}
	if more := len(out) - mostNoted; more > 0 {
		out = append(out[:mostNoted], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(out, ", ")
}

// noteHolds tells of bans, and of the maintenance of resources, in their own words. It returns
// old with those changes made.
func noteHolds(old, new *cluster.Config) (rest *cluster.Config, out []string) {
	rest = config.Editable(old)
	was, is := old.Holds(), new.Holds()
	for _, h := range slices.Concat(was, is) {
		begins := slices.Contains(is, h)
		if begins == slices.Contains(was, h) || h.Resource == "" && h.Node != "" {
			continue
		}
		config.SetHold(rest, h, begins)
		if begins {
			out = append(out, h.String()+" begins")
		} else {
			out = append(out, h.String()+" ends")
		}
	}
	return rest, out
}

// noteNode tells of standby and maintenance in their own words.
func noteNode(old, new *cluster.Config, c config.Change) string {
	var out []string
	for _, mode := range []string{config.Standby, config.Maintenance} {
		h := cluster.Hold{Kind: cluster.HoldKind(mode), Node: c.Name}
		was, is := old.Has(h), new.Has(h)
		switch {
		case is && !was:
			out = append(out, c.Name+" in "+mode)
		case was && !is:
			out = append(out, c.Name+" out of "+mode)
		}
	}
	if len(out) == 0 {
		return "node " + c.Name + " " + c.What
	}
	return strings.Join(out, ", ")
}

// onlyTarget tells whether a resource differs by its target role alone.
func onlyTarget(old, new *cluster.Config, id string) bool {
	was, is := old.FindResource(id), new.FindResource(id)
	if was == nil || is == nil || cluster.Value(was.Meta, settings.TargetRole.Name) == cluster.Value(is.Meta, settings.TargetRole.Name) {
		return false
	}
	same := func(r *cluster.Resource) string {
		one := cluster.Config{Resources: []cluster.Resource{*r}}
		one.Resources[0].Meta = nil
		for _, set := range r.Meta {
			set.Pairs = without(set.Pairs, settings.TargetRole.Name)
			if len(set.Pairs) > 0 {
				one.Resources[0].Meta = append(one.Resources[0].Meta, set)
			}
		}
		return string(config.Format(&one))
	}
	return same(was) == same(is)
}

func without(pairs []cluster.NVPair, name string) (out []cluster.NVPair) {
	for _, p := range pairs {
		if p.Name != name {
			out = append(out, p)
		}
	}
	return out
}
