package foreign

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/settings"
)

// keepalived makes of each VRRP instance its addresses, and of its scripts resources
// in one group with them: the addresses are where the scripts succeed.
func (t *takeover) keepalived(text string) error {
	root, err := parseBlocks(text, "!#")
	if err != nil {
		return err
	}
	scripts := map[string]statement{}
	for _, s := range root.all("vrrp_script") {
		scripts[s.word(1)] = s
	}
	of := map[string]string{} // the resource that an instance became
	for _, s := range root.all("vrrp_instance") {
		if of[s.word(1)], err = t.instance(&s, scripts); err != nil {
			return fmt.Errorf("vrrp_instance %s: %w", s.word(1), err)
		}
	}
	for _, s := range root.all("vrrp_sync_group") {
		t.together(&s, of)
	}
	for _, s := range root.block {
		switch s.word(0) {
		case "virtual_server", "virtual_server_group", "include":
			t.remark(config.LeftOut, strings.Join(s.words, " "), "it is not taken over")
		}
	}
	if len(t.config.Resources) == 0 {
		return fmt.Errorf("there is no vrrp_instance with an address in it")
	}
	return nil
}

// instance returns the id of the resource that a vrrp_instance becomes.
func (t *takeover) instance(s *statement, scripts map[string]statement) (string, error) {
	name := identifier(s.word(1))
	var members []cluster.Resource
	for _, track := range s.all("track_script") {
		for _, use := range track.block {
			script, known := scripts[use.word(0)]
			if !known {
				return "", fmt.Errorf("track_script names %s, and there is no such vrrp_script", use.word(0))
			}
			members = append(members, t.check(name, &script))
		}
	}
	count := 0
	for _, block := range []string{"virtual_ipaddress", "virtual_ipaddress_excluded"} {
		for _, list := range s.all(block) {
			for _, a := range list.block {
				r, err := vrrpAddress(name, count, &a, s.value("interface"))
				if err != nil {
					return "", err
				}
				members = append(members, r)
				count++
			}
		}
	}
	if count == 0 {
		return "", fmt.Errorf("it has no address")
	}
	id := t.add(name, members)
	t.home(id, s)
	for _, left := range []string{"notify", "notify_master", "notify_backup", "notify_fault", "notify_stop", "virtual_routes", "virtual_rules", "track_process", "track_file"} {
		if len(s.all(left)) > 0 {
			t.remark(config.LeftOut, name, left+" is not taken over; what it starts can be a resource in the same group")
		}
	}
	return id, nil
}

// home says where the addresses are while all is well.
func (t *takeover) home(id string, s *statement) {
	if s.value("state") != "MASTER" {
		t.remark(config.SpelledOut, id, "this file is a backup's: where the addresses are by preference stands in the master's")
		return
	}
	priority, err := strconv.Atoi(s.value("priority"))
	if err != nil {
		priority = 100
	}
	if len(s.all("nopreempt")) > 0 {
		// Whoever has the addresses keeps them, though the master is back.
		r := &t.config.Resources[len(t.config.Resources)-1]
		r.Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{settings.Stickiness.As(strconv.Itoa(2 * priority))}}}
	}
	t.prefer(id, t.host, strconv.Itoa(priority))
}

// vrrpAddress reads "ADDRESS[/LENGTH] [dev LINK] [label LABEL] ...".
func vrrpAddress(name string, count int, s *statement, link string) (cluster.Resource, error) {
	a := s.word(0)
	if !strings.Contains(a, "/") {
		if ip, err := netip.ParseAddr(a); err == nil {
			a = fmt.Sprintf("%s/%d", a, ip.BitLen()) // keepalived's default
		}
	}
	if _, err := netip.ParsePrefix(a); err != nil {
		return cluster.Resource{}, fmt.Errorf("%q is not an address", s.word(0))
	}
	label := ""
	for i := 1; i+1 < len(s.words); i++ {
		switch s.words[i] {
		case "dev":
			link = s.words[i+1]
		case "label":
			label = s.words[i+1]
		}
	}
	id := name + "-ip"
	if count > 0 {
		id += strconv.Itoa(count + 1)
	}
	return address(id, a, link, label), nil
}

// check makes a resource of a vrrp_script, which has no service of its own: it runs
// where the script succeeds, and moves where it does not.
func (t *takeover) check(instance string, s *statement) cluster.Resource {
	id := identifier(s.word(1))
	for i := range t.config.Resources { // another instance may use the same script
		for _, c := range t.config.Resources[i].Children {
			if c.ID == id {
				id = instance + "-" + id
			}
		}
	}
	r := primitive(id, builtin.Process.Agent,
		cluster.NVPair{Name: "command", Value: "sleep infinity"}, cluster.NVPair{Name: "ready_command", Value: s.value("script")})
	r.Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{settings.MigrationThreshold.As("1"), settings.FailureTimeout.As("60s")}}}
	every := s.value("interval")
	if every == "" {
		every = "1"
	}
	r.Operations = []cluster.Operation{{Name: "monitor", Interval: every + "s"}}
	t.remark(config.SpelledOut, id, "it only runs the script; put the service that it asks into the group instead, and the cluster restarts that, too")
	if w := s.value("weight"); w != "" && w != "0" {
		t.remark(config.Differs, id, "its weight is not taken over: where the script fails the addresses do not stay")
	}
	return r
}

// together keeps the instances of a vrrp_sync_group on one node.
func (t *takeover) together(s *statement, of map[string]string) {
	var ids []string
	for _, group := range s.all("group") {
		for _, member := range group.block {
			if id := of[member.word(0)]; id != "" {
				ids = append(ids, id)
			}
		}
	}
	for i := 1; i < len(ids); i++ {
		t.config.Colocations = append(t.config.Colocations,
			cluster.Colocation{ID: identifier(s.word(1)) + "-" + strconv.Itoa(i), Resource: ids[i], With: ids[0], Score: "INFINITY"})
	}
}

// identifier makes a name that can stand for a resource.
func identifier(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || r == '.' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '-'
	}, name)
}
