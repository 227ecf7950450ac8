package builtin

import "linuxha/internal/cluster"

// The values of the parameter "takeover" of ha:ip.
const (
	TakeoverFence = "fence"
	TakeoverVRRP  = cluster.TakeoverVRRP
)

// takeoverParameters are those of ha:ip that select VRRP and configure it.
var takeoverParameters = []cluster.AgentParameter{
	{Name: "takeover", Type: "select", Options: []string{TakeoverFence, TakeoverVRRP}, Default: TakeoverFence, Short: "How another node takes the address over",
		Long: "With fence, the address moves only after its holder has stopped it or has been fenced. With vrrp, every node runs a VRRP speaker and the speakers elect the holder, " +
			"without quorum or fencing. Two nodes then hold the address while advertisements are lost, so use it only for stateless services. The parameters vrrp_* need vrrp."},
	{Name: "vrrp_id", Type: "integer", Short: "Virtual router ID, 1 to 255",
		Long: "By default it is derived from the address. It is required unless vrrp_peers is members."},
	{Name: "vrrp_version", Type: "select", Options: []string{"2", "3"}, Default: "3", Short: "VRRP version; 2 supports only IPv4"},
	{Name: "vrrp_checksum", Type: "select", Options: []string{"rfc5798", "rfc9568"}, Default: "rfc5798", Short: "Checksum that version 3 sends over IPv4",
		Long: "rfc5798 includes a pseudo-header, as keepalived does by default. Use rfc9568 if another router omits it, as keepalived does with v3_checksum_as_v2. Both are accepted."},
	{Name: "vrrp_interval", Type: "second", Short: "Time between advertisements; default 100ms, or 1s with version 2",
		Long: "Version 3 allows multiples of 10ms up to 40.95s, and version 2 whole seconds up to 255s. A backup takes over after three to four intervals."},
	{Name: "vrrp_priority", Type: "string", Reloadable: true, Short: "Priority from 2 to 254, for all nodes or per node: \"100 alpha=150\"",
		Long: "A node without a value has 100. If the parameter is not set, priorities descend from 250 in the order of the node names."},
	{Name: "vrrp_preempt", Type: "boolean", Default: "false", Reloadable: true, Short: "A node takes the address from a healthy holder with a lower priority"},
	{Name: "vrrp_preempt_delay", Type: "second", Default: "0s", Reloadable: true, Short: "How long a node must be a healthy backup before it preempts"},
	{Name: "vrrp_unhealthy", Type: "select", Options: []string{"yield", "fault"}, Default: "yield", Reloadable: true, Short: "What a node does while a check of the service or of the address fails",
		Long: "With yield it advertises priority 1, so the address stays if the checks fail on all nodes. With fault it resigns, as keepalived does for a script without a weight."},
	{Name: "vrrp_password", Type: "string", Private: true, Short: "Password of version 2, at most 8 bytes; it is sent in clear text"},
	{Name: "vrrp_peers", Type: "string", Default: "members", Short: "Where advertisements go: members, multicast, or a list of addresses",
		Long: "With members they go by unicast to each node that has a cluster link in the network of the advertising interface, and also to the group 224.0.0.254 or ff02::114. " +
			"For keepalived peers use multicast (224.0.0.18 or ff02::12), another multicast group's address, or the unicast addresses of all routers. Each node skips its own address in the list."},
	{Name: "vrrp_source", Type: "string", Short: "Source addresses of advertisements; each node uses the one that it has",
		Long: "By default a node uses its address in vrrp_peers or on a cluster link, or else the first address of the advertising interface (for IPv6 multicast, the link-local one)."},
	{Name: "vrrp_link", Type: "interface", Short: "Interface for advertisements; default that of the address"},
	{Name: "vrrp_track_links", Type: "string", Short: "More interfaces that must be up and have a carrier for a node to hold the address"},
	{Name: "vrrp_addresses", Type: "string", Short: "More addresses of the same virtual router: \"10.0.0.101/24 10.0.1.1/24@eth1 10.0.1.2@eth1:web\"",
		Long: "After @ comes the interface or, with a colon, the label. The default is the parameter link. The addresses must be of the same family as address."},
	{Name: "vrrp_unadvertised", Type: "string", Short: "Addresses that move with the others but are not listed in advertisements",
		Long: "They are written as in vrrp_addresses, and may be of either family."},
	{Name: "vrrp_group", Type: "string", Short: "Name of a sync group: the virtual routers of a group are held by the same node"},
	{Name: cluster.FollowsParam, Type: "string", Reloadable: true, Short: "Resource of another VRRP address, whose holder takes this one too while it is healthy",
		Long: "A fault of this address or of its service never moves the other one."},
	{Name: "vrrp_notify_master", Type: "string", Reloadable: true, Short: "Command to run when this node becomes the holder",
		Long: "Every notify parameter takes one command per line, split into words as the command of ha:process. Commands run one at a time, for at most a minute each, and never delay a takeover."},
	{Name: "vrrp_notify_backup", Type: "string", Reloadable: true, Short: "Command to run when this node becomes a backup"},
	{Name: "vrrp_notify_fault", Type: "string", Reloadable: true, Short: "Command to run when this node can no longer hold the address"},
	{Name: "vrrp_notify_stop", Type: "string", Reloadable: true, Short: "Command to run when this node's speaker stops"},
	{Name: "vrrp_notify", Type: "string", Reloadable: true, Short: "Command to run at every change",
		Long: "It gets four more arguments: INSTANCE, vrrp_name, the state (MASTER, BACKUP, FAULT or STOP) and the priority."},
	{Name: "vrrp_notify_group", Type: "string", Reloadable: true, Short: "As vrrp_notify, with the arguments GROUP, vrrp_group, the state and 0; set it on one resource of the group"},
	{Name: "vrrp_notify_user", Type: "string", Reloadable: true, Short: "USER or USER:GROUP that runs the notify commands; default root"},
	{Name: "vrrp_name", Type: "string", Reloadable: true, Short: "Name that vrrp_notify gets; default the resource's name"},
}
