package postgres

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

func (f *fixture) expiredCertificate() *tls.Certificate {
	c := f.certify(nil, pkix.Name{CommonName: "db"}, false)
	c.Leaf.NotAfter = time.Now().Add(-time.Hour)
	key := c.PrivateKey.(*ecdsa.PrivateKey)
	der, err := x509.CreateCertificate(rand.Reader, c.Leaf, c.Leaf, key.Public(), key)
	f.must(err)
	c.Certificate = [][]byte{der}
	return c
}

func TestAServerWithAnUnverifiableCertificateIsAuthenticated(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a, b := f.lonePrimary(), f.b
	b.job(rebuildFromA)
	b.seal()
	for _, n := range []*node{a, b} {
		n.putCertificate(f.certify(nil, pkix.Name{CommonName: "db"}, false))
		file := n.configured().Dir.Aside() + "/own.pem"
		n.configure("ssl_cert_file = "+file, "ssl_key_file = "+file, "log_statement = all")
	}
	rulesFile := filepath.Join(a.configured().Dir.Aside(), conf.HBAFile)
	rules, err := os.ReadFile(rulesFile)
	f.must(err)
	setRules := func(text string) {
		f.must(os.WriteFile(rulesFile, []byte(text), 0o600))
		a.sql("select pg_reload_conf()")
	}
	expectClients := func(what string, want int) {
		t.Helper()
		f.until(what, func() bool { return a.acceptedBy(b) == want })
	}
	const replicaAndAgent = 2
	expectOnlyTheRealServer := func() {
		t.Helper()
		a.run("monitor", cluster.CodePromoted)
		expectClients("the server is accepted", replicaAndAgent)

		setRules("hostssl all all all trust\n" + string(rules))
		expectClients("an impostor that asks for no password is refused", 0)

		setRules(strings.Replace(string(rules), conf.PasswordRules, "", 1)) // as version 0.8 has them
		a.run("monitor", cluster.CodePromoted)
		expectClients("the server is accepted again", replicaAndAgent)

		a.sql("alter role " + conf.PasswordRole + " password 'guess'")
		expectClients("an impostor without the secret is refused", 0)
		a.run("monitor", cluster.CodePromoted)
	}

	t.Log("the server has not reported its certificate yet")
	f.mu.Lock()
	clear(f.reports)
	f.mu.Unlock()
	expectOnlyTheRealServer()

	t.Log("the certificate has expired")
	a.wantNotInForce("")
	expectClients("the certificate is verified", 3)
	a.present(f.expiredCertificate())
	a.run("monitor", cluster.CodePromoted)
	a.report()
	expectOnlyTheRealServer()
	b.job(rebuildFromA)
	b.follow(a)
	a.sql("create table after_the_expiry ()")
	b.catchUp(a)
	if got := a.sql("select usename from pg_stat_replication"); got != conf.PasswordRole {
		t.Errorf("the replica streams as %q", got)
	}
	const mayRewind = "select has_function_privilege('" + conf.PasswordRole +
		"', 'pg_read_binary_file(text)', 'execute')"
	if a.sql(mayRewind) != "t" {
		t.Error("the role cannot rewind")
	}
	log, err := os.ReadFile(filepath.Join(a.host.Run, serverDirectory, resource+".log"))
	f.must(err)
	if !strings.Contains(string(log), "after_the_expiry") || strings.Contains(string(log), "SCRAM-SHA-256$") {
		t.Error("the log must have the statements, but no verifier")
	}

	t.Log("a server that has yet to be upgraded keeps its replicas")
	b.daemon.Change(func(s *cluster.State, _ *event.Local) { s.Members[0].Format = cluster.FormatServerTrust - 1 })
	a.sql("drop role " + conf.PasswordRole)
	expectClients("the server is accepted", replicaAndAgent)
}
