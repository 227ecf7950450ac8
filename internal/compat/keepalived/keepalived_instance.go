package keepalived

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/config"
)

// router is a vrrp_instance of one host.
type router struct {
	source     *syntax.Statement
	name, node string
	params     map[string]string // of ha:ip, except those that merge combines from all hosts
	addresses  []vip             // the advertised ones
	link       string            // for advertisements; may be empty with unicast

	priority int
	master   bool     // its initial state
	peers    []string // unicast
	from     string   // the source address

	ignoresWeights bool // as a member of a sync group
	trackedLinks   []string
	checks         []cluster.Check
	weighted       *syntax.Statement // a check that has a weight
	hooks          []hook
}

// is reports whether two hosts' instances are the same virtual router. Their names may differ.
func (r *router) is(other *router) bool {
	if len(r.addresses) == 0 {
		return r.params["vrrp_id"] == other.params["vrrp_id"] && len(other.addresses) == 0 && r.is6() == other.is6()
	}
	return r.params["vrrp_id"] == other.params["vrrp_id"] &&
		slices.ContainsFunc(other.addresses, func(a vip) bool { return a.Addr() == r.addresses[0].Addr() })
}

// instance returns nil if the instance cannot be converted.
func (h *host) instance(s *syntax.Statement, d defaults) *router {
	r := &router{source: s, name: s.Words[1], node: h.node, link: h.lastingLink(s, h.word(s.Block, "interface"))}
	id := h.integer(s.Block, "virtual_router_id", 1, 255, 0)
	r.params = map[string]string{"takeover": builtin.TakeoverVRRP, "vrrp_id": strconv.Itoa(id)}
	h.addresses(r, cmp.Or(r.link, d.link))
	if len(r.addresses) == 0 {
		h.flag(s.Block, "no_virtual_ipaddress", false) // it only confirms that
		r.params["link"], r.params["vrrp_link"] = r.link, ""
	}
	if id == 0 {
		h.reject(s, "vrrp_instance %q has no virtual_router_id", r.name)
		return nil
	}
	strict := h.flag(s.Block, "strict_mode", d.strict)
	if strict {
		h.differs(s, "in strict mode keepalived ignores the password and may drop packets to the address; ha sends no password either, but accepts the packets")
	}
	h.routes(r)
	h.transport(r, d)
	h.protocol(r, d, strict)
	h.election(r)
	if refresh := h.integer(s.Block, "garp_master_refresh", 0, day, d.refresh); refresh > 0 {
		r.params["announce_interval"] = duration(float64(refresh))
	}
	h.notify(r, s.Block, "vrrp_notify", d)
	return r
}

func duration(seconds float64) string {
	return settings.DurationText(time.Duration(math.Round(seconds*1000)) * time.Millisecond)
}

// protocol sets what must match in the advertisements of all routers.
func (h *host) protocol(r *router, d defaults, strict bool) {
	b := r.source.Block
	version := h.integer(b, "version", 2, 3, d.version)
	if r.is6() {
		version = 3
	}
	r.params["vrrp_version"] = strconv.Itoa(version)
	if h.flag(b, "v3_checksum_as_v2", d.bareChecksum) && version == 3 && !r.is6() {
		r.params["vrrp_checksum"] = "rfc9568"
	}
	// keepalived rounds to what the version can advertise.
	interval := cmp.Or(h.seconds(b, "advert_int", 255, 1), 1)
	if version == 2 {
		interval = max(math.Round(interval), 1)
	} else {
		interval = min(max(math.Round(interval*100), 1), 4095) / 100
	}
	r.params["vrrp_interval"] = duration(interval)

	auth := h.inside(b, "authentication")
	kind := h.value(auth, "PASS or AH", func(v string) bool { return v == "PASS" || v == "AH" }, "auth_type")
	password := h.word(auth, "auth_pass")
	password = password[:min(len(password), 8)] // keepalived ignores the rest
	switch {
	case kind == nil || password == "":
	case version == 3 || strict:
		h.remark(config.SpelledOut, kind.Position.String(), "there is no password: keepalived ignores it with version 3 and in strict mode")
	case argument(kind) == "AH":
		h.leftOut(kind, "authentication by AH is not supported; change the hosts that still run keepalived to no authentication first")
	case !utf8.ValidString(password):
		h.leftOut(kind, "the password's 8 bytes end inside a character; change it on the hosts that still run keepalived, and set vrrp_password")
	default:
		r.params["vrrp_password"] = password
	}
}

// transport sets where advertisements go.
func (h *host) transport(r *router, d defaults) {
	b := r.source.Block
	r.from = h.ip(b, "unicast_src_ip", "mcast_src_ip")
	for _, peer := range h.entries(b, "unicast_peer") {
		address, _, _ := strings.Cut(peer.Words[0], "/") // keepalived ignores a prefix length
		if !isIP(address) {
			h.leftOut(peer, "the peer %q is not an IP address", peer.Words[0])
			continue
		}
		if len(peer.Words) > 1 {
			h.leftOut(peer, "the words after the peer %s are not converted; ha has no TTL settings", peer.Words[0])
		}
		r.peers = append(r.peers, address)
	}
	group := d.group4
	if r.is6() {
		group = d.group6
	}
	if group = cmp.Or(h.ip(b, "mcast_dst_ip"), group, "multicast"); len(r.peers) == 0 {
		r.params["vrrp_peers"] = group
	}
}

// election sets what decides the holder.
func (h *host) election(r *router) {
	s := r.source
	priority := h.integer(s.Block, "priority", 1, 255, 100)
	if r.priority = min(max(priority, 2), 254); r.priority != priority {
		h.differs(s, "priority %d is reserved and becomes %d; check that no other host has that priority", priority, r.priority)
	}
	state := h.word(s.Block, "state") // keepalived takes any other word for BACKUP
	r.master = state == "MASTER" || state == "" && priority == 255
	preempt := true
	for _, p := range h.all(s.Block, "preempt", "nopreempt") {
		h.atMost(p, 1) // "nopreempt 1" is common, and keepalived ignores the value
		preempt = p.Words[0] == "preempt"
	}
	delay := h.seconds(s.Block, "preempt_delay", 1000, 0)
	if r.master && (!preempt || delay > 0) {
		h.remark(config.SpelledOut, s.Position.String(), "%s preempts at once: keepalived ignores nopreempt and preempt_delay with state MASTER", r.node)
		preempt, delay = true, 0
	}
	r.params["vrrp_preempt"] = strconv.FormatBool(preempt)
	if preempt && delay > 0 {
		r.params["vrrp_preempt_delay"] = duration(delay)
	}
}

// vip is an entry of virtual_ipaddress.
type vip struct {
	netip.Prefix
	link, label string
	lifetime    string // preferred_lft, of IPv6
}

func (h *host) addresses(r *router, link string) {
	var more, unadvertised []string
	list := func(keyword string, texts *[]string) {
		for _, s := range h.entries(r.source.Block, keyword) {
			a, ok := h.vip(s, link)
			advertised := texts == &more
			switch {
			case !ok:
				continue
			case !advertised && len(r.addresses) == 0:
				h.leftOut(s, "%v needs an address in virtual_ipaddress to move with", a.Addr())
				continue
			case len(r.addresses) == 0:
				r.params["address"], r.params["link"], r.params["label"] = a.String(), a.link, a.label
			case advertised && a.Addr().Is4() != r.addresses[0].Addr().Is4():
				h.leftOut(s, "%v is not of the first address's family, so keepalived ignores it; it belongs in virtual_ipaddress_excluded", a.Addr())
				continue
			default:
				*texts = append(*texts, h.further(s, a, r.addresses[0].link))
			}
			if advertised {
				r.addresses = append(r.addresses, a)
			}
			if set := r.params["preferred_lft"]; a.lifetime != "" && set != "" && set != a.lifetime {
				h.differs(s, "%v gets preferred_lft = %s, as the first IPv6 address of the instance", a.Addr(), set)
			} else if set == "" {
				r.params["preferred_lft"] = a.lifetime
			}
			r.trackLink(a.link) // keepalived does that without being asked
		}
	}
	list("virtual_ipaddress", &more)
	list("virtual_ipaddress_excluded", &unadvertised)
	r.params["vrrp_addresses"], r.params["vrrp_unadvertised"] = strings.Join(more, " "), strings.Join(unadvertised, " ")
	if r.link != r.params["link"] {
		r.params["vrrp_link"] = r.link
	}
}

// further writes an address as vrrp_addresses takes it.
func (h *host) further(s *syntax.Statement, a vip, defaultLink string) string {
	if suffix, ok := strings.CutPrefix(a.label, a.link+":"); ok && cluster.IsInterfaceName(suffix) {
		return a.String() + "@" + a.label
	}
	if a.label != "" && a.label != a.link {
		h.leftOut(s, "the label %q is not of the form %s:NAME", a.label, a.link)
	}
	if a.link != defaultLink {
		return a.String() + "@" + a.link
	}
	return a.String()
}

// vip reads "ADDRESS[/LENGTH] [OPTION...]".
func (h *host) vip(s *syntax.Statement, link string) (vip, bool) {
	prefix, err := cluster.ParseAddress(s.Words[0])
	if err != nil {
		h.mistake(s.Position.String(), "%q is not an address", s.Words[0])
		return vip{}, false
	}
	a := vip{Prefix: prefix, link: link}
	if prefix.Bits() < 0 { // ha:ip would take the network's length
		a.Prefix = netip.PrefixFrom(prefix.Addr(), prefix.Addr().BitLen())
	}
	if a.Addr().Is6() {
		if a.lifetime = "forever"; a.IsSingleIP() {
			a.lifetime = "0"
		}
	}
	for words := s.Words[1:]; len(words) > 0; {
		option, value := words[0], ""
		if words = words[1:]; len(words) > 0 && slices.Contains([]string{"dev", "label", "scope", "brd", "broadcast", "peer", "preferred_lft"}, option) {
			value, words = words[0], words[1:]
		}
		switch {
		case option == "dev" && cluster.IsInterfaceName(value):
			a.link = h.lastingLink(s, value)
		case option == "label" && value != "":
			a.label = value
		case option == "preferred_lft" && a.Addr().Is6() && (value == "0" || value == "forever"):
			a.lifetime = value
		case option == "scope" && value == "global":
		case (option == "brd" || option == "broadcast") && (value == "+" || value == broadcast(a.Prefix)):
		default:
			h.leftOut(s, "the option %q of %v is not converted", strings.TrimSpace(option+" "+value), a.Addr())
		}
	}
	return a, true
}

func (r *router) trackLink(link string) {
	if link != r.link && !slices.Contains(r.trackedLinks, link) {
		r.trackedLinks = append(r.trackedLinks, link)
	}
}
