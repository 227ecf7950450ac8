package builtin

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	forReplication  = "the cluster manages replication"
	forCertificates = "replicas authenticate with the cluster's certificates"
	forLogins       = "replicas and the cluster could not log in"
	forDurability   = "failover would lose commits or corrupt data without it"
)

// ownedSetting is a server setting that only the agent may set.
type ownedSetting struct {
	reason string
	// If fixed, every server of the major versions from since to until has the value. 0 is no bound.
	fixed        bool
	value        string
	since, until int
}

func fixed(value, reason string) ownedSetting {
	return ownedSetting{reason: reason, fixed: true, value: value}
}

func (s ownedSetting) in(since, until int) ownedSetting {
	s.since, s.until = since, until
	return s
}

var postgresOwned = map[string]ownedSetting{
	"port":                          {reason: "use the option port"},
	"data_directory":                {reason: "use the option data"},
	"hba_file":                      {reason: "use the options clients and hba"},
	"max_slot_wal_keep_size":        {reason: "use the option max_wal_kept"},
	"synchronous_standby_names":     {reason: "use the options synchronous and synchronous_min"},
	"listen_addresses":              {reason: "the virtual IPs and the replicas need every address; restrict access with the options clients and hba"},
	"local_preload_libraries":       {reason: "use session_preload_libraries"},
	"config_file":                   {reason: "the cluster writes that file"},
	"ident_file":                    {reason: "use the option ident"},
	"external_pid_file":             {reason: "the cluster supervises the server"},
	"ssl_ca_file":                   {reason: "use the option client_ca"},
	"primary_conninfo":              {reason: forReplication},
	"recovery_target_action":        {reason: forReplication},
	"wal_retrieve_retry_interval":   {reason: forReplication},
	"restart_after_crash":           fixed("off", "a server that restarted by itself would show commits that no replica has confirmed"),
	"allow_alter_system":            fixed("off", "ALTER SYSTEM could turn synchronous replication off").in(17, 0),
	"ssl":                           fixed("on", "replication needs TLS"),
	"ssl_max_protocol_version":      fixed("", "replication needs TLS 1.3"),
	"db_user_namespace":             fixed("off", forLogins).in(0, 16),
	"pre_auth_delay":                fixed("0", forLogins),
	"post_auth_delay":               fixed("0", forLogins),
	"wal_receiver_status_interval":  fixed("1s", forReplication),
	"ssl_crl_file":                  fixed("", forCertificates),
	"ssl_crl_dir":                   fixed("", forCertificates),
	"fsync":                         fixed("on", forDurability),
	"full_page_writes":              fixed("on", forDurability),
	"wal_log_hints":                 fixed("on", "pg_rewind needs it"),
	"hot_standby":                   fixed("on", forReplication),
	"primary_slot_name":             fixed("", forReplication),
	"promote_trigger_file":          fixed("", forReplication).in(0, 15),
	"restore_command":               fixed("", forReplication),
	"recovery_min_apply_delay":      fixed("0", forReplication),
	"recovery_target":               fixed("", forReplication),
	"recovery_target_lsn":           fixed("", forReplication),
	"recovery_target_name":          fixed("", forReplication),
	"recovery_target_time":          fixed("", forReplication),
	"recovery_target_timeline":      fixed("latest", forReplication),
	"recovery_target_xid":           fixed("", forReplication),
	"idle_replication_slot_timeout": fixed("0", forReplication).in(18, 0),
	"wal_receiver_create_temp_slot": fixed("off", forReplication),
}

// PostgresOwns reports whether only the agent may set a server setting, named in lower case.
func PostgresOwns(name string) bool {
	_, owned := postgresOwned[name]
	return owned
}

// PostgresFixed returns the settings that are the same on all servers of a major version.
func PostgresFixed(version int) map[string]string {
	settings := map[string]string{}
	for name, s := range postgresOwned {
		if s.fixed && version >= s.since && (s.until == 0 || version <= s.until) {
			settings[name] = s.value
		}
	}
	return settings
}

// postgresChoices has the settings of which only some values are compatible with failover.
var postgresChoices = map[string][]string{
	"synchronous_commit": {"on", "remote_apply"},
	"archive_mode":       {"on", "off"}, // replicas hold history files that must not reach an archive
	"ssl_ecdh_curve":     {"prime256v1", "secp384r1", "secp521r1"},
	"wal_level":          {"replica", "logical"},
}

// PostgresLimits are the settings that must be at least as high on a replica as on its primary.
var PostgresLimits = []string{"max_connections", "max_locks_per_transaction", "max_prepared_transactions", "max_wal_senders", "max_worker_processes"}

// PostgresMinimums are enough for four replicas that are all being rebuilt.
var PostgresMinimums = map[string]int{"max_wal_senders": 16, "max_replication_slots": 16}

var postgresIncludes = []string{"include", "include_dir", "include_if_exists"}

// isBrief reports whether a timeout is on, and shorter than the 5 s that a busy replica may need to answer.
func isBrief(timeout string) bool {
	timeout = strings.Replace(strings.ReplaceAll(timeout, " ", ""), "min", "m", 1)
	d, err := time.ParseDuration(timeout)
	if err != nil {
		d, _ = time.ParseDuration(timeout + "ms")
	}
	return d > 0 && d < 5*time.Second
}

// CheckPostgresSetting returns why a server setting, named in lower case, may not have this value.
func CheckPostgresSetting(name, value string) error {
	if s, owned := postgresOwned[name]; owned && (name != "listen_addresses" || value != "*") { // the cluster's own value
		return fmt.Errorf("%s cannot be set: %s", name, s.reason)
	}
	if slices.Contains(postgresIncludes, name) {
		return fmt.Errorf("%s cannot be set: it is not a setting", name)
	}
	if choices, ok := postgresChoices[name]; ok && !slices.Contains(choices, value) {
		return fmt.Errorf("%s must be %s: failover depends on it", name, strings.Join(choices, " or "))
	}
	least := PostgresMinimums[name]
	if n, err := strconv.ParseUint(value, 10, 31); err != nil && (least > 0 || slices.Contains(PostgresLimits, name)) {
		return fmt.Errorf("%s must be a whole number, not %q", name, value)
	} else if int(n) < least {
		return fmt.Errorf("%s must be at least %d: replicas need that many while they are rebuilt", name, least)
	}
	if slices.Contains([]string{"wal_sender_timeout", "wal_receiver_timeout", "tcp_user_timeout"}, name) && isBrief(value) {
		return fmt.Errorf("%s must be 0 or at least 5s: a shorter one disconnects working replicas", name)
	}
	if value == "" && name == "unix_socket_directories" {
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
