package keepalived

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/compat/keepalived/syntax"
)

// virtualLink is an interface that keepalived creates for use_vmac or use_ipvlan. It ends with keepalived.
type virtualLink struct {
	name *regexp.Regexp
	base string
}

// virtualLinkOptions can follow those keywords in place of a name.
var virtualLinkOptions = []string{"netlink_notify_msg", "group", "name", "bridge", "private", "vepa"}

// findVirtualLinks marks no statement as read, because the interfaces themselves are not converted.
func (h *host) findVirtualLinks() (links []virtualLink) {
	prefix := cmp.Or(peek(h.globals, "vmac_prefix"), "vrrp")
	for _, instance := range h.top {
		id, _ := strconv.Atoi(peek(instance.Block, "virtual_router_id"))
		base := peek(instance.Block, "interface")
		for _, s := range instance.Block {
			createsLink := s.Words[0] == "use_vmac" || s.Words[0] == "use_ipvlan"
			if !createsLink || base == "" {
				continue
			}
			// If several instances have one ID, keepalived puts a number after the prefix.
			pattern := regexp.QuoteMeta(prefix) + `\d*\.` + strconv.Itoa(id)
			if name := givenLinkName(s.Words[1:]); name != "" {
				pattern = regexp.QuoteMeta(name)
			}
			if name, err := regexp.Compile("^" + pattern + "$"); err == nil { // A name may be invalid UTF-8.
				links = append(links, virtualLink{name, base})
			}
		}
	}
	return links
}

// peek returns the value of the last statement with a keyword.
func peek(b block, keyword string) (value string) {
	for _, s := range b {
		if s.Words[0] == keyword && len(s.Words) > 1 {
			value = s.Words[1]
		}
	}
	return value
}

// givenLinkName returns the name among the arguments of use_vmac or use_ipvlan, or "".
func givenLinkName(arguments []string) string {
	if i := slices.Index(arguments, "name"); i >= 0 && i+1 < len(arguments) {
		return arguments[i+1]
	}
	if len(arguments) == 0 {
		return ""
	}
	first := arguments[0]
	isMAC := strings.Contains(first, ":") // An interface's name has no colon.
	if isMAC || isIP(first) || slices.Contains(virtualLinkOptions, first) {
		return ""
	}
	return first
}

// lastingLink returns the interface that a statement has to use once keepalived's own are gone.
func (h *host) lastingLink(s *syntax.Statement, name string) string {
	var bases []string
	for _, link := range h.virtualLinks {
		if link.name.MatchString(name) && !slices.Contains(bases, link.base) {
			bases = append(bases, link.base)
		}
	}
	switch len(bases) {
	case 0:
		return name
	case 1:
		h.differs(s, "only keepalived creates the interface %s, so %s takes its place", name, bases[0])
		return bases[0]
	}
	h.leftOut(s, "only keepalived creates the interface %s; replace it by one of %q", name, bases)
	return name
}
