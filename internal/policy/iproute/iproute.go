// Package iproute reads and writes the routes that belong to a virtual IP, in a subset of the syntax
// of 'ip route'. Package agent/ip/routing adds them to the kernel.
package iproute

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
)

// MaxRoutes bounds the routes of one virtual IP, because the holder looks at each of them every second.
const MaxRoutes = 256

// mainTable is the kernel's number for the table "main".
const mainTable = 254

// Type is what the kernel does with the packets of a route.
type Type string

// The types. All but Forward discard the packets.
const (
	Forward     Type = ""
	Blackhole   Type = "blackhole"
	Unreachable Type = "unreachable"
	Prohibit    Type = "prohibit"
)

// Route is one entry of a routing table.
type Route struct {
	Type   Type
	To     netip.Prefix
	Via    netip.Addr // invalid: the destination is on the interface
	Link   string
	Source netip.Addr
	Metric int
	Table  int  // 0: the main table
	OnLink bool // Via need not be in a network of the interface
}

// IsDefault reports whether a route leads to all addresses of its family.
func (r Route) IsDefault() bool { return r.To.Bits() == 0 }

// IsDefaultFor reports whether a route can stand in for the host's default route of an address's family.
// One in another table cannot, because it applies only to the packets that a rule selects.
func (r Route) IsDefaultFor(address netip.Addr) bool {
	isInMainTable := r.Table == 0 || r.Table == mainTable
	return r.IsDefault() && r.Type == Forward && isInMainTable && r.To.Addr().Is4() == address.Is4()
}

// String returns the route as ParseWords reads it.
func (r Route) String() string {
	words := []string{string(r.Type), r.To.String()}
	if r.IsDefault() && (r.To.Addr().Is4() || r.Via.IsValid()) {
		words[1] = "default"
	}
	if r.Via.IsValid() {
		words = append(words, "via", r.Via.String())
	}
	if r.Link != "" {
		words = append(words, "dev", r.Link)
	}
	if r.Source.IsValid() {
		words = append(words, "src", r.Source.String())
	}
	if r.Metric != 0 {
		words = append(words, "metric", strconv.Itoa(r.Metric))
	}
	if r.Table != 0 {
		words = append(words, "table", strconv.Itoa(r.Table))
	}
	if r.OnLink {
		words = append(words, "onlink")
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

// Format returns a list as Parse reads it.
func Format(routes []Route) string {
	texts := make([]string, len(routes))
	for i, r := range routes {
		texts[i] = r.String()
	}
	return strings.Join(texts, ", ")
}

// Parse reads routes that are separated by commas or line breaks.
func Parse(text string) ([]Route, error) {
	var routes []Route
	for entry := range strings.SplitSeq(strings.ReplaceAll(text, "\n", ","), ",") {
		words := strings.Fields(entry)
		if len(words) == 0 {
			continue
		}
		r, err := ParseWords(words)
		switch {
		case err != nil:
			return nil, fmt.Errorf("the route %q: %w", strings.Join(words, " "), err)
		case slices.Contains(routes, r):
			return nil, fmt.Errorf("the route %q is listed twice", r)
		case len(routes) == MaxRoutes:
			return nil, fmt.Errorf("there are more than %d routes; use a routing daemon for so many", MaxRoutes)
		}
		routes = append(routes, r)
	}
	return routes, nil
}

// ParseWords reads one route: [TYPE] DESTINATION [OPTION...].
func ParseWords(words []string) (Route, error) {
	var r Route
	if len(words) > 0 && slices.Contains([]Type{Blackhole, Unreachable, Prohibit}, Type(words[0])) {
		r.Type, words = Type(words[0]), words[1:]
	}
	if len(words) == 0 {
		return Route{}, errors.New("it has no destination")
	}
	if err := r.setOptions(words[1:]); err != nil {
		return Route{}, err
	}
	if err := r.setDestination(words[0]); err != nil {
		return Route{}, err
	}
	return r, r.check()
}

func (r *Route) setOptions(words []string) error {
	seen := map[string]bool{}
	for len(words) > 0 {
		option := words[0]
		words = words[1:]
		switch {
		case seen[option]:
			return fmt.Errorf("it has %s twice; separate routes by commas", option)
		case option == "onlink":
			r.OnLink = true
		case !slices.Contains([]string{"via", "dev", "src", "metric", "table"}, option):
			return fmt.Errorf("%q is none of via, dev, src, metric, table and onlink", option)
		case len(words) == 0:
			return fmt.Errorf("%s has no value", option)
		default:
			if err := r.setOption(option, words[0]); err != nil {
				return fmt.Errorf("%s: %w", option, err)
			}
			words = words[1:]
		}
		seen[option] = true
	}
	return nil
}

func (r *Route) setOption(option, value string) (err error) {
	switch option {
	case "via":
		r.Via, err = parseHost(value)
	case "src":
		r.Source, err = parseHost(value)
	case "metric":
		r.Metric, err = parseNumber(value)
	case "table":
		if value != "main" {
			r.Table, err = parseNumber(value)
		}
	case "dev":
		r.Link = value
		if !cluster.IsInterfaceName(value) || strings.Contains(value, ",") {
			err = fmt.Errorf("%q is not the name of an interface", value)
		}
	}
	return err
}

func parseHost(text string) (netip.Addr, error) {
	prefix, err := cluster.ParseAddress(text)
	if err != nil || prefix.IsValid() {
		return netip.Addr{}, fmt.Errorf("%q is not the address of a host", text)
	}
	return prefix.Addr(), nil
}

func parseNumber(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number from 0 to 2147483647", text)
	}
	return int(n), nil
}

// setDestination follows the options, because they show the family of a default route.
func (r *Route) setDestination(text string) error {
	if text == "default" {
		text = "0.0.0.0/0"
		if cmp.Or(r.Via, r.Source).Is6() {
			text = "::/0"
		}
	}
	to, err := netip.ParsePrefix(text)
	if host, hostErr := parseHost(text); hostErr == nil {
		to, err = netip.PrefixFrom(host, host.BitLen()), nil
	}
	switch {
	case err != nil || to.Addr().Is4In6():
		return fmt.Errorf("%q is neither default nor a network such as 10.1.0.0/16", text)
	case to != to.Masked():
		return fmt.Errorf("%v is not the address of its network; write %v", to, to.Masked())
	}
	r.To = to
	return nil
}

func (r Route) check() error {
	isOtherFamily := func(a netip.Addr) bool { return a.IsValid() && a.Is4() != r.To.Addr().Is4() }
	hasNextHop := r.Via.IsValid() || r.Link != ""
	switch {
	case isOtherFamily(r.Via) || isOtherFamily(r.Source):
		return errors.New("it mixes IPv4 and IPv6")
	case r.Type != Forward && hasNextHop:
		return fmt.Errorf("%s takes neither via nor dev", r.Type)
	case r.Type == Forward && !hasNextHop:
		return errors.New("it needs via or dev")
	case r.OnLink && (!r.Via.IsValid() || r.Link == ""):
		return errors.New("onlink needs both via and dev")
	case r.Via.Is6() && r.Via.IsLinkLocalUnicast() && r.Link == "":
		return errors.New("a link-local gateway needs dev")
	}
	return nil
}
