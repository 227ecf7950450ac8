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
		Short:   "A virtual IP address (IPv4 or IPv6)",
		Long: "Adds the address to a network interface and announces it by gratuitous ARP or unsolicited neighbour advertisements, " +
			"in a burst at takeover and periodically afterwards. On Ethernet, it first checks for up to 20 ms that no other host has the address. " +
			"That check follows the takeover instead if the previous holder has just released the address or is confirmed off, or if arp_rate would delay it. " +
			"The loss of the address, its interface or the carrier is detected at once. " +
			"A stop removes the address from any interface, even if it was present before the cluster took it over. The host's own addresses are refused and never removed: those of cluster links, those assigned by DHCP or autoconfiguration, " +
			"and the first address of an interface in each network (a /32 or /128 only if it is the first of all). The agent enables promote_secondaries on the interface, so that a stop leaves the network's other addresses in place.",
		Parameters: append([]cluster.AgentParameter{
			{Name: "address", Type: "address", Unique: true, Short: "The address, with or without prefix length",
				Long: "For example 10.0.0.100/24 or 2001:db8::100/64. The default prefix length is that of the host's own address in that network. " +
					"It is required unless claim or a notify command redirects the clients, and the hosts need no further address."},
			{Name: cluster.ClaimParam, Type: "string", Short: "Command that makes the network deliver the address to this node, as in a cloud",
				Long: "It runs as root after a takeover, with HA_ADDRESS, HA_NODE and HA_RESOURCE, and is repeated until it succeeds. An address outside the host's networks goes on the interface of the default route, always as a /32 or /128."},
			{Name: "verify", Type: "string", Reloadable: true, Short: "Command that asks where the network delivers the address",
				Long: "It exits with 0 for this node, with 10 for elsewhere, and with any other code if it cannot tell. Without it, a claim is repeated once after claim_timeout."},
			{Name: "claim_timeout", Type: "second", Default: "30s", Reloadable: true, Short: "Time limit of claim and verify, from 1s to 10m"},
			{Name: "verify_interval", Type: "second", Default: "10s", Reloadable: true, Short: "Time between two runs of verify on the holder, from 1s to 10m"},
			{Name: "link", Type: "interface", Short: "Network interface",
				Long: "By default the interface that is up and whose network contains the address; never lo. For real servers behind an LVS director, set link = \"lo\"; the address is then not announced."},
			{Name: "serves", Type: "string", Reloadable: true, Short: "The resource, group or clone that clients reach at this address",
				Long: "The address is placed only where that resource runs, or is promoted. It prefers the instances of a clone that pass their checks, and stays if none does."},
			{Name: cluster.BalanceParam, Type: "string", Short: "TCP ports whose connections are spread over the clone that the address serves",
				Long: "For example \"80 443\". Each healthy instance gets a share and answers the clients directly. It needs nft on every node, and one Ethernet segment."},
			{Name: cluster.DrainParam, Type: "second", Default: "30s", Reloadable: true, Short: "How long the planned stop of a balanced instance waits for its connections",
				Long: "At most 10 minutes. It does not count towards the timeout of the stop."},
			{Name: "gateway", Type: "string", Reloadable: true, Short: "A host on the clients' network that must answer, or none",
				Long: "By default the interface's default gateway. The address leaves a node that gets no answer for 1.5 s, if another node does."},
			{Name: cluster.RoutesParam, Type: "string", Reloadable: true, Short: "Routes that are added, restored and removed with the address: \"default via 192.0.2.1 dev eth1\"",
				Long: "Separate at most 256 routes by commas or line breaks. Each is a destination, followed by via, dev, src, metric, table (a number) or onlink, as in ip route. " +
					"It may instead begin with blackhole, unreachable or prohibit."},
			{Name: "label", Type: "label", Short: "Label of an IPv4 address, such as eth0:web"},
			{Name: "preferred_lft", Type: "select", Options: []string{"0", "forever"}, Default: "0", Reloadable: true, Short: "How long the host prefers an IPv6 address as the source of outgoing connections",
				Long: "With 0, outgoing connections use the host's other addresses, and do not break when this one moves. With forever the kernel may choose it for them."},
			{Name: "announce_interval", Type: "second", Default: "30s", Reloadable: true, Short: "Time between announcements after the first burst; 0 for none"},
			{Name: "arp_rate", Type: "integer", Default: strconv.Itoa(DefaultARPRate), Reloadable: true, Short: "Maximum ARP frames per second for all virtual IPs of this host; 0 for no limit",
				Long: "Announcements above the limit are delayed. Repeats use at most 40 percent of it, which leaves room for new takeovers. " +
					"By default, switches with ARP inspection disable a port at 15 frames per second. Without such a switch, and with more than five addresses that move together, 0 is faster."},
		}, takeoverParameters...),
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "monitor", Interval: 10 * time.Second},
			{Name: "validate-all"},
			{Name: "reload-agent"},
			{Name: "meta-data"},
		},
	},
})

// DefaultARPRate is the default of the parameter arp_rate.
const DefaultARPRate = 10
