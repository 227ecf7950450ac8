package keepalived

import (
	"slices"
	"strings"
)

// harmless lists the statements that the import drops without a remark, by the block that they
// are in ("" is the top level). "{}" marks one whose block is dropped with it. A statement belongs
// here only if it cannot change which host holds an address, or what runs.
var harmless = []struct{ in, keywords string }{
	// keepalived's own processes, files and logs.
	{"", "use_pid_dir child_wait_time instance"},
	{"global_defs", `router_id process_names process_name vrrp_process_name checker_process_name bfd_process_name
		tmp_config_directory config_save_dir data_use_instance umask random_seed include_check log_unknown_vrids
		reload_check_config reload_file reload_time_file reload_repeat dynamic_interfaces
		max_auto_priority min_auto_priority_delay vrrp_priority checker_priority bfd_priority
		vrrp_no_swap checker_no_swap bfd_no_swap vrrp_cpu_affinity checker_cpu_affinity bfd_cpu_affinity
		vrrp_rt_priority checker_rt_priority bfd_rt_priority vrrp_rlimit_rttime checker_rlimit_rttime bfd_rlimit_rttime
		vrrp_rlimit_rtime checker_rlimit_rtime bfd_rlimit_rtime`},
	{"vrrp_instance", "debug"},

	// Socket buffers.
	{"global_defs", `vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs
		vrrp_netlink_monitor_rcv_bufs_force lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs
		lvs_netlink_monitor_rcv_bufs_force process_monitor_rcv_bufs process_monitor_rcv_bufs_force
		vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier`},
	{"vrrp_instance", "kernel_rx_buf_size"},

	// ha:ip has its own schedule of announcements, and answers every competing advertisement.
	{"", "garp_group{}"},
	{"global_defs", `vrrp_garp_master_delay vrrp_garp_master_repeat vrrp_garp_master_refresh_repeat vrrp_garp_lower_prio_delay
		vrrp_garp_lower_prio_repeat vrrp_garp_interval vrrp_gna_interval vrrp_min_garp
		vrrp_lower_prio_no_advert vrrp_higher_prio_send_advert vrrp_skip_check_adv_addr`},
	{"vrrp_instance", `garp_master_delay garp_master_repeat garp_master_refresh_repeat garp_lower_prio_delay garp_lower_prio_repeat
		lower_prio_no_advert higher_prio_send_advert skip_check_adv_addr`},

	// What ha does anyway.
	{"", "linkbeat_use_polling linkbeat_interfaces{}"},
	{"global_defs", "linkbeat_use_polling vrrp_check_unicast_src"},
	{"vrrp_instance", "accept promote_secondaries native_ipv6 linkbeat_use_polling check_unicast_src"},
	{"vrrp_script", "init_fail"},

	// Settings of features that are reported where a statement turns them on: smtp_alert,
	// virtual_server, no_accept, use_vmac, and so on.
	{"global_defs", `notification_email{} notification_email_from smtp_server smtp_helo_name smtp_connect_timeout no_email_faults
		smtp_alert_checker no_checker_emails checker_log_all_failures rs_init_notifies
		lvs_id lvs_timeouts lvs_flush lvs_flush_on_stop lvs_flush_onstop
		nftables nftables_priority nftables_counters nftables_ifindex nftables_ipvs nftables_ipvs_priority nftables_ipvs_start_fwmark
		vrrp_iptables vrrp_ipsets vmac_prefix vmac_addr_prefix disable_local_igmp snmp_socket dbus_service_name
		startup_script_timeout shutdown_script_timeout fifo_write_vrrp_states_on_reload`},
	{"vrrp_instance", "vmac_xmit_base"},
	{"vrrp_sync_group", "global_tracking"},
}

func isHarmless(context, keyword string) bool {
	for _, row := range harmless {
		if row.in == context && strings.Contains(row.keywords, keyword) && slices.Contains(strings.Fields(row.keywords), keyword) {
			return true
		}
	}
	return false
}

const (
	useAlert   = "add an alert block to be notified of failovers"
	useMetrics = "ha has Prometheus metrics and alerts instead"
	useNetwork = "put it in the host's network configuration"
	useNotify  = "add and remove it in vrrp_notify_master and vrrp_notify_backup"
	useBalance = `if the real servers are the cluster's nodes, set balance = "PORT" and serves on the virtual IP (docs/reference/balancer.md); otherwise run HAProxy behind it`
	useIPVSAdm = "if the hosts use IPVS, start its connection synchronization with ipvsadm"
	ownMAC     = "the address uses the MAC address of the holder's interface, and is announced at each takeover"
)

// alternatives says what to do about common statements that are not converted.
var alternatives = map[string]string{
	"virtual_server": useBalance, "virtual_server_group": useBalance,
	"lvs_sync_daemon": useIPVSAdm, "lvs_sync_daemon_interface": useIPVSAdm,
	"smtp_alert": useAlert, "smtp_alert_vrrp": useAlert,
	"enable_traps": useMetrics, "enable_snmp_vrrp": useMetrics, "enable_snmp_checker": useMetrics, "enable_snmp_rfc": useMetrics,
	"static_ipaddress": useNetwork, "static_routes": useNetwork, "static_rules": useNetwork,
	"virtual_rules": useNotify,
	"use_vmac":      ownMAC, "use_vmac_addr": ownMAC, "use_ipvlan": ownMAC,
	"track_file":         "use a check block with a command that tests the file, or 'ha node standby' for maintenance",
	"no_accept":          "the holder accepts packets for the address; drop them in the firewall",
	"dont_track_primary": "a node whose interface is down does not hold the address",
}
