package ops

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/redact"
)

// LimitToOperator refuses a request of log commands that is more than an operator may send. It
// names what is allowed, so that whatever is added to requests later is for admins. Only older
// clients need it: the role of an order is in the table.
func LimitToOperator(c Caller, state *cluster.State, r *client.Request) *client.Refusal {
	if !reflect.DeepEqual(*r, client.Request{By: r.By, Commands: r.Commands, Barrier: r.Barrier, Refresh: r.Refresh}) {
		return c.Lacks(cluster.Admin, "this request")
	}
	for _, x := range r.Commands {
		if x != (cluster.Command{Move: x.Move, MoveDone: x.MoveDone, Forget: x.Forget, Config: x.Config}) {
			return c.Lacks(cluster.Admin, "this request")
		}
		if x.Config == nil {
			continue
		}
		if x.Config.Base != 0 && x.Config.Base != state.Revision {
			return ChangedMeanwhile(cluster.RefusedConflict, state)
		}
		cfg, ok := Switched(c, state, &x.Config.Config)
		if !ok || !reflect.DeepEqual(*x.Config, cluster.ConfigChange{Base: x.Config.Base, Config: x.Config.Config, By: x.Config.By, Note: x.Config.Note, Deadline: x.Config.Deadline}) {
			return c.Lacks(cluster.Admin, "this change of the configuration")
		}
		*x.Config = cluster.ConfigChange{Base: state.Revision, Config: *cfg, Deadline: x.Config.Deadline}
	}
	return limitRequest(c, state, r)
}

// switchValues are what standby, maintenance and their like can be set to.
var switchValues = []string{"", "true", "false", "on", "off", "yes", "no", "started", "stopped", "promoted", "unpromoted", "master", "slave"}

// Switched returns the running configuration with its switches and bans as in wanted, which comes
// from somebody who does not see secrets, and whether wanted differs in nothing else. No
// other part of wanted gets into the result: an agent's parameters would run as root.
func Switched(c Caller, state *cluster.State, wanted *cluster.Config) (*cluster.Config, bool) {
	referred := map[string]bool{} // a switch must not take an id by which parameters get their value
	cfg := redact.Clone(&state.Config, func(part any) {
		if p, is := part.(*cluster.NVPair); is && p.Ref != "" {
			referred[p.Ref] = true
		}
	})
	take := func(is, want []cluster.AttrSet, set func(string, cluster.NVPair), names ...string) {
		for _, name := range names {
			if p := pairOf(want, name); p != pairOf(is, name) && !referred[p.ID] && slices.Contains(switchValues, strings.ToLower(p.Value)) {
				set(name, cluster.NVPair{ID: p.ID, Value: p.Value})
			}
		}
	}
	take(cfg.Options, wanted.Options, func(name string, p cluster.NVPair) { config.SetOption(cfg, name, p) }, config.MaintenanceMode)
	for _, m := range state.Members {
		take(attributesOf(cfg, m.Name), attributesOf(wanted, m.Name), func(name string, p cluster.NVPair) { config.SetNode(cfg, m.Name, name, p) },
			config.Standby, config.Maintenance)
	}
	var walk func(is, want []cluster.Resource)
	walk = func(is, want []cluster.Resource) {
		for i := range min(len(is), len(want)) {
			if r := &is[i]; !isFenceDevice(cfg, r) { // to stop one takes protection away
				take(r.Meta, want[i].Meta, func(name string, p cluster.NVPair) { config.SetMeta(r, name, p) }, config.TargetRole, config.Managed, config.Maintenance)
			}
			walk(is[i].Children, want[i].Children)
		}
	}
	walk(cfg.Resources, wanted.Resources)
	takeBans(state, cfg, wanted)
	made, _ := json.Marshal(c.Sees(cfg)) // both have come as JSON
	asked, _ := json.Marshal(wanted)
	return cfg, bytes.Equal(made, asked)
}

// takeBans gives cfg the locations of wanted, if they differ only by plain bans that were
// added, and by what 'ha resource clear' removes.
func takeBans(state *cluster.State, cfg, wanted *cluster.Config) {
	byCommand := func(l cluster.Location) bool {
		r := cfg.FindResource(l.Resource)
		return (strings.HasPrefix(l.ID, "cli-ban-") || strings.HasPrefix(l.ID, "cli-prefer-")) && r != nil && !isFenceDevice(cfg, r)
	}
	same := func(a, b cluster.Location) bool { return reflect.DeepEqual(a, b) }
	others := func(c *cluster.Config) []cluster.Location {
		return slices.DeleteFunc(slices.Clone(c.Locations), byCommand)
	}
	if !slices.EqualFunc(others(cfg), others(wanted), same) {
		return
	}
	for _, l := range wanted.Locations {
		hold, _ := l.Ban()
		plain := state.Member(l.Node) != nil && slices.Contains([]string{"", settings.RoleStarted.String(), settings.RolePromoted.String()}, l.Role) &&
			same(l, cluster.Location{ID: hold.Constraint(), Resource: l.Resource, Node: l.Node, Score: "-INFINITY", Role: l.Role})
		if byCommand(l) && !plain && !slices.ContainsFunc(cfg.Locations, func(old cluster.Location) bool { return same(l, old) }) {
			return
		}
	}
	cfg.Locations = wanted.Locations
	if !reflect.DeepEqual(cfg.Tags, wanted.Tags) {
		config.MarkLocations(cfg, func(l *cluster.Location) bool {
			return byCommand(*l) && slices.ContainsFunc(wanted.Tags, func(t cluster.Tag) bool { return t.ID == cluster.ByHandTag && slices.Contains(t.References, l.ID) })
		})
	}
}

// pairOf returns the first pair of a name that counts without a condition.
func pairOf(sets []cluster.AttrSet, name string) cluster.NVPair {
	for _, set := range sets {
		if at := slices.IndexFunc(set.Pairs, func(p cluster.NVPair) bool { return p.Name == name }); at >= 0 && set.Rule == nil {
			return set.Pairs[at]
		}
	}
	return cluster.NVPair{}
}

func attributesOf(cfg *cluster.Config, node string) []cluster.AttrSet {
	if at := slices.IndexFunc(cfg.Nodes, func(n cluster.Node) bool { return strings.EqualFold(n.Name, node) }); at >= 0 {
		return cfg.Nodes[at].Attributes
	}
	return nil
}

// ChangedMeanwhile refuses a change that is based on an earlier revision.
func ChangedMeanwhile(kind cluster.RefusalKind, state *cluster.State) *client.Refusal {
	return refusal(kind, "the configuration has changed in the meantime, and is at revision %d: review it and try again", state.Revision)
}
