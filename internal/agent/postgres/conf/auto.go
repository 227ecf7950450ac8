package conf

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// AutoFile overrides all other files, so some of its lines must not be in force in a cluster. They are
// the administrator's, and become comments until the database leaves the cluster.
const disabledMark = "# disabled by ha: "

// disable turns the lines of some settings into comments, and returns their names.
func disable(auto string, unwanted func(name, value string) bool) (rest string, disabled []string) {
	var b strings.Builder
	for line := range strings.Lines(auto) {
		if name, value := parse(line); name != "" && unwanted(name, value) {
			disabled = append(disabled, name)
			b.WriteString(disabledMark)
		}
		b.WriteString(line)
	}
	return b.String(), disabled
}

// Guard disables in AutoFile what the cluster sets: the configured settings, what has to be the same on
// every node, and what replicas connect by. An adopted database may have such lines.
func (s Server) Guard(auto string) (rest string, disabled []string) {
	return disable(auto, func(name, value string) bool {
		_, configured := s.Settings[name]
		return configured || !isAllowed(name, value) || slices.Contains(builtin.PostgresLimits, name) ||
			name == "ssl_cert_file" || name == "ssl_key_file" || defeatsSlotSync(name, value)
	})
}

func isAllowed(name, value string) bool {
	return builtin.CheckPostgresSetting(name, strings.ToLower(value)) == nil
}

// DisableArchiving disables the archive's command in AutoFile, where a replica's role could not hide it.
func DisableArchiving(auto string) (rest string, disabled []string) {
	return disable(auto, func(name, _ string) bool { return name == "archive_command" || name == "archive_library" })
}

// Movable returns the assignments of the named settings in AutoFile that may continue in the data
// directory's ServerFile, where the cluster's own take precedence.
func Movable(auto string, names []string) string {
	moved := map[string]string{}
	for _, name := range names {
		if value := Value(auto, name); isAllowed(name, value) && !defeatsSlotSync(name, value) {
			moved[name] = value
		}
	}
	return Assignments(moved)
}

// Reenable undoes Guard and DisableArchiving, except for the settings of a past role or recovery.
func Reenable(auto string) string {
	var b strings.Builder
	for line := range strings.Lines(auto) {
		original := strings.TrimPrefix(line, disabledMark)
		if name, _ := parse(original); !belongsToRole(name) {
			line = original
		}
		b.WriteString(line)
	}
	return b.String()
}

func belongsToRole(name string) bool {
	return name == "synchronous_standby_names" || name == "synchronized_standby_slots" || name == "restore_command" ||
		strings.HasPrefix(name, "primary_") || strings.HasPrefix(name, "recovery_")
}
