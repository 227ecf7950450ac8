package daemon_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/daemon"
)

// apiClient is a machine with its own copy of the cluster's CA file.
type apiClient struct {
	t    *testing.T
	file string
}

func copyCA(n *node) apiClient {
	n.t.Helper()
	c := apiClient{n.t, filepath.Join(n.t.TempDir(), "ca.crt")}
	text, err := os.ReadFile(daemon.Root(n.root).Authority())
	if err == nil {
		err = os.WriteFile(c.file, text, 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return c
}

// connect verifies a node with Go's TLS, as Prometheus does, and with OpenSSL, as HAProxy does.
func (c apiClient) connect(n *node) error {
	text, err := os.ReadFile(c.file)
	if err != nil {
		c.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	conn, err := tls.Dial("tcp", n.links[0], &tls.Config{RootCAs: roots, NextProtos: []string{"http/1.1"}})
	if err != nil {
		return err
	}
	conn.Close()
	if _, err := exec.LookPath("openssl"); err != nil {
		return nil
	}
	if out, err := exec.Command("openssl", "s_client", "-brief", "-verify_return_error", "-CAfile", c.file, "-connect", n.links[0]).CombinedOutput(); err != nil {
		return errors.New(string(out))
	}
	return nil
}

func (c apiClient) expect(trusts bool, when string, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		err := c.connect(n)
		if _, rejected := errors.AsType[x509.UnknownAuthorityError](err); trusts && err != nil || !trusts && !rejected {
			c.t.Errorf("%s: the client should trust %s: %t; got: %v", when, n.name, trusts, err)
		}
	}
}

func TestRotationKeepsAPIClients(t *testing.T) {
	nodes := makeCluster(t, 17841, 2)
	first := nodes[0]
	old := copyCA(first)
	if out := first.eventually("keys", "rotate", "--dry-run"); !strings.Contains(out, "node1, node2 would get new keys") || !strings.Contains(out, "--finish") {
		t.Errorf("the dry run prints:\n%s", out)
	}
	if events := first.must("events"); strings.Contains(events, "rotates") {
		t.Fatalf("the dry run has rotated the keys:\n%s", events)
	}
	if out := first.eventually("keys", "rotate"); !strings.Contains(out, "--finish") {
		t.Errorf("the next step is not named:\n%s", out)
	}
	old.expect(true, "after a rotation", nodes...)

	nodes[1].eventually("keys", "rotate")
	nodes[1].kill()
	nodes[1].start()
	third := newNode(t, 17841, 3)
	until(t, "the node is back", func() error { return online(nodes...) })
	third.join(first)
	third.start()
	nodes = append(nodes, third)
	until(t, "the new node uses the previous CA", func() error { return errors.Join(online(nodes...), old.connect(third)) })
	old.expect(true, "after another rotation, a restart and a join", nodes...)
	if _, text := first.ask(first.grant("reader", "--token"), "GET /v1/status"); !strings.Contains(text, "previous-ca") {
		t.Error("the status does not report the unfinished rotation")
	}

	updated := copyCA(nodes[1])
	updated.expect(true, "with the new file", nodes...)
	first.eventually("keys", "rotate", "--finish")
	updated.expect(true, "after --finish, with the new file", nodes...)
	old.expect(false, "after --finish", nodes...)
	if text, _ := os.ReadFile(copyCA(third).file); strings.Count(string(text), "BEGIN CERTIFICATE") != 1 {
		t.Errorf("the file still has the previous CA:\n%s", text)
	}

	first.eventually("keys", "rotate", "--revoke-ca")
	updated.expect(false, "after --revoke-ca", nodes...)
	copyCA(third).expect(true, "after --revoke-ca, with the new file", nodes...)
}
