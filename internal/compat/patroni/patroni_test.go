package patroni

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/config"
)

// Both end inside their postgresql section.
const (
	localFile = `scope: 16-orders
restapi: {listen: "10.0.0.1:8009", authentication: {username: admin, password: SECRET}}
etcd3: {hosts: "10.0.0.9:2379", password: SECRET}
bootstrap: {dcs: {postgresql: {parameters: {work_mem: 1MB}}}}
postgresql:
  listen: "*:5433"
  data_dir: /srv/orders
  authentication: {superuser: {username: postgres, password: SECRET}}
`
	dynamicFile = `loop_wait: 10
synchronous_mode: true
postgresql:
  pg_hba: ["host  all all 10.0.0.0/24 md5 # SECRET"]
`
)

func input(local, dynamic string) Input {
	return Input{
		File: File{Name: "a.yml", Text: "name: db-a\n" + localFile + local}, Peers: []File{{Name: "b.yml", Text: localFile + local, Node: "db-b"}},
		Dynamic: &File{Name: "shown", Text: dynamicFile + dynamic}, Primary: "db-a",
	}
}

// check expects a part of the text, which "!" negates, and a report; without one, the exit code is 0.
func check(t *testing.T, in Input, part, report string) {
	t.Helper()
	text, remarks, err := Convert(in)
	if err != nil {
		t.Fatal(err)
	}
	if want, not := strings.CutPrefix(part, "!"); strings.Contains(strings.Join(strings.Fields(text), " "), want) == not {
		t.Errorf("want %s in:\n%s", part, text)
	}
	if said := fmt.Sprint(remarks); config.Incomplete(remarks) != (report != "") || !strings.Contains(said, report) || strings.Contains(text+said, "SECRET") {
		t.Errorf("want the report %q, and no password:\n%s%s", report, text, said)
	}
}

var keyCases = []struct{ local, dynamic, part, report string }{
	{"", "", `postgres "orders" { adopt = "db-a" data = "/srv/orders" port = 5433 health_port = 8009 promote_after = "lease" hba = [ "host all all 10.0.0.0/24 md5", ] }`, ""},
	{"  parameters: {work_mem: 8MB, max_connections: 50}", "  parameters: {work_mem: 2MB, max_connections: 300}", `{ max_connections = 300 work_mem = "8MB" }`, ""},
	{"", "  parameters: {wal_level: hot_standby, jit: false, archive_mode: yes, seq_page_cost: 1.5}", `archive_mode = "on" jit = "off" seq_page_cost = "1.5" wal_level = "replica"`, ""},
	{"", "  parameters: {max_wal_senders: 10, hot_standby: on, fsync: true, wal_keep_segments: 8, unix_socket_directories: /run/pg}", "!settings", ""},
	{"", "  parameters: {log_line_prefix: '${a} \"%m', auto_explain.log_format: json}", `"$${a} \"%m"`, ""},
	{"", "  parameters: {archive_command: 'push -p SECRET2', app.token: SECRET3, app.login: SECRET, app.settings.jwt: SECRET4}", "!settings", ""},
	{"", "  parameters: {ssl_ca_file: ca.pem, max_slot_wal_keep_size: 20GB}", `max_wal_kept = "20GB" client_ca = "/srv/orders/ca.pem"`, ""},
	{"", "  parameters: {synchronous_commit: off}", "!settings", "synchronous_commit must be"},
	{"", "synchronous_node_count: 2\nsynchronous_mode_strict: true", "synchronous = 2 synchronous_min = 1", ""},
	{"", "slots: {barman: {type: physical}, db_a: null}", `slots = [ "barman", ]`, ""},
	{"", "slots: {feed: {database: app, plugin: pgoutput}}", "!slots", "logical slot"},
	{"", "standby_cluster: {host: far}", "", "standby clusters"},
	{"", "failsafe_mode: false", "", ""},
	{"  pg_hba: [host all all ::1/128 trust]", "", `[ "host all all ::1/128 scram-sha-256", ]`, "need a password"},
	{`  pg_hba: ['host all all all ldap ldapbindpasswd="a SECRET" ldapport=1']`, "", "ldapbindpasswd=******** ldapport=1", "not printed"},
	{`  pg_hba: ['host all all all ldap "ldapbindpasswd=a SECRET"', 'host all all all radius radiussecrets=a, SECRET']`, "", "", "not printed"},
	{"  pg_hba: [local all all peer map=ops]", "", "", "ident does not define"},
	{"  callbacks: {on_start: /bin/x SECRET}", "", "", "scripts are not called"},
	{"  bin_dir: /usr/pgsql-13/bin", "", "", "PostgreSQL 13"},
	{"consul: {register_service: true}", "", "", "Consul"},
	{"tags: {nofailover: true, nosync: false}", "", `never_primary = [ "db-a", "db-b", ]`, "on the primary alone"},
	{"tags: {noloadbalance: true}", "", "!never_primary", "load balancer"},
	{"  parameters: {log_file_mode: 0600}", "", `log_file_mode = "0600"`, ""},
	{"  create_replica_methods: {pgbackrest: {keep_data: true}}", "", "", "pg_basebackup"},
	{"news: SECRET", "", "", "a.yml: news"},
	{"news: false", "", "", "a.yml: news"},
	{"", "ttl: 30", "", ""},
	{"", "ttl: 90", "", `dead_time = "18s" } in the cluster block tolerates pauses of 18s, and fails over after about 90s`},
	{"", "pause: true", "", "ha resource maintenance"},
	{"synchronous_mode_strict: true", "  listen: other", "!synchronous_min", ""},
	{"bootstrap: {pg_hba: [host all all all md5]}", "  pg_hba:", "!hba", "does not maintain"},
	{"  pg_hba: []", "", "!hba", "does not maintain"},
	{"  pg_hba:", "", "!hba", "does not maintain"},
	{"  parameters: {hba_file: /etc/rules}", "", "!hba", "while hba_file is set"},
	{"  parameters: {hba_file: /srv/orders/pg_hba.conf}", "", "10.0.0.0/24", ""},
	{"  parameters: {ident_file: maps}", "  pg_ident: [a b c]", "!ident", "while ident_file is set"},
	{"  pg_hba: [local all all md5]", "", "", "no longer applies to the role postgres"},
	{"  pg_hba: [local all postgres peer, local all all md5]", "", "", ""},
	{"", "  use_slots: false\nslots: {barman: null}", "!slots", ""},
	{"  use_slots: false", "slots: {barman: null}", "barman", ""},
	{"", "slots: {barman: {cluster_type: standby}}", "", "slots.barman.cluster_type"},
	{"", "  parameters: {max_connections: 10, wal_level: minimal, synchronous_standby_names: '*'}", "!settings", ""},
	{"  parameters: {Synchronous_Commit: on}", "  parameters: {synchronous_commit: off}", `synchronous_commit = "on"`, ""},
	{"", "  parameters: {archive_command: 'patronictl list && push SECRET'}", "", "queries Patroni"},
	{"  create_replica_methods: [basebackup]\n  basebackup: {waldir: /wal}", "", "", "wal_directory"},
	{"restapi: {listen: '127.0.0.1:8008'}", "", "!health_port", "loopback"},
	{"restapi: {listen: ':8008', http_extra_headers: {a: SECRET}}", "", "health_port", "restapi.http_extra_headers"},
	{"tags: {nofailover: true}", "synchronous_mode_strict: true", "never_primary", "commits hang"},
	{"tags: {nofailover: true, nosync: true}", "synchronous_mode_strict: true", "never_primary", ""},
	{"tags: {nofailover: no, failover_priority: 0}", "", "!never_primary", ""},
	{"tags: {nofailover: 'false'}", "", "!never_primary", "without quotes"},
}

func TestKeys(t *testing.T) {
	for _, c := range keyCases {
		t.Run(c.local+c.dynamic, func(t *testing.T) { check(t, input(c.local, c.dynamic), c.part, c.report) })
	}
}

func TestMissingInputIsNotGuessed(t *testing.T) {
	alone := Input{File: File{Name: "a.yml", Text: localFile}}
	check(t, alone, `work_mem = "1MB"`, "replication becomes synchronous")
	check(t, alone, `adopt = "PRIMARY"`, "--dynamic")
	check(t, Input{File: File{Name: "-", Text: dynamicFile}}, "10.0.0.0/24", `"DATA_DIR" is not the absolute path`)
	in := input("", "")
	in.Peers[0].Text = strings.Replace(localFile, "/srv", "/mnt", 1)
	check(t, in, "/srv/orders", "another value for data")
}

func TestMistakesShowNoPassword(t *testing.T) {
	swapped, stranger, twins := input("", ""), input("", ""), input("", "")
	swapped.File, *swapped.Dynamic = *swapped.Dynamic, swapped.File
	stranger.Primary, twins.Peers[0].Node = "c", "db-a"
	for want, in := range map[string]Input{
		"not a valid YAML":          input("x: *SECRET", ""),
		"at line 10":                input("scope: SECRET: x", ""),
		"first YAML document":       input("---\nx: SECRET", ""),
		"pg_hba must be a list":     input("  pg_hba: SECRET", ""),
		"tags.nofailover must be":   input("tags: {nofailover: SECRET}", ""),
		"larger than":               input(strings.Repeat("#", maxSize), ""),
		"must be a patroni.yml":     swapped,
		"none of the files is from": stranger,
		"a node name of its own":    twins,
	} {
		if _, _, err := Convert(in); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestTheMeaningOfSyncIsReported(t *testing.T) {
	if _, remarks, err := Convert(input("", "")); !strings.Contains(fmt.Sprint(remarks), "/async is 503") {
		t.Errorf("got %v, %v", remarks, err)
	}
}

func TestOmittedSettingsAreCompared(t *testing.T) {
	in := input("  parameters: {archive_command: push SECRET a}", "")
	in.Peers[0].Text = strings.Replace(in.Peers[0].Text, "SECRET a", "SECRET b", 1)
	check(t, in, "!archive_command", "another value for archive_command")
}

func TestLostCurrentReadsAreReported(t *testing.T) {
	in := input("", "  parameters: {synchronous_commit: remote_apply}")
	check(t, in, "remote_apply", "")
	in.Peers = append(in.Peers, File{Name: "c.yml", Text: localFile, Node: "db-c"})
	check(t, in, "remote_apply", "can lack a confirmed commit")
	in.Dynamic.Text += "\nsynchronous_mode: quorum"
	check(t, in, "remote_apply", "")
}
