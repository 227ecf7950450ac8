package conf

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// adoptedMark tells Adopt's files from those of version 0.5, whose databases keep the settings that they have.
const adoptedMark = "# Adopted by ha, with its includes. Keep this line, and change settings in the cluster's configuration.\n"

// Adopt turns a flattened configuration into a ServerFile that fits any node. auto is AutoFile.
func Adopt(flat, auto string) string {
	rest := without(strings.ReplaceAll(flat, adoptedMark, ""), builtin.PostgresOwns)
	// Guard would disable any other spelling in AutoFile, and so end archiving.
	if mode := Value(flat+auto, "archive_mode"); mode != "on" && slices.Contains([]string{"always", "on"}, normal(mode)) {
		rest += "archive_mode = on\n"
	}
	return adoptedMark + rest
}

// Adopted returns the value that a setting had before the adoption, or "".
func (s Server) Adopted(name string) string {
	if !strings.Contains(s.Own, adoptedMark) {
		return ""
	}
	return Value(s.Own, name)
}

// kept returns the adopted settings that replace the cluster's choice.
func (s Server) kept() map[string]string {
	kept := map[string]string{"unix_socket_directories": strings.Join(append([]string{SocketDirectory}, s.Sockets...), ", ")}
	for _, name := range []string{"password_encryption", "synchronous_commit"} {
		if value := normal(s.Adopted(name)); value != "" && builtin.CheckPostgresSetting(name, value) == nil {
			kept[name] = value
		}
	}
	return kept
}

// Difference is a setting that an adoption changes. An empty value is PostgreSQL's default.
type Difference struct{ Name, Before, After string }

// serverDefaults has PostgreSQL's defaults for what the cluster sets, unless they are empty, 0 or off.
var serverDefaults = map[string]string{
	"allow_alter_system": "on", "fsync": "on", "full_page_writes": "on", "hot_standby": "on", "restart_after_crash": "on",
	"synchronous_commit": "on", "listen_addresses": "localhost", "port": "5432", "password_encryption": "scram-sha-256",
	"max_connections": "100", "max_locks_per_transaction": "64", "max_wal_senders": "10", "max_worker_processes": "8",
	"max_replication_slots": "10", "max_slot_wal_keep_size": "-1", "recovery_target_timeline": "latest",
	"wal_receiver_status_interval": "10s", "wal_receiver_timeout": "1min", "wal_sender_timeout": "1min",
}

// Differences compares a flattened configuration and its AutoFile with what the server would have instead.
func (s Server) Differences(flat, auto string) (differences []Difference) {
	guarded, _ := s.Guard(auto)
	before := Values(Assignments(serverDefaults) + flat + auto)
	after := Values(Assignments(serverDefaults) + strings.Replace(s.Render(), s.includeOwn(), s.Own, 1) + guarded)
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !strings.HasPrefix(name, "include") && cmp.Or(normal(before[name]), "off") != cmp.Or(normal(after[name]), "off") {
			differences = append(differences, Difference{name, before[name], after[name]})
		}
	}
	return differences
}

// normal gives each value one spelling, for comparisons.
func normal(value string) string {
	switch value = strings.ToLower(value); value {
	case "true", "yes", "1":
		return "on"
	case "false", "no", "0":
		return "off"
	}
	return strings.NewReplacer("/var/run/", "/run/", ", ", ",").Replace(value)
}
