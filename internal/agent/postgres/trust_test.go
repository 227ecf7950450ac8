package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// putCertificate writes the file of ssl_cert_file and ssl_key_file.
func (n *node) putCertificate(c *tls.Certificate) {
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	n.f.must(err)
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	for _, der := range c.Certificate {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	dir := n.configured().Dir
	n.f.must(dir.Write(dir.Aside()+"/own.pem", text))
}

// acceptedBy counts the clients on another node that accept the server: the agent, libpq with the
// replica's connection string, and the administrator's psql.
func (n *node) acceptedBy(other *node) (count int) {
	db := other.configured()
	source, err := db.source(n.name, "test")
	n.f.must(err)
	if s, err := session.Open(n.f.Context(), source); err == nil {
		s.Close()
		count++
	}
	replica := exec.Command(db.Program("psql"), "-Xwc", "select 1", source)
	clients := []*exec.Cmd{replica}
	if psql, env, err := Psql(other.host.Run, resource, n.name, n.address.String()); err == nil {
		administrator := exec.Command(psql, "-Xc", "select 1")
		administrator.Env = env
		clients = append(clients, administrator)
	}
	if os.Geteuid() == 0 { // libpq checks the owner of a key
		replica.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(db.Dir.UID), Gid: uint32(db.Dir.GID)}}
	}
	for _, cmd := range clients {
		if output, err := cmd.CombinedOutput(); err == nil {
			count++
		} else {
			n.f.Logf("%s", output)
		}
	}
	return count
}

// present has the server load a certificate behind the agent's back.
func (n *node) present(c *tls.Certificate) {
	n.putCertificate(c)
	n.sql("select pg_reload_conf()")
	n.f.until("the server presents the certificate", func() bool {
		chain, err := session.Certificates(n.f.Context(), n.address.String()+":"+n.params["port"])
		return err == nil && string(chain[0].Raw) == string(c.Certificate[0])
	})
}

func TestReplicasVerifyAnAdministratorsCertificate(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a, b := f.lonePrimary(), f.b
	b.job(rebuildFromA)
	b.seal()
	named := func(name string) pkix.Name { return pkix.Name{CommonName: name} }
	root := f.certify(nil, named("root"), true)
	issuer := f.certify(root, named("issuer"), true)
	for _, n := range []*node{a, b} {
		n.report()
		n.putCertificate(f.certify(issuer, named(n.name+".example"), false))
		file := n.configured().Dir.Aside() + "/own.pem"
		n.configure("ssl_cert_file = "+file, "ssl_key_file = "+file)
	}
	a.wantNotInForce("")
	b.job(rebuildFromA)
	b.follow(a)
	if source := b.sql("show primary_conninfo"); !strings.Contains(source, "verify-full") {
		t.Errorf("the replica streams by %s", source)
	}

	// Until the agent has seen a new certificate, its server is an impostor to the others.
	for _, x := range []struct {
		what        string
		certificate *tls.Certificate
	}{
		{"another name from the same CA", f.certify(issuer, named("*.example.org"), false)},
		{"the same name from another CA", f.certify(f.certify(nil, named("root"), true), named("*.example.org"), false)},
		{"a self-signed certificate", f.certify(nil, named("db"), false)},
		{"another self-signed certificate", f.certify(nil, named("db"), false)},
	} {
		a.present(x.certificate)
		if count := a.acceptedBy(b); count != 0 {
			t.Errorf("%s: %d clients accept an impostor", x.what, count)
		}
		a.run("monitor", cluster.CodePromoted)
		a.report()
		if count := a.acceptedBy(b); count != 3 {
			t.Errorf("%s: only %d clients accept the server", x.what, count)
		}
	}

	t.Log("a certificate whose CA is unknown is reported, and ends no replication")
	lone := f.certify(issuer, named("a.example"), false)
	whole := *lone
	lone.Certificate = lone.Certificate[:1]
	a.present(lone)
	a.wantNotInForce("other nodes cannot verify")
	if count := a.acceptedBy(b); count != 2 { // The administrator's psql has no password.
		t.Errorf("%d clients accept the server", count)
	}
	if got := a.agent.Prepare(t.Context(), a.op("prepare")); got != nil {
		t.Errorf("the stored certificate blocks other changes: %+v", got)
	}
	stored := a.params["settings"]
	a.params["settings"] = strings.ReplaceAll(stored, "/own.pem", "/./own.pem")
	if got := a.agent.Prepare(t.Context(), a.op("prepare")); len(got) != 1 || !strings.Contains(got[0].Text, "could not verify") {
		t.Errorf("a plan with such a certificate finds %+v", got)
	}
	a.params["settings"] = stored
	a.putCertificate(&whole)
	a.wantReload("")
	if r := a.report(); r.Found(replication.NotInForce) != nil || r.Trust.Name != "a.example" {
		t.Errorf("with the whole chain, the node reports %+v", r)
	}
}
