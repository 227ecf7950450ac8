package builtin

import (
	"fmt"
	"strings"
	"testing"
)

func TestParsePostgres(t *testing.T) {
	p, bad := ParsePostgres(map[string]string{
		"clients": "10.0.0.7/24 fd00::1", "hba": "# a comment\nlocal all app trust\n", "settings": "Work_Mem = 8MB\nlog_line_prefix = %m = ",
	})
	if got := fmt.Sprint(p.Clients, p.HBA, p.Settings, p.Port, p.Synchronous, bad); got != "[10.0.0.0/24 fd00::1/128] [local all app trust] map[log_line_prefix:%m =  work_mem:8MB] 5432 1 map[]" {
		t.Errorf("got %s", got)
	}
	if CheckPostgres(map[string]string{"slots": "a", "settings": "max_replication_slots = 16"})["slots"] == nil {
		t.Error("a slot may take the place of a replica's")
	}
	for _, tt := range [][3]string{
		{"clients", "all", "neither an address"},
		{"hba", `host all all 10.0.0.0 255.0.0.0 "trust"`, "without authentication"},
		{"hba", "include /etc/other.conf", "not a pg_hba.conf line"},
		{"hba", `host "a#b", c all all trust`, "without authentication"},
		{"hba", "host all all 10.0.0.1 md5", "prefix length"},
		{"hba", "host all all 10.0.0.0/33 md5", "bad network"},
		{"hba", "host all all all scram", `method "scram"`},
		{"settings", "FSYNC = off", "fsync cannot be set"},
		{"settings", "synchronous_commit = local", "on or remote_apply"},
		{"settings", "max_connections = many", "whole number"},
		{"settings", "listen_addresses = localhost", "clients and hba"},
		{"settings", "db_user_namespace = on", "cannot be set"},
		{"settings", "wal_receiver_status_interval = 0", "cannot be set"},
		{"settings", "max_wal_senders = 5", "at least 16"},
		{"settings", "max_replication_slots = 0", "at least 16"},
		{"settings", "wal_sender_timeout = 60", "at least 5s"},
		{"settings", "wal_receiver_timeout = 1 s", "at least 5s"},
		{"settings", "a' = b", "name = value"},
		{"settings", "ssl_key_file = /k", "together"},
		{"hba", "host all all all cert", `method "cert"`},
		{"ident", `"h"a alice postgres`, "map of the cluster"},
		{"ident", "ha_roles alice ha_admin", "map of the cluster"},
		{"ident", "@maps alice postgres", "not a pg_ident.conf line"},
		{"ident", "ops @users app", "@file"},
		{"ident", "ops alice app, @roles", "@file"},
		{"ident", "include /etc/maps", "not a pg_ident.conf line"},
		{"ident", `ops alice app\`, "single line"},
		{"client_ca", "ca.crt", "absolute path"},
		{"environment", "PGHOSTADDR = 10.0.0.1", "cannot be set"},
		{"environment", "A-B = c", "entry 1"},
		{"environment", "A = b\nA = c", "twice"},
		{"synchronous", "0", "from 1"},
		{"synchronous_min", "2", "more than synchronous"},
		{"max_wal_kept", "8", "not a size"},
		{"version", "14", "from 15"},
		{"data", "/srv/..", "below /"},
		{"user", "root", "unprivileged"},
	} {
		if bad := CheckPostgres(map[string]string{tt[0]: tt[1]}); len(bad) != 1 || !strings.Contains(fmt.Sprint(bad[tt[0]]), tt[2]) {
			t.Errorf("%s = %q: %v", tt[0], tt[1], bad)
		}
	}
}
