package daemon_test

import (
	"crypto/tls"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/driver/stream"
)

func TestNoMigrationWithoutAGrant(t *testing.T) {
	n := makeCluster(t, 17951, 1)[0]
	member, err := tls.LoadX509KeyPair(filepath.Join(n.root, "etc/ha/keys/node.crt"), filepath.Join(n.root, "etc/ha/keys/node.key"))
	if err != nil {
		t.Fatal(err)
	}
	ask := func(certificates ...tls.Certificate) string {
		conn, err := tls.Dial("tcp", n.links[0], &tls.Config{NextProtos: []string{stream.ProtocolMigrate}, Certificates: certificates, InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(conn, `{"resource": "mail"}`+"\n")
		answer, _ := io.ReadAll(conn)
		return string(answer)
	}
	if answer := ask(); answer != "" {
		t.Errorf("a client without a certificate got %q", answer)
	}
	if answer := ask(member); !strings.Contains(answer, "node1 knows of no migration of mail from node1") {
		t.Errorf("a member got %q", answer)
	}
}
