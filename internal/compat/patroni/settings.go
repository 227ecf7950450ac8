package patroni

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

var (
	// overridden are the settings that Patroni sets itself, whatever its configuration says.
	overridden = []string{"listen_addresses", "port", "cluster_name", "hot_standby", "wal_log_hints"}
	// onlyDynamic are those that it ignores in the local file.
	onlyDynamic = append([]string{"wal_level", "wal_keep_segments", "wal_keep_size", "track_commit_timestamp", "max_replication_slots"}, builtin.PostgresLimits...)
	// minimums are the values below which it uses its default.
	minimums = map[string]int{"max_connections": 25, "max_locks_per_transaction": 32, "max_worker_processes": 2}

	oldPatroni = oldcalls.Software{Daemons: "patroni", Tools: `\bpatronictl\b|:\d+/(patroni|cluster|config|history)\b`}
)

func (h *host) settings(local, shared section) {
	for _, key := range local.keys() {
		if slices.Contains(onlyDynamic, strings.ToLower(key)) {
			local.take(key)
			h.notInForce(local.at(key), "takes it only from the dynamic configuration")
		}
	}
	h.parameters, h.block.settings = map[string]string{}, map[string]string{}
	places := map[string]string{}
	for _, s := range []section{shared, local} {
		for _, key := range s.keys() {
			name, isSet, value := strings.ToLower(key), s.has(key), s.text(key)
			switch {
			case !isSet, slices.Contains(overridden, name), name == "synchronous_standby_names" && h.synchronous:
				delete(h.parameters, name)
			case isTooLow(name, value):
				h.notInForce(s.at(key), "uses its default in place of such a low value")
			default:
				h.parameters[name], places[name] = value, s.at(key)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(h.parameters)) {
		h.setting(places[name], name, h.parameters[name])
		if strings.HasSuffix(name, "_command") {
			h.checkCommand(places[name], h.parameters[name])
		}
	}
}

func isTooLow(name, value string) bool {
	n, err := strconv.Atoi(value)
	least, isLimited := minimums[name]
	belowMinimum := isLimited && err == nil && n < least
	return belowMinimum || name == "wal_level" && value == "minimal"
}

func (h *host) checkCommand(at, command string) {
	if where := h.calls.Find(command); where != "" {
		h.remark(config.ToDo, at, "%s queries Patroni, which will not be running; use /primary of health_port, or pg_is_in_recovery()", where)
	} else if h.calls.Unreadable(command) != nil {
		h.remark(config.SpelledOut, at, "its program cannot be read here; make sure that it does not query Patroni")
	}
}

func (h *host) setting(at, name, value string) {
	fixed, isFixed := builtin.PostgresFixed(builtin.OldestPostgres)[name]
	switch {
	case name == "log_file_mode" || name == "unix_socket_permissions": // YAML has made a number of the octal digits
		if mode, err := strconv.ParseUint(value, 0, 16); err == nil {
			value = fmt.Sprintf("%#o", mode)
		}
	case name == "wal_level" && value == "hot_standby":
		value = "replica"
	case (isFixed || name == "archive_mode" || name == "synchronous_commit") && isOn(value):
		value = "on"
	}
	switch err := builtin.CheckPostgresSetting(name, value); {
	case isFixed && value == fixed:
	case name == "hba_file" || name == "ident_file": // see rulesInForce
	case name == "ssl_ca_file":
		if h.block.clientCA = value; value != "" && !path.IsAbs(value) {
			h.block.clientCA = path.Join(h.block.data, value)
		}
	case name == "max_slot_wal_keep_size" && len(builtin.CheckPostgres(map[string]string{"max_wal_kept": value})) == 0:
		h.block.maxWALKept = value
	case name == "wal_keep_segments":
		h.remark(config.SpelledOut, at, "it is omitted: PostgreSQL no longer has it, and max_wal_kept keeps WAL for replicas")
	case err != nil && builtin.PostgresMinimums[name] > 0:
		h.remark(config.SpelledOut, at, "it is omitted, and the cluster raises it: %v", err)
	case err != nil:
		h.remark(config.LeftOut, at, "%v", err)
	case name == "" || shown(name) != name || strings.Contains(name, "-"):
		h.remark(config.LeftOut, at, "this is not the name of a setting")
	case h.mayHavePassword(name, value):
		h.remark(config.SpelledOut, at, "it is omitted, because it may contain a password; it stays in force from the adopted postgresql.conf")
	case name == "unix_socket_directories" && !path.IsAbs(value):
		h.remark(config.LeftOut, at, "the socket is in /run/postgresql instead of a relative directory")
	case name == "unix_socket_directories": // the adoption keeps it, and only then are the directories created after a boot
	default:
		h.block.settings[name] = value
	}
}

// mayHavePassword errs on the safe side, since an omitted setting keeps its value.
func (h *host) mayHavePassword(name, value string) bool {
	_, ofExtension, _ := strings.Cut(name, ".")
	if ofExtension != "" && !regexp.MustCompile(`^(-?[\d.]+ ?[a-zA-Z]{0,3}|on|off|true|false|all|top|none|json|text)$`).MatchString(value) {
		return true // applications keep keys under any name
	}
	return strings.HasSuffix(name, "_command") || ofExtension != "" && cluster.MayBeSecret(cluster.NVPair{Name: ofExtension, Value: value}) ||
		slices.Contains(h.passwords, value)
}

// passwordsIn collects the values of all keys that are named like a secret, outside the server's settings.
func passwordsIn(values map[string]any) (passwords []string) {
	for key, value := range values {
		if inner, ok := value.(map[string]any); ok && key != "parameters" {
			passwords = append(passwords, passwordsIn(inner)...)
		} else if text, _ := value.(string); text != "" && cluster.SecretName(key) {
			passwords = append(passwords, text)
		}
	}
	return passwords
}
