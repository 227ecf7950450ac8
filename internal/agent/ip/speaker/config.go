package speaker

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/vrrp"
)

// The groups of speakers whose peers are cluster members. Routers of other systems have not
// joined them, so a derived router ID cannot disturb one that happens to use it.
var (
	memberGroup4 = netip.MustParseAddr("224.0.0.254")
	memberGroup6 = netip.MustParseAddr("ff02::114")
)

// maxAddresses keeps an advertisement within the smallest MTU of IPv6.
const maxAddresses = 64

// Config is what the parameters of a resource specify for its speaker.
type Config struct {
	Resource string
	// More are the addresses that move with the parameter "address".
	More []cluster.Companion

	advert       vrrp.Advert // without a priority
	primary      netip.Addr  // or its stand-in
	addressless  bool
	routed       bool
	serves       string
	balanced     bool             // the host may serve connections without holding the address
	priorities   map[string]uint8 // by node; "": all others; nil: by the order of the nodes
	unhealthy    vrrp.Fitness     // while a check fails
	preempt      bool
	preemptDelay time.Duration
	follows      string       // the resource whose holder is preferred
	foreign      bool         // the peers are not just the cluster's members
	multicast    netip.Addr   // invalid: unicast only
	peers        []netip.Addr // listed ones
	sources      []netip.Addr
	link         string
	tracked      []string
	group        string
	notify       notifications
}

// Parse reads the parameters of a resource whose parameter "address" is primary. Without that
// parameter, primary is the unspecified address of the cluster links' family.
func Parse(resource string, primary netip.Addr, params []cluster.NVPair) (Config, error) {
	values := map[string]string{}
	for _, p := range params {
		values[p.Name] = p.Value
	}
	addressless := primary.IsUnspecified()
	if addressless {
		primary = standIn(resource, primary, values["vrrp_peers"]+" "+values["vrrp_source"])
	}
	last := primary.As16()[15]
	c := Config{Resource: resource, serves: values["serves"], balanced: values[cluster.BalanceParam] != "", group: values[cluster.SyncGroupParam], link: values["vrrp_link"],
		primary: primary, addressless: addressless, routed: addressless || values[cluster.ClaimParam] != "",
		advert: vrrp.Advert{Version: 3, ID: cmp.Or(last, 255), Addresses: []netip.Addr{primary}}}
	for _, field := range []struct {
		name string
		set  func(string) error
	}{ // each may rely on those above it
		{"vrrp_version", c.setVersion},
		{"vrrp_checksum", c.setChecksum},
		{"vrrp_interval", c.setInterval},
		{"vrrp_password", c.setPassword},
		{"vrrp_addresses", func(text string) error { return c.addAddresses(text, true) }},
		{"vrrp_unadvertised", func(text string) error { return c.addAddresses(text, false) }},
		{"vrrp_peers", c.setPeers},
		{"vrrp_id", c.setID},
		{"vrrp_source", func(text string) (err error) { c.sources, err = c.hostAddresses(text); return err }},
		{"vrrp_link", func(text string) error { return checkInterface(text) }},
		{"vrrp_track_links", c.setTracked},
		{"vrrp_priority", c.setPriorities},
		{"vrrp_unhealthy", c.setUnhealthy},
		{"vrrp_preempt", c.setPreempt},
		{cluster.FollowsParam, c.setFollows},
		{"vrrp_preempt_delay", c.setPreemptDelay},
	} {
		if err := field.set(values[field.name]); err != nil {
			return Config{}, plugin.BadParam(field.name, "%w", err)
		}
	}
	if c.routed && !c.foreign && c.sources != nil {
		return Config{}, plugin.BadParam("vrrp_source", "this address advertises on a cluster link; to use other sources, list them in vrrp_peers")
	}
	if addressless && c.foreign {
		c.advert.Addresses = nil // as keepalived sends it
	}
	var err error
	c.notify, err = parseNotifications(resource, values)
	return c, err
}

func (c *Config) is4() bool { return c.primary.Is4() }

// addresses returns all that move, advertised or not.
func (c *Config) addresses() []netip.Addr {
	if c.addressless {
		return nil
	}
	all := []netip.Addr{c.primary}
	for _, a := range c.More {
		all = append(all, a.Addr)
	}
	return all
}

func (c *Config) setVersion(text string) error {
	switch {
	case text == "" || text == "3":
	case text != "2":
		return fmt.Errorf("%q is neither 2 nor 3", text)
	case !c.is4():
		return errors.New("version 2 does not support IPv6; use version 3")
	default:
		c.advert.Version = 2
	}
	return nil
}

func (c *Config) setChecksum(text string) error {
	if c.advert.BareChecksum = text == "rfc9568"; !c.advert.BareChecksum && text != "" && text != "rfc5798" {
		return fmt.Errorf("%q is neither rfc5798 nor rfc9568", text)
	}
	return nil
}

func (c *Config) setInterval(text string) (err error) {
	unit, longest := vrrp.IntervalRange(c.advert.Version)
	interval := max(unit, 100*time.Millisecond)
	if text != "" {
		if interval, err = settings.ParseSeconds(text); err != nil {
			return err
		}
	}
	if interval < unit || interval > longest || interval%unit != 0 {
		return fmt.Errorf("version %d needs a multiple of %v up to %gs, not %s", c.advert.Version, unit, longest.Seconds(), text)
	}
	c.advert.Interval = interval
	return nil
}

func (c *Config) setPassword(text string) error {
	switch {
	case text != "" && c.advert.Version != 2:
		return errors.New("version 3 has no authentication; remove the password or set vrrp_version = 2")
	case len(text) > vrrp.MaxPassword:
		return fmt.Errorf("it is longer than %d bytes; keepalived uses only the first %[1]d", vrrp.MaxPassword)
	}
	c.advert.Password = text
	return nil
}

func (c *Config) addAddresses(text string, advertised bool) error {
	for word := range strings.FieldsSeq(text) {
		a, err := cluster.ParseCompanion(word)
		switch {
		case err != nil:
			return err
		case slices.Contains(c.addresses(), a.Addr):
			return fmt.Errorf("%v is listed twice", a.Addr)
		case advertised && a.Addr.Is4() != c.is4():
			return fmt.Errorf("%v is not of the same family as the parameter address; put it in vrrp_unadvertised", a.Addr)
		case advertised && len(c.advert.Addresses) == maxAddresses:
			return fmt.Errorf("at most %d addresses can be advertised; put the others in vrrp_unadvertised", maxAddresses)
		case advertised:
			c.advert.Addresses = append(c.advert.Addresses, a.Addr)
		}
		c.More = append(c.More, a)
	}
	return nil
}

func (c *Config) setPeers(text string) (err error) {
	members, standard := memberGroup6, vrrp.Group6
	if c.is4() {
		members, standard = memberGroup4, vrrp.Group4
	}
	text = cmp.Or(strings.TrimSpace(text), "members")
	c.foreign = text != "members"
	switch group, _ := netip.ParseAddr(text); {
	case text == "members" && c.routed:
	case text == "members":
		c.multicast = members
	case text == "multicast":
		c.multicast = standard
	case group.IsMulticast() && group.Is4() == c.is4():
		c.multicast = group.WithZone("")
	default:
		if c.peers, err = c.hostAddresses(text); err != nil {
			return fmt.Errorf("%w; write members, multicast, one multicast group, or the addresses of the routers", err)
		}
	}
	return nil
}

// hostAddresses reads a list of the routers' own addresses.
func (c *Config) hostAddresses(text string) (list []netip.Addr, err error) {
	for word := range strings.FieldsSeq(text) {
		addr, err := netip.ParseAddr(word)
		switch {
		case err != nil || addr.IsMulticast() || addr.IsUnspecified() || addr.Is4In6() || addr.Zone() != "":
			return nil, fmt.Errorf("%q is not the address of a host", word)
		case addr.Is4() != c.is4():
			return nil, fmt.Errorf("%v is not of the same family as the parameter address", addr)
		case slices.Contains(c.addresses(), addr):
			return nil, fmt.Errorf("%v is a virtual IP, not a host's own address", addr)
		}
		list = append(list, addr)
	}
	return list, nil
}

func (c *Config) setID(text string) error {
	if text == "" && c.foreign {
		return errors.New("it is required unless vrrp_peers is members; use the virtual_router_id of the peers")
	}
	if text == "" {
		return nil
	}
	id, err := strconv.ParseUint(text, 10, 8)
	if err != nil || id == 0 {
		return fmt.Errorf("%q is not a number from 1 to 255", text)
	}
	c.advert.ID = uint8(id)
	return nil
}

func checkInterface(name string) error {
	if name != "" && !cluster.IsInterfaceName(name) {
		return fmt.Errorf("%q is not the name of an interface", name)
	}
	return nil
}

func (c *Config) setTracked(text string) error {
	c.tracked = strings.Fields(text)
	for _, name := range c.tracked {
		if err := checkInterface(name); err != nil {
			return err
		}
	}
	return nil
}

func (c *Config) setPriorities(text string) error {
	for word := range strings.FieldsSeq(text) {
		node, number, named := strings.Cut(word, "=")
		if !named {
			node, number = "", word
		}
		priority, err := strconv.Atoi(number)
		if err != nil || priority <= vrrp.Lowest || priority > vrrp.Highest || named && node == "" {
			return fmt.Errorf("%q is neither a number from 2 to 254 nor NODE=NUMBER", word)
		}
		if c.priorities[node] != 0 {
			return fmt.Errorf("%s has two priorities", cmp.Or(node, "the default"))
		}
		if c.priorities == nil {
			c.priorities = map[string]uint8{}
		}
		c.priorities[node] = uint8(priority)
	}
	return nil
}

// priority returns that of a node. By default priorities are high, which shortens a takeover,
// and far apart, so that two backups do not take over together.
func (c *Config) priority(node string, members []plugin.Member) uint8 {
	if c.priorities != nil {
		return cmp.Or(c.priorities[node], c.priorities[""], 100)
	}
	rank := 0
	for _, m := range members {
		if m.Name < node {
			rank++
		}
	}
	return uint8(250 - rank*min(40, 240/max(len(members), 1)))
}

func (c *Config) setUnhealthy(text string) error {
	switch text {
	case "", "yield":
		c.unhealthy = vrrp.Degraded
	case "fault":
		c.unhealthy = vrrp.Unfit
	default:
		return fmt.Errorf("%q is neither yield nor fault", text)
	}
	return nil
}

func (c *Config) setPreempt(text string) error {
	var ok bool
	if c.preempt, ok = settings.AgentBool(cmp.Or(text, "false")); !ok {
		return fmt.Errorf("%q is neither true nor false", text)
	}
	return nil
}

func (c *Config) setFollows(text string) error {
	if text != "" && c.preempt {
		return errors.New("it cannot be combined with vrrp_preempt, which prefers a fixed node")
	}
	c.follows = text
	return nil
}

func (c *Config) setPreemptDelay(text string) (err error) {
	preempts := c.preempt || c.follows != ""
	if c.preemptDelay, err = settings.ParseSeconds(cmp.Or(text, "0")); err == nil && c.preemptDelay != 0 && !preempts {
		return errors.New("it has no effect without vrrp_preempt = true or vrrp_follows")
	}
	return err
}
