package keepalived

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// merge makes one resource of the hosts' versions of a virtual router.
func (t *takeover) merge(same []*router) cluster.Resource {
	first := same[0]
	at := first.source.Position.String()
	id := t.unused(first.name)
	for _, f := range t.files() {
		if !slices.ContainsFunc(same, func(r *router) bool { return r.node == f.Node }) {
			t.remark(config.Differs, at, "%s has no instance with the router ID and address of %q; in ha every node can hold the address", f.Node, first.name)
		}
	}
	priorities, peers, sources := t.priorities(same), t.unicastPeers(same), distinct(same, func(r *router) []string { return strings.Fields(r.from) })
	for _, r := range same {
		r.params["vrrp_priority"], r.params["vrrp_source"] = priorities, strings.Join(sources, " ")
		if len(r.peers) > 0 {
			r.params["vrrp_peers"] = strings.Join(peers, " ")
		}
		if r.params["vrrp_notify"] != "" && r.name != id {
			r.params["vrrp_name"] = r.name
		}
		if !slices.Equal(r.checks, first.checks) {
			t.remark(config.LeftOut, r.source.Position.String(), "the tracked scripts of %s differ from those of %s; checks are the same on all nodes, and those of %[2]s are used", r.node, first.node)
		}
	}
	return cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: builtin.IP.Agent, Params: paramSets(id, same), Checks: first.checks}
}

// paramSets returns the parameters of the first host, and for each node a set with a rule for
// what differs there.
func paramSets(id string, same []*router) []cluster.AttrSet {
	sets := make([]cluster.AttrSet, 1+len(same))
	names := distinct(same, func(r *router) []string { return slices.Collect(maps.Keys(r.params)) })
	rank := func(name string) int {
		return slices.IndexFunc(builtin.IP.Parameters, func(p cluster.AgentParameter) bool { return p.Name == name })
	}
	slices.SortStableFunc(names, func(a, b string) int { return rank(a) - rank(b) })
	for _, name := range names {
		common := same[0].params[name]
		if slices.ContainsFunc(same, func(r *router) bool { return r.params[name] == "" }) {
			common = "" // a later set cannot unset it
		}
		if common != "" {
			sets[0].Pairs = append(sets[0].Pairs, cluster.NVPair{Name: name, Value: common})
		}
		for i, r := range same {
			if value := r.params[name]; value != common {
				sets[1+i].Pairs = append(sets[1+i].Pairs, cluster.NVPair{Name: name, Value: value})
			}
		}
	}
	for i, r := range same {
		sets[1+i].ID = id + "-on-" + r.node
		sets[1+i].Rule, _ = config.ParseRule(`node eq "` + r.node + `"`) // Read has checked the name
	}
	return slices.DeleteFunc(sets, func(s cluster.AttrSet) bool { return len(s.Pairs) == 0 })
}

// priorities returns vrrp_priority. A node whose file is not known gets no more than any other.
func (t *takeover) priorities(same []*router) string {
	others, text := 254, ""
	for _, r := range same {
		others = min(others, r.priority)
		text += fmt.Sprintf(" %s=%d", r.node, r.priority)
	}
	if r := same[0]; len(t.Peers) == 0 {
		kind := config.SpelledOut
		if r.master {
			others = max(others-1, 2)
		} else if r.params["vrrp_preempt"] == "true" {
			kind = config.Differs // the preferred host may be any other
		}
		t.remark(kind, r.source.Position.String(), "the file has only the priority of %s (%d), so the other nodes get %d; add their files with --peer NODE=FILE to keep theirs", r.node, r.priority, others)
	}
	return strconv.Itoa(others) + text
}

// unicastPeers returns the addresses of all routers. Each host's file lists only the others.
func (t *takeover) unicastPeers(same []*router) []string {
	all := distinct(same, func(r *router) []string { return append(strings.Fields(r.from), r.peers...) })
	for _, r := range same {
		if len(r.peers) > 0 && r.from == "" && len(all) == len(distinct([]*router{r}, func(r *router) []string { return r.peers })) {
			t.remark(config.Differs, r.source.Position.String(), "vrrp_peers must list the address of %s too, or it receives no advertisements and two nodes hold the address; "+
				"add it, or import the other hosts' files with --peer NODE=FILE", r.node)
		}
	}
	return all
}

// distinct returns the values that the routers have, each once.
func distinct(same []*router, values func(*router) []string) []string {
	var all []string
	for _, r := range same {
		all = append(all, values(r)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
