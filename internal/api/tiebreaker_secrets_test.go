package api

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

// The active store has its own copy of the credentials, which may differ from the configured ones.
func TestTiebreakerCredentialsStayHidden(t *testing.T) {
	g := newGuarded(t)
	g.state.Format = cluster.Format
	cfg := parse(t, guardedConfig+`tiebreaker { witness = { address = "10.0.5.9", token = "sesame-token" } }`)
	active := tiebreaker.Store{S3: &tiebreaker.S3{URL: "https://s3.example.com/votes", Key: "sesame-key", Secret: "sesame-secret"}}
	if reply := g.apply(
		cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}},
		cluster.Command{Tiebreaker: &cluster.TiebreakerChange{ID: "record", Store: active}},
	); reply.Err != nil {
		t.Fatal(reply.Err)
	}
	hidden := func(role, path, shows string) {
		t.Helper()
		if text := g.expect(200, role, "GET "+path, nil); strings.Contains(text, "sesame") || !strings.Contains(text, shows) {
			t.Errorf("%s as %s has a secret, or lacks %q: %s", path, role, shows, text)
		}
	}
	for _, role := range []string{"viewer", "operator"} {
		hidden(role, "/v1/state", "s3.example.com")
		hidden(role, "/v1/situation", "s3.example.com")
		hidden(role, "/v1/config", "10.0.5.9")
		hidden(role, "/v1/config/text", "10.0.5.9")
	}
	for _, role := range []string{"viewer", "admin"} {
		hidden(role, "/v1/status", "s3.example.com")
		hidden(role, "/v1/events", "s3.example.com")
	}
}
