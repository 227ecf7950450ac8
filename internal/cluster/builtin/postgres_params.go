package builtin

import (
	"fmt"
	"maps"
	"net/netip"
	"path"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// The major versions of PostgreSQL that ha:postgres supports.
const (
	OldestPostgres = 15
	NewestPostgres = 18
)

// PostgresParams are the parameters of ha:postgres, with their defaults.
type PostgresParams struct {
	Clients        []netip.Prefix
	HBA            []string
	Settings       map[string]string // by lower-case name
	Nodes          []string
	NeverPrimary   []string
	Synchronous    int
	SynchronousMin int
	MaxWALKept     string
	Adopt          string
	Port           int
	Version        int // 0: not specified
	Bin, Data      string
	User           string
	WALDirectory   string

	Ident       []string
	ClientCA    string
	Environment []string // NAME=value, sorted

	DiscardUnlogged bool
	PromoteAfter    cluster.PromoteAfter

	MaxLag, DiskTimeout time.Duration
	Slots               []string
}

// ParsePostgres reads the parameters of ha:postgres. It returns an error for each bad one, by name.
func ParsePostgres(values map[string]string) (PostgresParams, map[string]error) {
	bad := map[string]error{}
	text := func(name string) string {
		if value, ok := values[name]; ok {
			return value
		}
		return Postgres.Parameter(name).Default
	}
	number := func(name string, least, most int) int {
		n, err := strconv.Atoi(text(name))
		if err != nil || n < least || n > most {
			bad[name] = fmt.Errorf("%q is not a whole number from %d to %d", text(name), least, most)
		}
		return n
	}
	directory := func(name string) string {
		dir := text(name)
		if dir == "" {
			return ""
		}
		if !path.IsAbs(dir) || path.Clean(dir) == "/" || strings.ContainsFunc(dir, isControl) {
			bad[name] = fmt.Errorf("%q is not the absolute path of a directory below /", dir)
		}
		return path.Clean(dir)
	}
	duration := func(name string, least time.Duration) time.Duration {
		d, err := time.ParseDuration(text(name))
		if err != nil || d < least || d > 24*time.Hour {
			bad[name] = fmt.Errorf("%q is not a duration from %s to 24h, such as \"30s\"", text(name), least)
		}
		return d
	}
	p := PostgresParams{
		Nodes: strings.Fields(text("nodes")), NeverPrimary: strings.Fields(text("never_primary")),
		Synchronous: number("synchronous", 1, 15), SynchronousMin: number("synchronous_min", 0, 15),
		MaxWALKept: text("max_wal_kept"), Adopt: text("adopt"), Port: number("port", 1, 65535),
		Bin: directory("bin"), Data: directory("data"), User: text("user"),
		MaxLag: duration("max_lag", 2*time.Second), DiskTimeout: duration("disk_timeout", 10*time.Second),
	}
	p.WALDirectory = directory("wal_directory")
	if text("version") != "" {
		p.Version = number("version", OldestPostgres, NewestPostgres)
	}
	var ok bool
	if p.DiscardUnlogged, ok = settings.AgentBool(text("discard_unlogged")); !ok {
		bad["discard_unlogged"] = fmt.Errorf("%q is neither true nor false", text("discard_unlogged"))
	}
	if p.SynchronousMin > p.Synchronous && bad["synchronous"] == nil {
		bad["synchronous_min"] = fmt.Errorf("%d is more than synchronous, which is %d", p.SynchronousMin, p.Synchronous)
	}
	p.PromoteAfter = cluster.PromoteAfter(text(cluster.PromoteAfterParam))
	if after := p.PromoteAfter; after != cluster.AfterFencing && after != cluster.AfterSealing && after != cluster.AfterLease {
		bad[cluster.PromoteAfterParam] = fmt.Errorf("%.40q is not one of fencing, sealing and lease", after)
	}
	if !isWALSize(p.MaxWALKept) {
		bad["max_wal_kept"] = fmt.Errorf("%q is not a size from 64MB to 1000TB, such as \"8GB\"", p.MaxWALKept)
	}
	if !isName(strings.ToLower(p.User), "_-") || p.User == "root" {
		bad["user"] = fmt.Errorf("%q cannot run PostgreSQL: name an unprivileged user", p.User)
	}
	p.Slots, bad["slots"] = parseSlots(text("slots"))
	p.Clients, bad["clients"] = parseClients(text("clients"))
	p.HBA, bad["hba"] = parseHBA(text("hba"))
	p.Ident, bad["ident"] = parseIdent(text("ident"))
	p.Environment, bad["environment"] = parsePostgresEnvironment(text("environment"))
	if p.ClientCA = text("client_ca"); p.ClientCA != "" && (!path.IsAbs(p.ClientCA) || strings.ContainsFunc(p.ClientCA, isControl)) {
		bad["client_ca"] = fmt.Errorf("%.40q is not the absolute path of a file", p.ClientCA)
	}
	p.Settings, bad["settings"] = parsePostgresSettings(text("settings"))
	needed := PostgresMinimums["max_replication_slots"] + len(p.Slots)
	if limit, err := strconv.Atoi(p.Settings["max_replication_slots"]); err == nil && limit < needed {
		bad["slots"] = fmt.Errorf("they would leave too few for the replicas: raise max_replication_slots to %d", needed)
	}
	maps.DeleteFunc(bad, func(_ string, err error) bool { return err == nil })
	return p, bad
}

// CheckPostgres returns an error for each bad parameter of ha:postgres, by name.
func CheckPostgres(values map[string]string) map[string]error {
	_, bad := ParsePostgres(values)
	return bad
}

// PostgresName returns the name of the database that a resource of ha:postgres serves.
func PostgresName(resource string) string { return strings.TrimSuffix(resource, "-server") }

func isControl(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }

// isName reports whether text consists of lower-case letters, digits and the extra characters.
func isName(text, extra string) bool {
	return text != "" && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789"+extra) == ""
}

func isWALSize(text string) bool {
	for unit, megabytes := range map[string]uint64{"MB": 1, "GB": 1 << 10, "TB": 1 << 20} {
		if digits, ok := strings.CutSuffix(text, unit); ok {
			n, err := strconv.ParseUint(digits, 10, 32)
			return err == nil && digits[0] != '0' && n*megabytes >= 64 && n*megabytes <= 1000<<20
		}
	}
	return false
}

func parseClients(text string) (networks []netip.Prefix, err error) {
	for _, word := range strings.Fields(text) {
		network, err := netip.ParsePrefix(word)
		if address, notOne := netip.ParseAddr(word); notOne == nil && address.Zone() == "" {
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q is neither an address nor a network such as 10.0.0.0/24", word)
		}
		networks = append(networks, network.Masked())
	}
	return networks, nil
}

// mostSlots leaves room for the cluster's own slots within the default of max_replication_slots.
const mostSlots = 16

func parseSlots(text string) ([]string, error) {
	names := strings.Fields(text)
	for _, name := range names {
		if !isName(name, "_") || len(name) > 63 {
			return nil, fmt.Errorf("%q is not a slot name: use up to 63 lower-case letters, digits and underscores", name)
		}
		if strings.HasPrefix(name, "ha_") || strings.HasPrefix(name, "pg_") {
			return nil, fmt.Errorf("%q is reserved: choose a name that begins with neither ha_ nor pg_", name)
		}
	}
	if len(names) > mostSlots {
		return nil, fmt.Errorf("%d slots are more than the limit of %d", len(names), mostSlots)
	}
	return names, nil
}
