package conf

import (
	"maps"
	"path/filepath"
	"strconv"

	"linuxha/internal/cluster/builtin"
)

// RestoreFile configures the server that recovers a backup. The backup's postgresql.auto.conf overrides it.
const RestoreFile = "restore.conf"

// RenderRestore returns RestoreFile. The server stores its limits in pg_control, from where later ones take them.
func (s Server) RenderRestore() string {
	settings := map[string]string{}
	maps.Copy(settings, s.Settings)
	for _, name := range builtin.PostgresLimits {
		settings[name] = strconv.Itoa(max(s.Limit(name), s.Limits[name]))
	}
	return header + s.Own + "\n" + Assignments(settings)
}

// RestoreArguments returns the arguments of that server. No client can reach it. It runs no
// subscriptions, and leaves its WAL for the next primary to archive.
func (s Server) RestoreArguments(command string) []string {
	file := filepath.Join(s.Dir, RestoreFile)
	return []string{
		"-D", s.DataDir, "--data_directory=" + s.DataDir, "--config_file=" + file, "--external_pid_file=" + file + ".pid",
		"--hba_file=" + filepath.Join(s.Dir, HBAFile), "--ident_file=/dev/null",
		"--listen_addresses=", "--unix_socket_directories=" + s.Dir, "--ssl=off", "--hot_standby=off", "--max_logical_replication_workers=0",
		"--restore_command=" + command, "--recovery_target_action=promote", "--restart_after_crash=off", "--wal_log_hints=on",
		"--archive_mode=on", "--archive_command=", "--archive_library=",
		"--logging_collector=off", "--log_destination=stderr", "--lc_messages=C",
	}
}
