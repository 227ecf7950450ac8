package builtin

import (
	"time"

	"linuxha/internal/cluster"
)

// Postgres describes ha:postgres.
var Postgres = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Logs: true, Takes: 100 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.PostgresAgent,
		Version: "1.1",
		Short:   "A PostgreSQL server with synchronous replication and failover",
		Long:    "Runs PostgreSQL 15 to 18 as one instance of a promotable clone; the postgres block configures it. The cluster creates or adopts the database, copies it to the other nodes, and promotes only a replica that has every acknowledged commit. Data that the cluster did not create or adopt is never changed.",
		Parameters: []cluster.AgentParameter{
			{Name: "clients", Type: "string", Reloadable: true, Short: "Networks whose clients may connect with a password (SCRAM), separated by spaces"},
			{Name: "hba", Type: "string", Reloadable: true, Short: "Additional pg_hba.conf lines, which take precedence over clients"},
			{Name: "ident", Type: "string", Reloadable: true, Short: "pg_ident.conf lines, for the option map= in hba"},
			{Name: "client_ca", Type: "string", Reloadable: true, Short: "File on every node with the CAs of client certificates, in PEM format"},
			{Name: "environment", Type: "string", Reloadable: true, Short: "Environment variables of the server, one \"NAME = value\" per line; a change needs a restart"},
			{Name: "settings", Type: "string", Reloadable: true, Short: "Server settings, one \"name = value\" per line",
				Long: "A change is reloaded. If the server needs a restart for it, the status reports that. Settings that failover depends on are refused."},
			{Name: "nodes", Type: "string", Reloadable: true, Short: "Nodes that keep a copy, separated by spaces; default all but witnesses"},
			{Name: "never_primary", Type: "string", Reloadable: true, Short: "Nodes that are never promoted and confirm no commits, separated by spaces"},
			{Name: "synchronous", Type: "integer", Default: "1", Reloadable: true, Short: "Number of replicas that confirm a commit"},
			{Name: "synchronous_min", Type: "integer", Default: "0", Reloadable: true, Short: "Number of replicas below which commits wait; at 0 the primary continues alone"},
			{Name: "promote_after", Type: "string", Default: "fencing", Reloadable: true, Short: "What a failover from a lost primary waits for: fencing, sealing or lease",
				Long: "sealing and lease need no fence device, and lose no confirmed commit. With sealing, a partitioned primary may answer stale reads for a few seconds; lease waits until it cannot."},
			{Name: "max_wal_kept", Type: "string", Default: "8GB", Reloadable: true, Short: "WAL to keep for an absent replica, in MB, GB or TB; beyond that it is rebuilt"},
			{Name: "max_lag", Type: "string", Default: "10s", Reloadable: true, Short: "How far a replica's replay may be behind before it is reported, and loses the read address"},
			{Name: "disk_timeout", Type: "string", Default: "20s", Reloadable: true, Short: "How long a test write to the primary's disks may take before it fails over"},
			{Name: "slots", Type: "string", Reloadable: true, Short: "Physical replication slots to keep on all nodes, separated by spaces"},
			{Name: "adopt", Type: "string", Reloadable: true, Short: "Node whose existing data becomes the database"},
			{Name: "discard_unlogged", Type: "boolean", Default: "false", Reloadable: true, Short: "Adopt a database that has unlogged tables, although the adoption and every later restart empty them"},
			{Name: "port", Type: "integer", Default: cluster.PostgresPort, Short: "TCP port"},
			{Name: "version", Type: "integer", Short: "Major version; default that of the data, or the only one installed"},
			{Name: "bin", Type: "string", Short: "Directory of the server's programs; default /usr/lib/postgresql/VERSION/bin, /usr/pgsql-VERSION/bin, /usr/lib/postgresqlVERSION/bin or /usr/bin"},
			{Name: "data", Type: "string", Short: "Data directory; default VERSION/ha-NAME in /var/lib/postgresql or /var/lib/pgsql, or the package's own if that is adopted",
				Long: "The agent keeps its own files beside it, in a directory of the same name with the suffix .ha."},
			{Name: "wal_directory", Type: "string", Reloadable: true, Short: "Directory for the WAL of copies that are created or rebuilt; default pg_wal in the data directory"},
			{Name: "user", Type: "string", Default: "postgres", Short: "System user that runs the server, and the name of the database's superuser"},
		},
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "promote"},
			{Name: "demote"},
			{Name: "monitor", Interval: 5 * time.Second},
			{Name: "monitor", Interval: 2 * time.Second, Role: "Promoted"},
			{Name: "validate-all"},
			{Name: "reload-agent"},
			{Name: "meta-data"},
		},
	},
})
