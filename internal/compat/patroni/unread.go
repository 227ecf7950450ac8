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
	harmlessLocal   = "namespace log ctl etcd etcd3 zookeeper exhibitor raft thread_pool_size thread_stack_size"
	harmlessDynamic = `loop_wait retry_timeout maximum_lag_on_failover maximum_lag_on_syncnode max_timelines_history check_timeline
		master_start_timeout primary_start_timeout master_stop_timeout primary_stop_timeout member_slots_ttl ignore_slots`
	harmlessServer = `connect_address proxy_address pgpass use_unix_socket use_unix_socket_repl use_pg_rewind pg_ctl_timeout database
		remove_data_directory_on_rewind_failure remove_data_directory_on_diverged_timelines authentication superuser replication pg_rewind`
	harmlessAPI = `connect_address authentication auth allowlist allowlist_include_members keyfile keyfile_password cafile ciphers
		verify_client request_queue_size thread_pool_size server_tokens`
)

// ignore removes keys that Patroni does not read in this section.
func (h *host) ignore(s section, keys string) {
	for key := range strings.FieldsSeq(keys) {
		if s.take(key) != nil {
			h.notInForce(s.at(key), "ignores it in this place")
		}
	}
}

func (h *host) notInForce(at, reason string) {
	h.remark(config.SpelledOut, at, "it is omitted, because Patroni %s", reason)
}

// alternatives says what to do about the known keys that are not converted.
var alternatives = map[string]string{
	"standby_cluster": "standby clusters are not supported, and the adoption would promote this one; keep it on Patroni",
	"citus":           "Citus groups are not supported: a failover would not update pg_dist_node; keep this database on Patroni",
	"kubernetes":      "ha runs on hosts, and updates no Kubernetes service",
	"failsafe_mode":   "without quorum, the primary stops serving",
	"pause":           "the cluster fails over from the start; 'ha resource maintenance' suspends that",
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

// reportUnread reports each value that nothing has read, unless it is empty or turns a known feature off.
func (h *host) reportUnread(s section) {
	for _, key := range s.keys() {
		if inner, opened := s.values[key].(section); opened {
			h.reportUnread(inner)
			continue
		}
		value, advice := fmt.Sprint(s.values[key]), alternatives[key]
		isEmpty := !s.has(key) || slices.Contains([]string{"", "[]", "map[]"}, value)
		if isEmpty || advice != "" && isOff(value) {
			continue
		}
		h.remark(config.LeftOut, s.at(key), "%s", cmp.Or(advice, "it is unknown here, or has no counterpart"))
	}
}
