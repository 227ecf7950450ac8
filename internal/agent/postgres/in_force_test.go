package postgres

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func (n *node) configured() database {
	db, err := n.agent.instance(resource).database(n.f.Context(), n.op("start"))
	n.f.must(err)
	return db
}

func newSingleServer(t *testing.T) (*fixture, *node) {
	f := newFixture(t)
	f.a.job(replication.Order{Kind: replication.Create})
	f.system = f.a.seal().System
	f.a.promote(2, 0)
	return f, f.a
}

// wantNotInForce waits for a finding that contains a text, or with "" for none.
func (n *node) wantNotInForce(text string) {
	n.f.Helper()
	n.f.until(fmt.Sprintf("%s reports %q", n.name, text), func() bool {
		n.agent.Run(n.f.Context(), n.op("monitor"))
		r := n.report()
		return (r.Found(replication.NotInForce) == nil) == (text == "") && strings.Contains(fmt.Sprint(r.Findings), text)
	})
}

func (n *node) wantReload(fault string) {
	n.f.Helper()
	n.report()
	running, faults, err := n.agent.Reload(n.f.Context(), resource)
	if !running || err != nil || (faults == nil) != (fault == "") || !strings.Contains(fmt.Sprint(faults), fault) {
		n.f.Fatalf("the reload returns %t, %q, %v; want %q", running, faults, err, fault)
	}
}

// certify returns a certificate with its whole chain. Without an issuer it is a root.
func (f *fixture) certify(issuer *tls.Certificate, subject pkix.Name, ca bool) *tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	f.must(err)
	c := &x509.Certificate{Subject: subject, NotBefore: time.Unix(0, 0), NotAfter: time.Now().AddDate(1, 0, 0), BasicConstraintsValid: true, IsCA: ca}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: c, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, issuer.Leaf, key.Public(), issuer.PrivateKey)
	f.must(err)
	return &tls.Certificate{Certificate: append([][]byte{der}, issuer.Certificate...), Leaf: c, PrivateKey: key}
}

func TestClientCertificates(t *testing.T) {
	tier.CI(t)
	f, a := newSingleServer(t)
	named := func(name string) pkix.Name { return pkix.Name{CommonName: name} }
	trust := func(ca *tls.Certificate) {
		a.put("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Certificate[0]})))
	}
	login := func(role string, c *tls.Certificate) error {
		config, err := pgconn.ParseConfig(fmt.Sprintf("host=%s port=%s user=%s dbname=postgres sslmode=require", a.address, a.params["port"], role))
		f.must(err)
		config.TLSConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c, nil }
		conn, err := pgconn.ConnectConfig(t.Context(), config)
		if err == nil {
			conn.Close(t.Context())
		}
		return err
	}
	root := f.certify(nil, named("company"), true)
	trust(root)
	a.sql("create role app login")
	a.params["client_ca"], a.params["hba"] = a.dir+"/ca.crt", "hostssl all all all cert map=ops"
	a.params["ident"] = "ops alice app\nops alice ha_admin\nops alice ha_replication"
	a.configure()
	a.wantReload("")
	for _, issuer := range []*tls.Certificate{root, f.certify(root, named("department"), true)} {
		f.must(login("app", f.certify(issuer, named("alice"), false)))
		for _, role := range conf.CertifiedRoles {
			subjects := []pkix.Name{named("alice"), named(role), {CommonName: role, Organization: []string{"company"}}}
			for tag := 1; tag <= asn1.TagBMPString; tag++ {
				subjects = append(subjects, pkix.Name{ExtraNames: []pkix.AttributeTypeAndValue{{Type: []int{2, 5, 4, 3}, Value: asn1.RawValue{Tag: tag, Bytes: []byte(role)}}}})
			}
			for _, subject := range subjects {
				if login(role, f.certify(issuer, subject, false)) == nil {
					t.Errorf("%v logs in as %s", subject, role)
				}
			}
		}
	}
	for role, file := range map[string]string{conf.ReplicationRole: a.dir + "/data.ha/" + conf.ClientKeyFile, conf.AdminRole: adminFile(a.host.Run, resource, ".pem")} {
		own, err := tls.LoadX509KeyPair(file, file)
		f.must(err)
		f.must(login(role, &own))
	}

	next := f.certify(nil, named("successor"), true)
	trust(next)
	a.wantNotInForce("has changed")
	a.wantReload("")
	if login("app", f.certify(root, named("alice"), false)) == nil {
		t.Error("the replaced CA is still trusted")
	}
	a.put("ca.crt", "")
	admits := func(fault string) {
		t.Helper()
		a.wantReload(fault)
		f.must(login("app", f.certify(next, named("alice"), false)))
	}
	admits("client_ca is unusable")

	// A change that this host rejects leaves all of the earlier rules, also for the next daemon and server.
	a.params["hba"], a.params["ident"] = "hostssl all @"+a.dir+"/users all reject", ""
	delete(a.params, "client_ca")
	a.configure()
	a.agent.Close()
	a.open()
	a.run("demote", cluster.CodeOK)
	a.seal()
	admits("users")
	a.put("users", "app")
	a.wantReload("")
	if login("app", f.certify(next, named("alice"), false)) == nil || a.report().Problem != "" {
		t.Errorf("after the repair, the change is not in force: %q", a.report().Problem)
	}

	a.params["client_ca"] = a.dir + "/absent"
	a.configure()
	if a.wantReload("absent"); a.report().Found(replication.CannotServe) == nil {
		t.Error("a server without any CA counts as fit")
	}
	trust(next)
	f.must(os.Rename(a.dir+"/ca.crt", a.dir+"/absent"))
	if found := a.configured().auditClientCAs(); len(found) != 1 || found[0].Kind != replication.CannotServe {
		t.Errorf("with a CA that is delivered but not loaded: %+v", found)
	}
}

func TestAReloadCompletesAnInterruptedChange(t *testing.T) {
	tier.Release(t)
	f, a := newSingleServer(t)
	a.params["hba"], a.params["ident"], a.params["client_ca"] = "host all leaver all reject", "ops alice@EXAMPLE app", a.dir+"/absent"
	db := a.configured()
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	f.must(db.reconfigure(expired))
	if found := db.auditDropped(); len(found) != 2 {
		t.Errorf("without ident and client_ca: %+v", found)
	}
	if c, _ := db.chooseAdmission(expired, choice{}); c.Valid {
		t.Error("rules are valid that no server has read")
	}

	file := db.Dir.Aside() + "/" + conf.HBAFile
	f.must(os.Remove(file))
	f.must(os.MkdirAll(file+"/obstacle", 0o700))
	if _, err := db.reloadAndVerify(t.Context()); err == nil || db.state().Trial.problem() == "" {
		t.Errorf("a failed write returns %v, and leaves the problem %q", err, db.state().Trial.problem())
	}
	f.must(os.RemoveAll(file))
	a.wantReload("absent")
	if got := a.sql("select count(*) from pg_hba_file_rules where user_name = '{leaver}'"); got != "1" {
		t.Errorf("the server has the new rule %s times", got)
	}
	if c, _ := db.lastChoice(); !c.Valid || db.auditDropped() != nil {
		t.Errorf("after the reload: %+v", c)
	}
}

func TestWhatIsNotInForceIsReported(t *testing.T) {
	tier.Release(t)
	f, a := newSingleServer(t)
	restart := func() {
		a.run("stop", cluster.CodeOK)
		a.run("start", cluster.CodeOK)
		a.seal()
		a.promote(uint32(f.epoch)+2, 0)
	}
	a.params["hba"] = "hostssl all x all md5 clientcert=1" // as version 0.5 has stored it
	a.agent.Close()
	f.must(os.Remove(a.dir + "/data.ha/" + acceptedFile))
	a.open()
	a.configure()
	a.wantNotInForce("rejects a line of hba")
	a.wantReload("invalid value for clientcert")
	if got := a.agent.Prepare(t.Context(), a.op("prepare")); got != nil {
		t.Errorf("the stored line blocks other changes: %+v", got)
	}
	delete(a.params, "hba")

	dir := a.configured().Dir
	renew := func(names ...string) {
		authority, err := certs.Derive([][32]byte{{9}})
		f.must(err)
		text, err := authority.Server("db", nil)
		f.must(err)
		for _, name := range names {
			f.must(dir.Write(dir.Aside()+name, append(text, authority.Roots...)))
		}
	}
	renew("/own.crt", "/own.key")
	a.configure("ssl_cert_file = "+dir.Aside()+"/own.crt", "ssl_key_file = "+dir.Aside()+"/own.key")
	a.wantNotInForce("")
	if got := a.report().CertifiedNames; !slices.Equal(got, []string{"db"}) {
		t.Errorf("the certificate's names are reported as %q", got)
	}
	renew("/own.crt")
	a.wantNotInForce("does not use the certificate")
	a.wantReload("private key")
	renew("/own.crt", "/own.key")
	a.wantReload("")

	a.params["environment"], a.params["ident"] = "TOKEN = it's $a b", "m /( app"
	a.configure()
	f.until("a restart is due", func() bool { return slices.Equal(a.report().RestartDue, []string{"the environment"}) })
	// What version 0.5 has left of an adoption keeps its effect.
	a.put("site.conf", "work_mem = 7MB\n")
	f.must(dir.Write(dir.Path+"/postgresql.conf", []byte("synchronous_commit = remote_apply\npassword_encryption = md5\narchive_mode = always\ninclude '../site.conf'\n")))
	restart()
	if got := a.sql("create temp table e (v text); copy e from program 'printenv TOKEN'; table e"); got != "it's $a b" || a.configured().outdated() != nil {
		t.Errorf("the variable is %q, and a restart is due for %q", got, a.configured().outdated())
	}
	if r := a.report(); !strings.Contains(r.Problem, "ident") {
		t.Errorf("the bad map is reported as %q", r.Problem)
	}
	a.wantSettings("synchronous_commit=on", "password_encryption=scram-sha-256", "archive_mode=always", "work_mem=7MB")
	for _, text := range []string{"remote_apply", "always", "site.conf"} {
		a.wantNotInForce(text)
	}
	a.configure("synchronous_commit = remote_apply", "archive_mode = on", "work_mem = 7MB")
	a.wantNotInForce("")
	a.wantSettings("synchronous_commit=remote_apply")
}

// wantSettings asks as a client, since the agent's sessions have settings of their own.
func (n *node) wantSettings(settings ...string) {
	n.f.Helper()
	db := n.configured()
	for _, setting := range settings {
		name, want, _ := strings.Cut(setting, "=")
		got, err := db.output(n.f.Context(), "psql", "-XAt", "-h", db.Dir.Postmaster().Socket, "-p", n.params["port"], "-c", "show "+name, "postgres")
		if err != nil || strings.TrimSpace(got) != want {
			n.f.Errorf("%s on %s is %q, want %q", name, n.name, got, want)
		}
	}
}

func TestAdoptionKeepsOrListsEverySetting(t *testing.T) {
	tier.Release(t)
	f := newHosts(t)
	a, b := f.a, f.b
	a.params["adopt"] = "a"
	db := a.configured()
	run := func(program string, args ...string) {
		t.Helper()
		_, err := db.output(t.Context(), program, args...)
		f.must(err)
	}
	for _, name := range []string{"data", "wal", "backup", "etc/postgresql/15/main"} {
		f.must(db.Dir.MakeDirectory(a.dir+"/"+name, 0o700))
	}
	run("initdb", "--no-sync", "-D", db.Dir.Path, "-X", a.dir+"/wal")
	f.must(db.Dir.MakeDirectory(db.Dir.Path+"/pg_replslot/vault", 0o700))
	const etc = "etc/postgresql/15/main/"
	library := a.dir + "/extra.so"
	install := func() {
		f.must(exec.Command("sh", "-c", `cp "$(find "$0/../lib" -name auto_explain.so)" "$1"`, db.Bin, library).Run())
	}
	install()
	a.put(etc+"postgresql.conf", fmt.Sprintf("data_directory = '%s/data'\nexternal_pid_file = '%[1]s/data.ha/pid'\ninclude_dir 'conf.d'\ninclude_if_exists '%[1]s/site.conf'\ninclude_if_exists 'absent'", a.dir))
	a.put(etc+"conf.d/a.conf", "synchronous_commit = remote_apply\npassword_encryption = md5\nmax_slot_wal_keep_size = 100GB\nrestore_command = 'fetch SECRET'\nshared_preload_libraries = '"+library+"'")
	a.put(etc+"start.conf", "manual")
	for _, line := range []string{`work_mem = "4MB"`, "work_mem =", "\ufeffwork_mem = 4MB"} {
		a.put("site.conf", line)
		if got := a.agent.Prepare(t.Context(), a.op("prepare")); len(got) != 1 || !got[0].Unsafe || !strings.Contains(got[0].Text, "work_mem") {
			t.Errorf("with %q, the plan has %+v", line, got)
		}
	}
	a.put("site.conf", "random_page_cost = 1.1")
	f.must(db.Dir.Write(db.Dir.Path+"/"+conf.AutoFile, []byte("archive_mode = 'always'\narchive_command = 'true'\n")))
	a.put(etc+"environment", "# comment\nTOKEN = 'SECRET'")
	a.put(etc+"pg_hba.conf", "local all all peer\nhost all all 10.0.0.0/8 md5")
	a.put(etc+"pg_ident.conf", "ops alice app")
	plan := fmt.Sprint(a.agent.Prepare(t.Context(), a.op("prepare")))
	for text, want := range map[string]bool{
		"from 100GB to 8GB": true, "archive_mode from always to on": true, "restore_command": true, "wal_log_hints = on": true, "variable TOKEN": true,
		"lines: 2": true, "pg_ident.conf": true, "wal_directory": true, "extra.so": true,
		"postgresql.auto.conf: archive_mode, archive_command": true, "logging_collector": true, "slot vault stays on this node": true,
		"SECRET": false, "synchronous_commit": false, "password_encryption": false, "random_page_cost": false, "fsync": false,
	} {
		if strings.Contains(plan, text) != want {
			t.Errorf("want %q in the plan: %t\n%s", text, want, plan)
		}
	}

	f.must(os.Remove(db.Dir.Path + "/pg_replslot/vault"))
	a.run("start", cluster.CodeOK)
	f.must(a.try(replication.Order{Kind: replication.Label}))
	f.system = a.seal().System
	a.promote(2, 0)
	a.wantNotInForce("")
	if pid, _ := os.ReadFile(a.dir + "/data.ha/pid"); string(pid) != fmt.Sprintln(a.postmaster()) {
		t.Errorf("Debian's PID file has %q", pid)
	}
	a.put(etc+"conf.d/b.conf", "\nwork_mem = '9MB'")
	a.wantNotInForce("b.conf:2 has no effect")
	a.configure("work_mem = 9MB")
	a.wantNotInForce("")

	f.must(os.Remove(a.dir + "/site.conf"))
	f.must(os.Remove(library))
	b.run("start", cluster.CodeOK)
	rebuild := replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}
	f.must(b.try(rebuild))
	f.until("the job has ended", func() bool { return b.report().Job == nil })
	if r := b.report(); r.Data != replication.Empty || !strings.Contains(r.Problem, "extra.so") {
		t.Fatalf("without the library: %+v", r)
	}
	install()
	b.agent.instance(resource).forgetFailure()
	b.job(rebuild)
	b.follow(a)
	a.require(1, b)
	for _, n := range []*node{a, b} {
		n.wantSettings("synchronous_commit=remote_apply", "password_encryption=md5", "random_page_cost=1.1", "archive_mode=on")
	}
	a.wantSettings("archive_command=true")
	b.wantSettings("archive_command=")

	backup := a.dir + "/backup"
	run("pg_basebackup", "-D", backup, "-R", "-N", "-c", "fast", "-h", db.Dir.Aside(), "-p", a.params["port"])
	run("pg_ctl", "start", "-D", backup, "-l", backup+"/log", "-o", "-c listen_addresses= -k "+backup)
	run("pg_ctl", "stop", "-D", backup, "-m", "immediate")
}

func TestAReplicaWithOtherSettingsIsReported(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	f.a.run("monitor", cluster.CodePromoted)
	f.a.report()
	dir := f.b.configured().Dir
	file := dir.Path + "/postgresql.conf"
	f.must(os.Rename(file, file+".saved"))
	f.b.monitorUntil(cluster.CodeOK, replication.CannotServe, true)
	f.must(dir.Write(file, []byte("work_mem = 7MB\n")))
	f.b.monitorUntil(cluster.CodeOK, replication.NotInForce, true)
	f.must(os.Rename(file+".saved", file))
	f.b.monitorUntil(cluster.CodeOK, replication.NotInForce, false)
}
