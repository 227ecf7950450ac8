package builtin

import (
	"strconv"
	"time"

	"linuxha/internal/cluster"
)

// CarrierGrace is how long the monitor of ha:ip waits for a lost carrier before it fails. Moving
// the address would cost more than a blip of the link.
const CarrierGrace = 800 * time.Millisecond

// IP describes ha:ip.
var IP = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Takes: 10 * time.Millisecond, VirtualIP: true},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.Agent{Class: "ha", Type: "ip"},
		Version: "1.1",
		Short:   "An IPv4 or IPv6 address that moves between nodes",
		Long: "Adds the address to a network interface and tells the neighbours by gratuitous ARP or unsolicited neighbour advertisements, " +
			"in a burst at take-over and now and then afterwards. Before it takes the address over it asks for at most 20 ms whether somebody else " +
			"answers for it, unless the interface is no Ethernet. It asks afterwards instead if the former owner has just given the address up or is confirmed off, " +
			"or if arp_rate has no room for the question. The loss of the address, " +
			"of its interface or of the carrier is noticed at once. A stop removes the address wherever it is by then, whatever the interface is called, " +
			"also if it was there before the cluster took it over. The host's own addresses are refused and never removed: those of cluster links, those assigned by DHCP or autoconfiguration, " +
			"and the first address of an interface in each network (a /32 or /128 only if it is the first of all). So that no other address of the network " +
			"goes with it, the kernel's promote_secondaries is switched on for the interface.",
		Parameters: append([]cluster.AgentParameter{
			{Name: "address", Type: "address", Required: true, Unique: true, Short: "The address, with or without prefix length",
				Long: "For example 10.0.0.100/24 or 2001:db8::100/64. Without a length it gets that of the network, as the host's own addresses there have it."},
			{Name: "link", Type: "interface", Short: "Network interface",
				Long: "By default the interface that is up and whose network contains the address; never lo. Hosts behind an LVS director have the address on lo, " +
					"where nobody hears of it: set link = \"lo\" for that."},
			{Name: "serves", Type: "string", Reloadable: true, Short: "The resource, group or clone that clients reach at this address",
				Long: "The address is only where that runs, or is promoted. It prefers the instances of a clone that pass their checks, and stays if none does."},
			{Name: cluster.BalanceParam, Type: "string", Short: "TCP ports whose connections are spread over the clone that the address serves",
				Long: "For example \"80 443\". Each healthy instance gets a share and answers the clients directly. It needs nft on every node, and one Ethernet segment."},
			{Name: cluster.DrainParam, Type: "second", Default: "30s", Reloadable: true, Short: "How long the planned stop of a balanced instance waits for its connections",
				Long: "At most 10 minutes. It does not count towards the timeout of the stop."},
			{Name: "gateway", Type: "string", Reloadable: true, Short: "A host on the clients' network that must answer, or none",
				Long: "By default the interface's default gateway. The address leaves a node that gets no answer for 1.5 s, if another node does."},
			{Name: "label", Type: "label", Short: "Label of an IPv4 address, such as eth0:web"},
			{Name: "preferred_lft", Type: "select", Options: []string{"0", "forever"}, Default: "0", Reloadable: true, Short: "How long the host prefers an IPv6 address for connections of its own",
				Long: "With 0 they come from the host's other addresses, and do not break when this one moves. With forever the kernel may choose it for them."},
			{Name: "announce_interval", Type: "second", Default: "30s", Reloadable: true, Short: "Time between announcements after the first burst; 0 for none"},
			{Name: "arp_rate", Type: "integer", Default: strconv.Itoa(DefaultARPRate), Reloadable: true, Short: "The most ARP frames that this host sends within a second for all its addresses together; 0 for no limit",
				Long: "An announcement of this address waits while as many have left, for whichever address. At most two in five repeat earlier ones, so that there is room for addresses " +
					"that are just taken over. Switches that inspect ARP close a port at 15 a second, unless told otherwise. Without such a switch, and with more than five addresses that move together, 0 is faster."},
		}, takeoverParameters...),
		Actions: []cluster.AdvisedAction{
			{Name: "start", Timeout: 20 * time.Second},
			{Name: "stop", Timeout: 20 * time.Second},
			{Name: "monitor", Timeout: 20 * time.Second, Interval: 10 * time.Second},
			{Name: "validate-all", Timeout: 20 * time.Second},
			{Name: "reload-agent", Timeout: 20 * time.Second},
			{Name: "meta-data", Timeout: 5 * time.Second},
		},
	},
})

// DefaultARPRate is the default of the parameter arp_rate.
const DefaultARPRate = 10
