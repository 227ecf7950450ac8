package postgres

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

func (n *node) put(path, content string) {
	path = filepath.Join(n.dir, path)
	n.f.must(os.MkdirAll(filepath.Dir(path), 0o755))
	n.f.must(os.WriteFile(path, []byte(content), 0o644))
}

// foreign puts into a directory what the agent takes for somebody else's database.
func (n *node) foreign(dir string) {
	db, err := n.agent.instance(resource).database(n.f.Context(), n.op("start"))
	n.f.must(err)
	n.put(dir+"/PG_VERSION", fmt.Sprintln(db.Version))
	n.put(dir+"/global/pg_control", strings.Repeat("\x01", 32))
}

func TestPrepare(t *testing.T) {
	tier.Quick(t)
	debian := func(n *node, data, start string) {
		n.put("etc/postgresql/15/main/postgresql.conf", fmt.Sprintf("data_directory = '%s/%s' # here\nport = %s\n", n.dir, data, n.params["port"]))
		n.put("etc/postgresql/15/main/start.conf", "# auto or manual\n"+start+"\n")
	}
	library := func(setting string) func(*node) {
		return func(n *node) {
			n.params["settings"] += "shared_preload_libraries = auto_explain\nauto_explain." + setting
		}
	}
	for _, tt := range []struct {
		name    string
		arrange func(n *node)
		want    string // "": no problem
		remark  bool
	}{
		{"an empty host", func(*node) {}, "", false},
		{"no gate", func(n *node) {
			n.params["promote_after"] = "sealing"
			runtime.LockOSThread() // capabilities belong to a thread, which now ends with the test
			header, sets := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, [2]unix.CapUserData{}
			n.f.must(unix.Capget(&header, &sets[0]))
			sets[0].Effective &^= 1<<unix.CAP_SYS_ADMIN | 1<<unix.CAP_NET_ADMIN
			n.f.must(unix.Capset(&header, &sets[0]))
		}, "the gate cannot be loaded", true},
		{"no programs", func(n *node) { delete(n.params, "bin") }, "is not installed", false},
		{"wrong programs", func(n *node) { n.params["bin"] = n.dir }, "there is no", false},
		{"no user", func(n *node) { n.params["user"] = "no-such-user" }, "no-such-user", false},
		{"an unknown setting", func(n *node) { n.params["settings"] += "wrok_mem = 1MB" }, `"wrok_mem"`, false},
		{"a bad value", func(n *node) { n.params["settings"] += "work_mem = much" }, `"much"`, false},
		{"a library", func(n *node) { n.params["settings"] += "shared_preload_libraries = plpgsql, $libdir/plpgsql" }, "", false},
		{"a missing library", func(n *node) { n.params["settings"] += "shared_preload_libraries = plpgsql, plpgsq" }, `"plpgsq"`, false},
		{"a missing session library", func(n *node) { n.params["settings"] += "session_preload_libraries = plpgsq" }, `"plpgsq"`, false},
		{"a session library", func(n *node) { n.params["settings"] += "session_preload_libraries = plpgsql, auto_explain" }, "", false},
		{"a missing session library and verbose errors", func(n *node) {
			n.params["settings"] += "session_preload_libraries = plpgsql, plpgsq\nlog_error_verbosity = verbose"
		}, `"plpgsq"`, false},
		{"a session library that is not for PostgreSQL", func(n *node) {
			libm, _ := filepath.Glob("/usr/lib/*/libm.so.6")
			if libm == nil {
				n.f.Skip("there is no libm")
			}
			n.params["settings"] += "session_preload_libraries = " + libm[0]
		}, "incompatible library", false},
		{"every address", func(n *node) { n.params["settings"] += "listen_addresses = *" }, "", false},
		{"too much memory", func(n *node) { n.params["settings"] = "shared_buffers = 7TB" }, "MB of shared memory", false},
		{"settings that conflict", func(n *node) { n.params["settings"] += "superuser_reserved_connections = 20" }, "must be less than", false},
		{"no certificate", func(n *node) {
			n.put("server.pem", "text")
			n.params["settings"] += fmt.Sprintf("ssl_cert_file = %s/server.pem\nssl_key_file = %[1]s/server.pem", n.dir)
		}, "could not load server certificate", false},
		{"no cipher", func(n *node) { n.params["settings"] += "ssl_ciphers = none" }, "cipher", false},
		{"a library's setting", library("log_analyze = on"), "", false},
		{"a library's bad value", library("log_analyze = often"), "Boolean", false},
		{"a library's unknown setting", library("log_analyse = on"), "log_analyse", false},
		{"Debian's start.conf was appended to", func(n *node) { debian(n, "data", "auto\ndisabled") }, "start.conf", false},
		{"Debian's start.conf is a pipe", func(n *node) {
			n.put("etc/postgresql/15/main/postgresql.conf", "port = "+n.params["port"])
			n.f.must(syscall.Mkfifo(n.dir+"/etc/postgresql/15/main/start.conf", 0o644))
		}, "at the next boot", false},
		{"Debian reaches the data by an include and a link", func(n *node) {
			n.put("etc/postgresql/15/main/postgresql.conf", "include_dir 'conf.d'")
			n.put("etc/postgresql/15/main/conf.d/a.conf", "data_directory = '"+n.dir+"/link'")
			n.foreign("data")
			n.f.must(os.Symlink("data", n.dir+"/link"))
		}, "start.conf", false},
		{"Debian's cluster on the port", func(n *node) { debian(n, "main", "auto") }, "pg_dropcluster --stop 15 main", false},
		{"Debian's cluster is not started", func(n *node) { debian(n, "main", "manual") }, "", false},
		{"Debian starts the adopted data", func(n *node) { debian(n, "data", "auto") }, "start.conf", false},
		{"Patroni starts the adopted data", func(n *node) {
			n.params["adopt"] = "b"
			n.put("etc/systemd/system/multi-user.target.wants/patroni.service", "")
		}, "systemctl disable --now patroni.service", false},
		{"Red Hat's unit", func(n *node) {
			n.put("etc/systemd/system/multi-user.target.wants/postgresql.service", "Environment=PGDATA="+n.params["data"])
		}, "disable --now postgresql.service", false},
		{"a stopped PGDG unit with the port", func(n *node) {
			n.put("etc/systemd/system/multi-user.target.wants/postgresql-16.service", "")
			n.put("var/lib/pgsql/16/data/postgresql.conf", "port = "+n.params["port"])
		}, "disable --now postgresql-16.service", false},
		{"a PGDG unit with another port", func(n *node) { n.put("etc/systemd/system/multi-user.target.wants/postgresql-16.service", "") }, "", false},
		{"Debian's unit of that name", func(n *node) {
			n.params["adopt"] = "b"
			n.put("usr/bin/pg_ctlcluster", "")
			n.put("etc/systemd/system/multi-user.target.wants/postgresql.service", "ExecStart=/bin/true")
		}, "", false},
		{"access rules", func(n *node) { n.params["hba"], n.params["ident"] = "hostssl all all all cert map=m", `m /^(.*)@x$ \1` }, "", false},
		{"an outdated hba option", func(n *node) { n.params["hba"] = "host all app all reject\nhostssl all x all md5 clientcert=1" }, "entry 2: invalid value for clientcert", false},
		{"a missing list of users", func(n *node) { n.params["hba"] = "host all @absent all md5" }, "absent", false},
		{"a bad ident pattern", func(n *node) { n.params["ident"] = "m /( app" }, "regular expression", false},
		{"no client CA", func(n *node) { n.put("ca.crt", "text"); n.params["client_ca"] = n.dir + "/ca.crt" }, "no certificate of a root CA", false},
		{"a program on the port", func(n *node) {
			listener, err := net.Listen("tcp", "127.0.0.11:"+n.params["port"])
			n.f.must(err)
			n.f.Cleanup(func() { listener.Close() })
		}, "listening on port", false},
		{"other files", func(n *node) { n.put("data/notes.txt", "") }, "notes.txt", false},
		{"another database", func(n *node) { n.foreign("data") }, "ha postgres adopt db a", true},
		{"another version", func(n *node) { n.foreign("data"); n.put("data/PG_VERSION", "14\n") }, "PostgreSQL 14", false},
		{"another block's data", func(n *node) {
			n.params["adopt"] = "b"
			n.foreign("data")
			n.put("data.ha/name", "other")
		}, `belongs to the database "other"`, false},
		{"nothing to adopt", func(n *node) { n.params["adopt"] = "a" }, "no database to adopt", false},
		{"adopt after the database exists", func(n *node) {
			n.params["adopt"] = "a"
			existing := cluster.Database{Resource: cluster.ConfiguredID(resource), Record: replication.Record{Epoch: 3}}
			n.daemon.Change(func(s *cluster.State, _ *event.Local) { s.Databases = []cluster.Database{existing} })
		}, "", false},
		{"a possible replica", func(n *node) { n.params["adopt"] = "b"; n.foreign("data") }, "is kept if", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := newHosts(t)
			tt.arrange(f.a)
			got := f.a.agent.Prepare(t.Context(), f.a.op("prepare"))
			if tt.want == "" && got == nil {
				return
			}
			if len(got) != 1 || tt.want == "" || !strings.Contains(got[0].Text+got[0].Hint, tt.want) || got[0].Remark != tt.remark || got[0].Unsafe == tt.remark {
				t.Errorf("got %+v, want %q", got, tt.want)
			}
		})
	}
}

func TestForeignDataIsNeverTouched(t *testing.T) {
	tier.Quick(t)
	f := newFixture(t)
	f.system = "4711"
	f.a.foreign("data")
	f.b.put("data/notes.txt", "")
	for _, n := range []*node{f.a, f.b} {
		before, _ := filepath.Glob(n.dir + "/data*/*")
		for _, kind := range []replication.OrderKind{replication.Create, replication.Label, replication.Seal, replication.Rewind, replication.Rebuild} {
			if err := n.try(replication.Order{Kind: kind, Source: "c", Timeline: 2}); err == nil {
				t.Errorf("%s accepts the order %s", n.name, kind)
			}
		}
		n.run("monitor", cluster.CodeOK)
		if after, _ := filepath.Glob(n.dir + "/data*/*"); fmt.Sprint(after) != fmt.Sprint(before) {
			t.Errorf("%s had %v, and has %v", n.name, before, after)
		}
	}
}
