package httpstore

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
	"linuxha/internal/driver/register"
	"linuxha/internal/driver/register/registertest"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const storeVariable = "HA_TEST_S3"

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// The test runs itself on a lab node, because only those reach the lab's server.
func TestSeaweedFS(t *testing.T) {
	tier.CI(t)
	if os.Getenv(storeVariable) != "" {
		testS3(t)
		return
	}
	if err := lab.S3Store.Check(); err != nil {
		t.Skip(err)
	}
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, Tiebreaker: lab.S3Store})
	if err := l.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Parse(config.Source{Name: "lab.hcl", Text: []byte(l.BaseConfig("patient"))})
	if err != nil {
		t.Fatal(err)
	}
	store, _ := json.Marshal(cfg.Tiebreaker.S3)
	t.Log(labtest.Output(t, l, "host1", "env", storeVariable+"="+string(store), labtest.Share(t, l, self), "-test.v", "-test.run=^TestSeaweedFS$"))
}

func testS3(t *testing.T) {
	var s tiebreaker.S3
	if err := json.Unmarshal([]byte(os.Getenv(storeVariable)), &s); err != nil {
		t.Fatal(err)
	}
	secret, err := os.ReadFile(s.SecretFile)
	if err != nil {
		t.Fatal(err)
	}
	s.Secret = strings.TrimSpace(string(secret))
	registertest.Run(t, 10, func(*testing.T) (a, b register.Register) {
		empty := s
		empty.URL += "/" + rand.Text()
		return OpenS3(empty, nil, time.Minute), OpenS3(empty, nil, time.Minute)
	})
	s.Secret = "wrong"
	if err := OpenS3(s, nil, time.Minute).Check(t.Context(), "r"); err == nil || !strings.Contains(err.Error(), "check secret") {
		t.Errorf("with a wrong secret: %v", err)
	}
}
