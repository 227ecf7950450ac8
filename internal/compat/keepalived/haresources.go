package keepalived

import (
	"cmp"
	"fmt"
	"iter"
	"net/netip"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

// lines yields the position and the words of each line of a Heartbeat file, without comments and
// with continuation lines joined.
func lines(f File) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		var words []string
		start := 0
		for i, line := range strings.Split(f.Text+"\n", "\n") {
			if words == nil {
				start = i + 1
			}
			line, _, _ = strings.Cut(line, "#")
			line, continued := strings.CutSuffix(strings.TrimSpace(line), `\`)
			if words = append(words, strings.Fields(line)...); continued || words == nil {
				continue
			}
			if !yield(fmt.Sprintf("%s:%d", f.Name, start), words) {
				return
			}
			words = nil
		}
	}
}

// haresources makes a group of each line "NODE RESOURCE...", preferred on that node.
func (t *takeover) haresources(f File) {
	calls := oldcalls.NewFinder(oldHeartbeat, t.Root)
	for at, words := range lines(f) {
		node := words[0]
		if len(words) == 1 {
			t.mistake(at, "the line names a node and no resource")
			continue
		}
		if !isNodeName(node) {
			t.remark(config.LeftOut, at, "the line is not of the form NODE RESOURCE...")
			continue
		}
		var members []cluster.Resource
		for _, word := range words[1:] {
			if r, ok := t.heartbeatResource(at, word); ok {
				members = append(members, r)
				t.reportHeartbeatUse(at, r.Agent, calls)
			}
		}
		if len(members) == 0 {
			continue
		}
		r := members[0]
		if len(members) > 1 {
			r = cluster.Resource{ID: t.unused(node + "-services"), Kind: cluster.Group, Children: members}
		}
		t.config.Resources = append(t.config.Resources, r)
		t.config.Locations = append(t.config.Locations, cluster.Location{ID: t.unused(r.ID + "-prefers-" + node), Resource: r.ID, Node: node, Score: "100"})
	}
	t.remark(config.Differs, f.Name, "Heartbeat takes over from an unreachable node even without fencing; %s", config.WithoutFencing)
}

var oldHeartbeat = oldcalls.Software{Daemons: "heartbeat", Tools: `\b(cl_status|hb_standby|hb_takeover)\b`}

// reportHeartbeatUse reports an init script that relies on Heartbeat itself.
func (t *takeover) reportHeartbeatUse(at string, agent cluster.Agent, calls *oldcalls.Finder) {
	if !agent.MayBeUnit() {
		return
	}
	own, system := "/etc/ha.d/resource.d/"+agent.Type, "/etc/init.d/"+agent.Type
	if where := cmp.Or(calls.Find(own), calls.Find(system)); where != "" {
		t.remark(config.ToDo, at, "%s stops or queries Heartbeat, which will not be running; to move a failed service, use a check block", where)
	} else if calls.Unreadable(own) != nil && calls.Unreadable(system) != nil {
		t.remark(config.SpelledOut, at, "the script %s cannot be read here; make sure that it does not stop or query Heartbeat", agent.Type)
	}
}

// positional has the parameters of the OCF agents that Heartbeat's scripts wrap, in the order of
// the scripts' arguments.
var positional = map[string][]string{
	"Filesystem": {"device", "directory", "fstype", "options"},
	"MailTo":     {"email", "subject"},
	"LVM":        {"volgrpname"},
	"Raid1":      {"raidconf", "raiddev"},
	"Delay":      {"startdelay", "stopdelay", "mondelay"},
}

// heartbeatResource reads "AGENT::ARGUMENT::..." or an address.
func (t *takeover) heartbeatResource(at, word string) (cluster.Resource, bool) {
	agent, rest, _ := strings.Cut(word, "::")
	if address, _, _ := strings.Cut(word, "/"); isIP(address) {
		agent, rest = "IPaddr", word
	}
	var args []string
	if rest != "" {
		args = strings.Split(rest, "::")
	}
	switch names := positional[agent]; {
	case agent == "IPaddr" || agent == "IPaddr2" || agent == "IPv6addr":
		return t.heartbeatAddress(at, rest)
	case agent == "drbddisk":
		t.remark(config.LeftOut, at, "drbddisk is not converted; DRBD needs a promotable clone of ocf:linbit:drbd, with a colocation and an order: see the recipe docs/recipes/drbd.md")
	case names != nil && len(args) > 0:
		if len(args) > len(names) {
			t.remark(config.LeftOut, at, "%s has more than %d arguments; the rest is not converted", agent, len(names))
		}
		var params []cluster.NVPair
		for i := range min(len(args), len(names)) {
			params = append(params, cluster.NVPair{Name: names[i], Value: args[i]})
		}
		name := strings.ToLower(agent)
		if agent == "Filesystem" && len(args) > 1 {
			name = "fs" + args[1]
		}
		return primitive(t.unused(name), cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: agent}, params...), true
	case len(args) > 0 || names != nil || agent == "" || strings.ContainsFunc(agent, func(r rune) bool { return !inName(r) && r != '@' }):
		t.remark(config.LeftOut, at, "%q is not converted: the parameters of its OCF agent are not known; add the resource yourself", agent)
	default:
		t.remark(config.SpelledOut, at, "the init script %s becomes the systemd unit of that name; 'lsb:%[1]s' runs the script itself", agent)
		return primitive(t.unused(agent), cluster.Agent{Class: "systemd", Type: agent}), true
	}
	return cluster.Resource{}, false
}

// heartbeatAddress reads "ADDRESS[/LENGTH][/INTERFACE[:ALIAS]][/BROADCAST]".
func (t *takeover) heartbeatAddress(at, text string) (cluster.Resource, bool) {
	parts := strings.Split(text, "/")
	addr, err := netip.ParseAddr(parts[0])
	if err != nil {
		t.remark(config.LeftOut, at, "%q is not an address", parts[0])
		return cluster.Resource{}, false
	}
	address, link, label := addr.String(), "", ""
	var prefix netip.Prefix
	for i, part := range parts[1:] {
		name, _, alias := strings.Cut(part, ":")
		switch bits := prefixLength(part); {
		case i == 0 && bits >= 0 && bits <= addr.BitLen():
			prefix = netip.PrefixFrom(addr, bits)
			address = prefix.String()
		case part == "", part == broadcast(prefix):
		case link == "" && bits < 0 && !isIP(part) && cluster.IsInterfaceName(name):
			if link = name; alias {
				label = part
			}
		default:
			t.remark(config.LeftOut, at, "%q after the address %v is not converted", part, addr)
		}
	}
	return primitive(t.unused("ip-"+addr.String()), builtin.IP.Agent,
		cluster.NVPair{Name: "address", Value: address}, cluster.NVPair{Name: "link", Value: link}, cluster.NVPair{Name: "label", Value: label}), true
}

// prefixLength reads a length or a dotted netmask, and returns -1 for anything else.
func prefixLength(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	for bits := range 33 {
		if netip.PrefixFrom(netip.AddrFrom4([4]byte{255, 255, 255, 255}), bits).Masked().Addr().String() == text {
			return bits
		}
	}
	return -1
}

// primitive returns a resource with those of the parameters that have a value.
func primitive(id string, agent cluster.Agent, params ...cluster.NVPair) cluster.Resource {
	r := cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent}
	for _, p := range params {
		if p.Value != "" {
			if r.Params == nil {
				r.Params = []cluster.AttrSet{{}}
			}
			r.Params[0].Pairs = append(r.Params[0].Pairs, p)
		}
	}
	return r
}
