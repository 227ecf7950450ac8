package migrate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/cibimport"
	"linuxha/internal/config"
)

// pairs returns the values that depend on no rule.
func pairs(sets []cluster.AttrSet) (out []cluster.NVPair) {
	for _, s := range sets {
		if s.Rule == nil {
			out = append(out, s.Pairs...)
		}
	}
	return out
}

// updates returns the changes that turn the attributes have into want. An empty value is a deletion.
func updates(have, want []cluster.NVPair) (out []cluster.NVPair) {
	old, next := map[string]string{}, map[string]string{}
	for _, p := range slices.Backward(have) { // the first of a name counts
		old[p.Name], next[p.Name] = p.Value, ""
	}
	for _, p := range slices.Backward(want) {
		next[p.Name] = p.Value
	}
	for _, name := range slices.Sorted(maps.Keys(next)) {
		if next[name] != old[name] && !cibimport.Bookkeeping(name) {
			out = append(out, cluster.NVPair{Name: name, Value: next[name]})
		}
	}
	return out
}

func transient(status *cluster.Status, node string) []cluster.NVPair {
	if i := slices.IndexFunc(status.Nodes, func(n cluster.NodeStatus) bool { return n.Name == node }); i >= 0 {
		return pairs(status.Nodes[i].Attributes)
	}
	return nil
}

func permanent(cfg *cluster.Config, node string) []cluster.NVPair {
	if n := cfg.FindNode(node); n != nil {
		return pairs(n.Attributes)
	}
	return nil
}

func ticketIn(status *cluster.Status, id string) cluster.Ticket {
	for _, t := range status.Tickets {
		if t.ID == id {
			return cluster.Ticket{ID: id, Granted: settings.IsTrue(t.Granted), Standby: settings.IsTrue(t.Standby)}
		}
	}
	return cluster.Ticket{ID: id}
}

// toHA returns the commands that give ha Pacemaker's transient attributes and tickets.
func toHA(status *cluster.Status, state *cluster.State) (commands []cluster.Command) {
	for _, m := range state.Members {
		for _, p := range updates(m.Attributes, transient(status, m.Name)) {
			commands = append(commands, cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: p.Name, Value: p.Value, Delete: p.Value == ""}})
		}
	}
	var ids []string
	for _, t := range status.Tickets {
		ids = append(ids, t.ID)
	}
	for _, t := range state.Tickets { // of an earlier attempt
		ids = append(ids, t.ID)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		commands = append(commands, cluster.Command{Ticket: new(ticketIn(status, id))})
	}
	return commands
}

// toPacemaker returns the command lines that give Pacemaker the attributes and tickets that it lacks.
// With stale ones it could promote a replica that is behind.
func toPacemaker(state *cluster.State, s *snapshot) (lines [][]string) {
	set := func(p cluster.NVPair, where ...string) {
		change := "--update=" + p.Value
		if p.Value == "" {
			change = "--delete"
		}
		lines = append(lines, slices.Concat([]string{"crm_attribute"}, where, []string{"--name=" + p.Name, change}))
	}
	for _, m := range state.Members {
		for _, p := range updates(permanent(&s.Config, m.Name), permanent(&state.Config, m.Name)) {
			set(p, "--node="+m.Name, "--lifetime=forever")
		}
		for _, p := range updates(transient(&s.Status, m.Name), m.Attributes) {
			set(p, "--node="+m.Name, "--lifetime=reboot")
		}
	}
	sets := map[string]string{}
	properties := func(cfg *cluster.Config) (out []cluster.NVPair) {
		for _, r := range config.AgentRecords(cfg) {
			if r.Property != "" {
				out, sets[r.Property] = append(out, cluster.NVPair{Name: r.Property, Value: r.Value}), cmp.Or(sets[r.Property], r.Set)
			}
		}
		return out
	}
	for _, p := range updates(properties(&s.Config), properties(&state.Config)) {
		set(p, "--type=crm_config", "--set-name="+cmp.Or(sets[p.Name], "cib-bootstrap-options"))
	}
	for _, t := range state.Tickets {
		have := ticketIn(&s.Status, t.ID)
		if have.Granted != t.Granted {
			lines = append(lines, []string{"crm_ticket", "--force", "--ticket=" + t.ID, map[bool]string{true: "--grant", false: "--revoke"}[t.Granted]})
		}
		if have.Standby != t.Standby {
			lines = append(lines, []string{"crm_ticket", "--ticket=" + t.ID, map[bool]string{true: "--standby", false: "--activate"}[t.Standby]})
		}
	}
	return lines
}

// isOverride reports whether a block is the constraint of a move or ban.
func isOverride(title string) bool {
	return strings.HasPrefix(title, "location cli-prefer-") || strings.HasPrefix(title, "location cli-ban-")
}

// clearInPacemaker returns the command lines that delete the imported moves and bans that have been
// cleared since. With them, Pacemaker would move the services back.
func clearInPacemaker(imported map[string]string, cfg *cluster.Config, s *snapshot) (lines [][]string) {
	now := blocks(cfg)
	for _, l := range s.Config.Locations {
		title := "location " + l.ID
		if isOverride(title) && imported[title] != "" && now[title] == "" {
			element := cib.NewTree("rsc_location", "id", l.ID)
			lines = append(lines, []string{"cibadmin", "--delete", "--scope=constraints", "--xml-text=" + strings.TrimSpace(element.String())})
		}
	}
	return lines
}

// blocks returns the digests of what an administrator has configured, by the blocks' titles.
func blocks(cfg *cluster.Config) map[string]string {
	cfg = config.WithoutAgentRecords(withMaintenance(cfg, false))
	for i := range cfg.Nodes { // toPacemaker hands these back
		cfg.Nodes[i].Attributes = slices.DeleteFunc(slices.Clone(cfg.Nodes[i].Attributes), func(s cluster.AttrSet) bool { return s.Rule == nil })
	}
	cfg.Nodes = slices.DeleteFunc(cfg.Nodes, func(n cluster.Node) bool { return config.Silent(&n) })
	out := map[string]string{}
	for _, o := range config.Objects(cfg) {
		title := strings.TrimSpace(o.Kind + " " + o.Name)
		out[title] = fmt.Sprintf("%x", sha256.Sum256([]byte(out[title]+o.Text)))
	}
	return out
}

func changedBlocks(then, now map[string]string) (out []string) {
	for title, digest := range now {
		if then[title] == "" {
			out = append(out, title+" was added")
		} else if then[title] != digest {
			out = append(out, title+" was changed")
		}
	}
	for title := range then {
		if now[title] == "" && !isOverride(title) {
			out = append(out, title+" was removed")
		}
	}
	slices.Sort(out)
	return out
}
