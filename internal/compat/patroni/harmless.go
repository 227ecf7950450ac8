package patroni

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/config"
)

// The keys that are dropped without a remark. They configure Patroni's own process and store, or how it
// rewinds and picks a replica, which the cluster does without losing a commit.
const (
	harmlessLocal   = "namespace log ctl etcd etcd3 consul zookeeper exhibitor raft thread_pool_size thread_stack_size"
	harmlessDynamic = `loop_wait retry_timeout maximum_lag_on_failover maximum_lag_on_syncnode max_timelines_history check_timeline
		master_start_timeout primary_start_timeout master_stop_timeout primary_stop_timeout member_slots_ttl ignore_slots pause`
	harmlessServer = `connect_address proxy_address pgpass use_unix_socket use_unix_socket_repl use_pg_rewind use_slots pg_ctl_timeout database
		remove_data_directory_on_rewind_failure remove_data_directory_on_diverged_timelines superuser replication pg_rewind`
)

// alternatives says what to do about the known keys that are not converted.
var alternatives = map[string]string{
	"standby_cluster": "standby clusters are not supported, and the adoption would promote this one; keep it on Patroni",
	"citus":           "Citus groups are not supported: a failover would not update pg_dist_node; keep this database on Patroni",
	"kubernetes":      "ha runs on hosts, and updates no Kubernetes service",
	"failsafe_mode":   "without quorum, the primary stops serving",
	"callbacks":       "scripts are not called; use address for a virtual IP, and an alert block for notifications",
	"pre_promote":     "it is not called; use a fence_device to fence the former primary",
	"before_stop":     "it is not called; make a pooler a resource that is ordered after the database",
	"recovery_conf":   "replicas stream from the primary without a delay, and read no archive",
	"basebackup":      "replicas are copied with the cluster's own options; wal_directory replaces waldir",
	"custom_conf":     "the adoption merges that file into postgresql.conf, so later edits of it have no effect",
	"noloadbalance":   "/replica succeeds on every current replica; remove this node from the load balancer",
	"replicatefrom":   "every replica streams from the primary",
	"nostream":        "every replica streams from the primary",
}

// reportRest reports the keys of a section that nothing has read, unless they are empty or turned off.
func (h *host) reportRest(s section, harmless string) {
	if s.section("consul").flag("register_service") {
		h.remark(config.LeftOut, s.at("consul.register_service"), "define the services in Consul yourself, with HTTP checks of health_port")
	}
	for _, key := range s.keys() {
		value := fmt.Sprint(s.values[key])
		if s.has(key) && value != "map[]" && (value == "0" || !isOff(value)) && !slices.Contains(strings.Fields(harmless), key) {
			h.remark(config.LeftOut, s.at(key), "%s", cmp.Or(alternatives[key], "it is unknown here, or has no counterpart"))
		}
	}
}
