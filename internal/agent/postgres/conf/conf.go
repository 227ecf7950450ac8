// Package conf renders the configuration files that the cluster owns, and reads PostgreSQL's. It
// does no I/O.
package conf

import (
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// The names of the files, which are all in one directory.
const (
	ServerFile      = "postgresql.conf"
	ReplicationFile = "replication.conf"
	ArchiveFile     = "archive.conf"
	HBAFile         = "pg_hba.conf"
	IdentFile       = "pg_ident.conf"
	RootsFile       = "ca.crt"
	ClientRootsFile = "clients.crt" // RootsFile and client_ca; replicas must not trust the latter
	ServerKeyFile   = "server.pem"
	ClientKeyFile   = "replication.pem"
	PasswordFile    = "replication.pgpass"
)

// AutoFile, in the data directory, has the settings of ALTER SYSTEM.
const AutoFile = "postgresql.auto.conf"

// LogDirectory, beside those files, has the logs. In the data directory, a rewind would replace them.
const LogDirectory = "log"

// SocketDirectory is where Debian's and Red Hat's clients look for the server.
const SocketDirectory = "/run/postgresql"

const header = "# Written by ha, which overwrites any change. Edit the cluster's configuration instead.\n"

// Server describes a server's configuration, apart from its role in replication.
type Server struct {
	builtin.PostgresParams
	Name    string         // of the database
	DataDir string         // the data directory
	Dir     string         // the directory of the files
	Listen  string         // listen_addresses
	Own     string         // the text of the data directory's ServerFile
	Sockets []string       // adopted directories beside SocketDirectory
	Limits  map[string]int // builtin.PostgresLimits, as the WAL demands them
	// Lowering ignores Limits where lower ones are configured. Only a server that takes no queries
	// before its promotion can start that way.
	Lowering bool
}

// Render returns ServerFile. In it the last assignment wins.
func (s Server) Render() string {
	file := func(name string) string { return filepath.Join(s.Dir, name) }
	defaults := map[string]string{
		"max_replication_slots": "32", "wal_keep_size": "128MB",
		"wal_receiver_timeout": "20s", "wal_sender_timeout": "20s", "log_directory": file(LogDirectory),
	}
	chosen := map[string]string{
		"cluster_name":        s.Name,
		"password_encryption": "scram-sha-256", "synchronous_commit": "on",
		"ssl_cert_file": file(ServerKeyFile), "ssl_key_file": file(ServerKeyFile),
	}
	for name, value := range defaults { // an adopted file may have values that would be refused
		if own := Value(s.Own, name); own != "" && builtin.CheckPostgresSetting(name, own) != nil {
			chosen[name] = value
		}
	}
	maps.Copy(chosen, s.kept())
	maps.Copy(chosen, s.Settings)
	for _, name := range builtin.PostgresLimits {
		chosen[name] = strconv.Itoa(max(s.Limit(name), s.Limits[name]))
		if s.Lowering && s.Settings[name] != "" {
			chosen[name] = strconv.Itoa(s.Limit(name))
		}
	}
	owned := builtin.PostgresFixed(s.Version)
	maps.Copy(owned, map[string]string{
		"listen_addresses": s.Listen, "port": strconv.Itoa(s.Port), "data_directory": s.DataDir, "max_slot_wal_keep_size": s.MaxWALKept,
		"hba_file": file(HBAFile), "ident_file": file(IdentFile), "ssl_ca_file": file(RootsFile),
	})
	if s.ClientCA != "" {
		owned["ssl_ca_file"] = file(ClientRootsFile)
	}
	return header + Assignments(defaults) + s.includeOwn() +
		Assignments(chosen) + Assignments(owned) + "include_if_exists " + quote(file(ArchiveFile)) + "\ninclude " + quote(file(ReplicationFile)) + "\n"
}

func (s Server) includeOwn() string {
	return "include_if_exists " + quote(filepath.Join(s.DataDir, ServerFile)) + "\n"
}

// OwnDigest identifies the settings in Own, apart from those that the cluster sets.
func (s Server) OwnDigest() string {
	values := Values(s.Own)
	maps.DeleteFunc(values, func(name, _ string) bool {
		return builtin.PostgresOwns(name) || slices.Contains(builtin.PostgresLimits, name)
	})
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(Assignments(values))))
}

// Limit returns the configured value of one of builtin.PostgresLimits, or else its minimum.
func (s Server) Limit(name string) int {
	value, _ := strconv.Atoi(s.Settings[name])
	return max(value, builtin.PostgresMinimums[name])
}

// Arguments returns the server's arguments.
func (s Server) Arguments() []string {
	args := []string{"-D", s.DataDir, FileArgument(s.Dir)}
	fixed := builtin.PostgresFixed(s.Version)
	for _, name := range []string{"restart_after_crash", "fsync", "full_page_writes"} { // no file overrides these, even briefly
		args = append(args, "--"+name+"="+fixed[name])
	}
	if s.Lowering {
		args = append(args, "--hot_standby=off")
	}
	return args
}

// FileArgument is the argument by which a server of the cluster can be recognised.
func FileArgument(dir string) string { return "--config_file=" + filepath.Join(dir, ServerFile) }

// Assignments renders settings, sorted by name.
func Assignments(settings map[string]string) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&b, "%s = %s\n", name, quote(settings[name]))
	}
	return b.String()
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`)

func quote(value string) string { return "'" + escapes.Replace(value) + "'" }
