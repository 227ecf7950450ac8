package daemon_test

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/keys/keystest"
	"linuxha/internal/driver/stream"
)

func (n *node) keyFile(name string) string { return filepath.Join(n.root, "etc/ha/keys", name) }

func (n *node) eventually(args ...string) (out string) {
	n.t.Helper()
	until(n.t, "ha "+strings.Join(args, " ")+" succeeds", func() (err error) {
		out, err = n.run(args...)
		return err
	})
	return out
}

func (n *node) leave() {
	n.daemon.Process.Signal(syscall.SIGTERM)
	n.wait()
}

func TestRotationDisturbsNothing(t *testing.T) {
	nodes := makeCluster(t, 17820, 3)
	first := nodes[0]
	first.startService()
	token := first.grant("reader", "--token")
	before, err := first.client().State(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	// One node cannot write: the rotation ends half way, and says so.
	obstacle := nodes[2].keyFile(".rotated.json.new")
	os.Mkdir(obstacle, 0o700)
	if _, err := first.run("keys", "rotate"); err == nil || !strings.Contains(err.Error(), "step 1 of 3: node3") {
		t.Fatalf("with a node that cannot write: %v", err)
	}
	if _, text := first.ask(token, "GET /v1/status"); !strings.Contains(text, "keys-rotating") {
		t.Error("no warning of the unfinished rotation")
	}
	os.Remove(obstacle)

	var all sync.WaitGroup
	for _, n := range nodes {
		all.Go(func() { n.run("keys", "rotate") }) // they get in each other's way
	}
	all.Wait()
	nodes[1].must("keys", "rotate")
	for _, n := range nodes {
		if code, text := n.ask(token, "GET /v1/status"); code != 200 || strings.Contains(text, "keys-rotating") {
			t.Errorf("%s afterwards: %d %s", n.name, code, text)
		}
	}
	err = first.client().Events(t.Context(), before.NextEvent, false, func(e *cluster.Event) error {
		if e.Severity != "info" || strings.Contains(e.Text, "stop") {
			t.Errorf("meanwhile: %s", e.Text)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestRotationAfterATheft(t *testing.T) {
	nodes := makeCluster(t, 17821, 3)
	first, away, stolen := nodes[0], nodes[1], nodes[2]
	first.grant("anna")
	stolen.leave()
	for _, flag := range []string{"--dry-run", "--dry-run=false"} {
		if _, err := first.run("keys", "rotate", flag); err == nil || !strings.Contains(err.Error(), "node3") {
			t.Fatalf("%s, with a member that is off: %v", flag, err)
		}
	}
	away.leave()
	first.eventually("node", "remove", stolen.name)

	// The removed host's disk has its own key, and the authority's, which signs any name.
	own, err := tls.LoadX509KeyPair(stolen.keyFile("node.crt"), stolen.keyFile("node.key"))
	if err != nil {
		t.Fatal(err)
	}
	certificate, _ := os.ReadFile(stolen.keyFile("authority.crt"))
	key, _ := os.ReadFile(stolen.keyFile("authority.key"))
	authority, err := keys.ReadAuthority(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	answered := func(n *node, protocol string) bool {
		for _, shown := range []tls.Certificate{own, keystest.NewIdentity(t, authority, away.name).Certificate()} {
			conn, err := tls.Dial("tcp", n.links[0], &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}, Certificates: []tls.Certificate{shown}})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			conn.SetDeadline(time.Now().Add(time.Minute))
			io.WriteString(conn, "{}\n")
			if answer, _ := io.ReadAll(conn); len(answer) > 0 {
				return true
			}
		}
		return false
	}
	if !answered(first, stream.ProtocolJoin) {
		t.Fatal("the old keys count for nothing even before the rotation")
	}
	for range 2 {
		first.eventually("keys", "rotate", "--away", away.name)
	}
	away.start()
	until(t, "the member that missed two rotations is back", func() error { return online(first, away) })
	for _, n := range nodes[:2] {
		if out, _ := n.run("status"); strings.Contains(out, "another cluster") {
			t.Errorf("a member is taken for a stranger:\n%s", out)
		}
	}
	for _, n := range nodes[:2] { // only now: these calls are a stranger's, and every node reports them
		if answered(n, stream.ProtocolJoin) || answered(n, stream.ProtocolKeys) {
			t.Errorf("%s answers to the old keys", n.name)
		}
	}

	var made struct{ Token string }
	json.Unmarshal([]byte(away.eventually("token", "--json")), &made)
	fresh := newNode(t, 17821, 4)
	fresh.must("join", first.links[0], "--token", made.Token, "--node", fresh.name, "--link", fresh.links[0], "--link", fresh.links[1])
	fresh.start()
	nodes[2] = fresh
	until(t, "a new node has joined", func() error { return online(nodes...) })
	fresh.eventually("keys", "rotate")
	for _, n := range nodes {
		n.kill()
	}
	for _, n := range nodes {
		n.start()
	}
	until(t, "all start from the keys on their disks", func() error { return online(nodes...) })
}
