package conf

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// parse returns the setting on a line of a configuration file. It does not resolve escapes.
func parse(line string) (name, value string) {
	line = strings.TrimSpace(line)
	end := strings.IndexAny(line, " \t=")
	if end < 0 || line[0] == '#' {
		return "", ""
	}
	name, value = strings.ToLower(line[:end]), strings.TrimLeft(line[end:], " \t=")
	if quoted, ok := strings.CutPrefix(value, "'"); ok {
		value, _, _ = strings.Cut(quoted, "'")
		return name, value
	}
	value, _, _ = strings.Cut(value, "#")
	return name, strings.TrimSpace(value)
}

// Value returns what a configuration file assigns to a setting, or "".
func Value(text, setting string) (value string) {
	for line := range strings.Lines(text) {
		if name, v := parse(line); name == setting {
			value = v
		}
	}
	return value
}

// without removes the lines of some settings from a configuration file, and returns their names.
func without(text string, unwanted func(name, value string) bool) (rest string, removed []string) {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if name, value := parse(line); name != "" && unwanted(name, value) {
			removed = append(removed, name)
		} else {
			b.WriteString(line)
		}
	}
	return b.String(), removed
}

// Guard removes from postgresql.auto.conf, which overrides all other files, what the cluster sets: the
// configured settings, what has to be the same on every node, and what replicas connect by. An adopted
// database may have such lines.
func (s Server) Guard(auto string) (rest string, removed []string) {
	return without(auto, func(name, value string) bool {
		_, configured := s.Settings[name]
		return configured || builtin.CheckPostgresSetting(name, value) != nil || slices.Contains(builtin.PostgresLimits, name) ||
			name == "ssl_cert_file" || name == "ssl_key_file" || defeatsSlotSync(name, value)
	})
}

// Portable removes the settings that the agent owns from a configuration file, so that it fits any host.
func Portable(text string) string {
	rest, _ := without(text, func(name, _ string) bool { return builtin.PostgresOwns(name) })
	return rest
}
