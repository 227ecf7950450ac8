package conf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// Files gives access to configuration files.
type Files interface {
	Read(path string) ([]byte, error)
	Names(directory string) ([]string, error) // of its files, sorted
}

// Walk visits the lines of a configuration file and of those that it includes, in the server's order.
func Walk(files Files, path string, visit func(path string, number int, line string)) error {
	return walk(files, path, false, 0, visit)
}

func walk(files Files, path string, optional bool, depth int, visit func(string, int, string)) error {
	const deepest = 10 // as in the server
	if depth > deepest {
		return fmt.Errorf("%s: the includes are nested too deeply", path)
	}
	text, err := files.Read(path)
	if optional && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)) {
		return nil
	} else if err != nil {
		return err
	}
	for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") {
		name, target := parse(line)
		if name != "include" && name != "include_if_exists" && name != "include_dir" {
			visit(path, i+1, line)
			continue
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		entries := []string{""}
		if name == "include_dir" {
			if entries, err = files.Names(target); err != nil {
				return err
			}
			entries = slices.DeleteFunc(entries, func(e string) bool { return e[0] == '.' || !strings.HasSuffix(e, ".conf") })
		}
		for _, entry := range entries {
			if err := walk(files, filepath.Join(target, entry), name == "include_if_exists", depth+1, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

// Flatten returns a configuration file with the text of its includes in their place.
func Flatten(files Files, path string) (string, error) {
	var b strings.Builder
	last := path
	err := Walk(files, path, func(path string, _ int, line string) {
		if path != last {
			fmt.Fprintf(&b, "# From %q:\n", path)
		}
		b.WriteString(line + "\n")
		last = path
	})
	return b.String(), err
}

// adoptedMark tells Adopt's files from those of version 0.5, whose databases keep the settings that they have.
const adoptedMark = "# Adopted by ha, with its includes. Keep this line, and change settings in the cluster's configuration.\n"

// Adopt turns a flattened configuration into a ServerFile that fits any node. auto is AutoFile.
func Adopt(flat, auto string) string {
	rest, _ := without(strings.ReplaceAll(flat, adoptedMark, ""), func(name, _ string) bool { return builtin.PostgresOwns(name) })
	// Guard would remove any other spelling from AutoFile, and so end archiving.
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
