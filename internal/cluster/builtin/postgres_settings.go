package builtin

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	forReplication = "the cluster manages replication"
	forDurability  = "failover would lose commits or corrupt data without it"
)

// postgresOwned has the server settings that only the agent may set, each with the reason.
var postgresOwned = map[string]string{
	"port":                          "use the option port",
	"data_directory":                "use the option data",
	"hba_file":                      "use the options clients and hba",
	"max_slot_wal_keep_size":        "use the option max_wal_kept",
	"synchronous_standby_names":     "use the options synchronous and synchronous_min",
	"config_file":                   "the cluster writes that file",
	"ident_file":                    "the cluster writes that file",
	"external_pid_file":             "the cluster supervises the server",
	"restart_after_crash":           "the cluster supervises the server",
	"include":                       "it is not a setting",
	"include_dir":                   "it is not a setting",
	"include_if_exists":             "it is not a setting",
	"ssl":                           "replication needs TLS",
	"ssl_ca_file":                   "replicas authenticate with the cluster's certificates",
	"ssl_crl_file":                  "replicas authenticate with the cluster's certificates",
	"ssl_crl_dir":                   "replicas authenticate with the cluster's certificates",
	"fsync":                         forDurability,
	"full_page_writes":              forDurability,
	"wal_log_hints":                 "pg_rewind needs it",
	"hot_standby":                   forReplication,
	"primary_conninfo":              forReplication,
	"primary_slot_name":             forReplication,
	"promote_trigger_file":          forReplication,
	"restore_command":               forReplication,
	"recovery_min_apply_delay":      forReplication,
	"recovery_target":               forReplication,
	"recovery_target_action":        forReplication,
	"recovery_target_lsn":           forReplication,
	"recovery_target_name":          forReplication,
	"recovery_target_time":          forReplication,
	"recovery_target_timeline":      forReplication,
	"recovery_target_xid":           forReplication,
	"idle_replication_slot_timeout": forReplication,
	"wal_receiver_create_temp_slot": forReplication,
	"wal_retrieve_retry_interval":   forReplication,
}

// postgresChoices has the settings of which only some values are compatible with failover.
var postgresChoices = map[string][]string{
	"synchronous_commit": {"on", "remote_apply"},
	"archive_mode":       {"on", "off"}, // replicas hold history files that must not reach an archive
	"wal_level":          {"replica", "logical"},
}

// PostgresLimits are the settings that must be at least as high on a replica as on its primary.
var PostgresLimits = []string{"max_connections", "max_locks_per_transaction", "max_prepared_transactions", "max_wal_senders", "max_worker_processes"}

// CheckPostgresSetting returns why a server setting, named in lower case, may not have this value.
func CheckPostgresSetting(name, value string) error {
	if reason, owned := postgresOwned[name]; owned {
		return fmt.Errorf("%s cannot be set: %s", name, reason)
	}
	if choices, ok := postgresChoices[name]; ok && !slices.Contains(choices, value) {
		return fmt.Errorf("%s must be %s: failover depends on it", name, strings.Join(choices, " or "))
	}
	if _, err := strconv.ParseUint(value, 10, 31); err != nil && slices.Contains(PostgresLimits, name) {
		return fmt.Errorf("%s must be a whole number, not %q", name, value)
	}
	if value == "" && (name == "unix_socket_directories" || name == "listen_addresses") {
		return fmt.Errorf("%s must not be empty: the cluster connects to the server", name)
	}
	return nil
}

func parsePostgresSettings(text string) (map[string]string, error) {
	settings := map[string]string{}
	for line := range strings.SplitSeq(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		name, value = strings.ToLower(strings.TrimSpace(name)), strings.TrimPrefix(value, " ")
		if !ok || !isName(name, "_.") || strings.ContainsFunc(value, isControl) {
			return nil, fmt.Errorf("%q is not of the form name = value", line)
		}
		if _, twice := settings[name]; twice {
			return nil, fmt.Errorf("%s is set twice", name)
		}
		if err := CheckPostgresSetting(name, value); err != nil {
			return nil, err
		}
		settings[name] = value
	}
	if (settings["ssl_cert_file"] == "") != (settings["ssl_key_file"] == "") {
		return nil, fmt.Errorf("ssl_cert_file and ssl_key_file must be set together")
	}
	return settings, nil
}
