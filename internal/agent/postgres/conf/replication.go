package conf

import (
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Replication is a server's role in replication.
type Replication struct {
	Source   string // primary_conninfo
	Standbys string // synchronous_standby_names
	KeepWAL  bool
	Slots    SlotSync
}

// Sealed receives nothing, and could acknowledge no commit even if it were promoted by hand. It
// removes no WAL, which another replica may have to fetch, or pg_rewind to read.
var Sealed = Replication{Standbys: Standbys(1, nil), KeepWAL: true}

// Following is the role of a replica with a source.
func Following(source string) Replication {
	return Replication{Source: source + Keepalives, Standbys: Sealed.Standbys}
}

// Render returns ReplicationFile.
func (r Replication) Render() string {
	// A reload and a promotion interrupt this wait. Without a source, each retry only logs a line.
	retry := "1min"
	if r.Source != "" {
		retry = "100ms"
	} else if !r.KeepWAL {
		retry = "5s" // the default; on a primary, it is when a subscription reconnects
	}
	settings := map[string]string{"primary_conninfo": r.Source, "synchronous_standby_names": r.Standbys, "wal_retrieve_retry_interval": retry}
	if r.KeepWAL {
		settings["wal_keep_size"] = "1TB"
	}
	if r.Source != "" || r.KeepWAL { // promoted by hand, it would archive a timeline that every restore follows
		settings["archive_command"], settings["archive_library"] = "", ""
	}
	return r.Slots.In(header + Assignments(settings))
}

// Standbys returns the synchronous_standby_names by which k of the names confirm a commit. With
// fewer names, commits wait.
func Standbys(k int, names []string) string {
	if k == 0 {
		return ""
	}
	if len(names) == 0 {
		names = []string{"ha_nobody"}
	}
	return fmt.Sprintf("ANY %d (%s)", k, strings.Join(names, ", "))
}

// ParseStandbys is the inverse of Standbys.
func ParseStandbys(setting string) (k int, names []string) {
	count, list, _ := strings.Cut(strings.TrimPrefix(setting, "ANY "), " ")
	k, _ = strconv.Atoi(count)
	return k, strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune("(, )", r) })
}

// Source returns the connection string by which a replica reaches another node's server.
func (s Server) Source(addresses []netip.Addr, v Verification, application string) string {
	hosts := make([]string, len(addresses))
	for i, address := range addresses {
		hosts[i] = address.String()
	}
	options := v.Options(hosts, filepath.Join(s.Dir, ClientKeyFile))
	maps.Copy(options, map[string]string{
		"port": strconv.Itoa(s.Port), "user": ReplicationRole, "dbname": "postgres",
		"application_name": application, "connect_timeout": "2",
	})
	if v.needsPassword() {
		options["user"], options["passfile"] = PasswordRole, filepath.Join(s.Dir, PasswordFile)
	}
	return ConnectionString(options)
}

// Keepalives ends a libpq connection to a host that has been unreachable for 20 seconds.
const Keepalives = " keepalives_idle=5 keepalives_interval=5 keepalives_count=3 tcp_user_timeout=20000"

// HasOwnCertificate reports whether the administrator provides the server's certificate.
func (s Server) HasOwnCertificate() bool { return s.Settings["ssl_cert_file"] != "" }

// Verification is what a client expects of a server's certificate.
type Verification struct {
	RootsFile string // Without it, the server must prove by SCRAM that it knows the client's secret.
	Name      string // It is needed if the roots also certify other servers.
	// Impossible is true for a server under version 0.8 or older, which offers neither. Any server is accepted.
	Impossible bool
}

func (v Verification) needsPassword() bool { return v.RootsFile == "" && !v.Impossible }

// Options returns the connection options of a client that has a certificate in keyFile.
func (v Verification) Options(addresses []string, keyFile string) map[string]string {
	options := map[string]string{"host": strings.Join(addresses, ","), "sslmode": "require", "sslcert": keyFile, "sslkey": keyFile}
	if v.needsPassword() {
		options["channel_binding"] = "require"
	}
	if v.RootsFile != "" {
		options["sslmode"], options["sslrootcert"] = "verify-ca", v.RootsFile
	}
	if v.Name != "" {
		options["sslmode"], options["hostaddr"] = "verify-full", options["host"]
		options["host"] = strings.Join(slices.Repeat([]string{v.Name}, len(addresses)), ",")
	}
	return options
}

// ConnectionString renders connection options.
func ConnectionString(options map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(options)) {
		pairs = append(pairs, name+"="+quote(options[name]))
	}
	return strings.Join(pairs, " ")
}
