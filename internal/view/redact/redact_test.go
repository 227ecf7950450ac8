package redact

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func nothingPrivate(cluster.Agent) *cluster.AgentMetadata { return &cluster.AgentMetadata{} }

func resource(id, agent string, params ...cluster.NVPair) cluster.Resource {
	return cluster.Resource{ID: id, Agent: cluster.Agent{Class: "ocf", Provider: "test", Type: agent}, Params: []cluster.AttrSet{{Pairs: params}}}
}

func TestText(t *testing.T) {
	f := New(nothingPrivate, &cluster.Config{Resources: []cluster.Resource{resource("postgres-db", "A",
		cluster.NVPair{Name: "password", Value: `hunter<"2`},
		cluster.NVPair{Name: "token", Value: "it's  hunter"},
		cluster.NVPair{Name: "dsn", Value: "db://u:hunter4@db/x"},
		cluster.NVPair{Name: "secret", Value: "postgres"},
		cluster.NVPair{Name: "use_auth", Value: "true"},
		cluster.NVPair{Name: "ip", Value: "10.0.0.1"},
	)}})
	for _, text := range []string{
		`hunter<"2`, `hunter\u003c\"2`, `hunter<\"2`, "it's hunter", `it'\''s  hunter`, "login with hunter4 failed",
		"PGPASSWORD=hunter3 x", `password="a hunter"`, `"x password=\"a hunter\""`, "--password hunter3", "Bearer hunter3",
		"STATEMENT: ALTER ROLE app PASSWORD 'it''s a hunter'", "password: hunter3", `{"password":"a hunter"}`, `"{\"db_password\": \"hunter3\"}"`,
		"password = hunter3", `password = "a hunter"`, "password = 'a hunter'", "Authorization: Basic hunter3==",
		"redis://:hunter3@h/", "ha1-hunter3", "550 <hunter@example.org>: unknown", `550 \u003chunter@example.org\u003e`,
	} {
		if got := f.Text(text); strings.Contains(got, "hunter") {
			t.Errorf("%s becomes %s", text, got)
		}
	}
	for _, text := range []string{
		"postgres-db has failed", `"ok": true`, "10.0.0.1 is in use", "getty@tty1.service is enabled",
		`password = "********"`, `{"text": "bad password: ", "password": null}`, "open /etc/passwd: no such file", "password authentication failed",
	} {
		if got := f.Text(text); got != text {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

func TestANodesReportIsNoSecret(t *testing.T) {
	const lag, own = "the replica is behind", "login as hunter"
	f := New(nothingPrivate, []cluster.Member{{Name: "a", Attributes: []cluster.NVPair{{Name: "#lag-db", Value: lag}, {Name: "note", Value: own}}}})
	if got := f.Text(lag + "; " + own); got != lag+"; "+cluster.HiddenValue {
		t.Error(got)
	}
}

func TestCopy(t *testing.T) {
	metadata := func(a cluster.Agent) *cluster.AgentMetadata {
		if a.Type == "Missing" {
			return nil
		}
		return &cluster.AgentMetadata{Parameters: []cluster.AgentParameter{{Name: "pin", Private: true}, {Name: "port"}}}
	}
	// The secrets are too short to be found in texts, so each is hidden by its place.
	state := &cluster.State{
		Config: cluster.Config{
			Templates: []cluster.Resource{resource("base", "Missing")},
			Resources: []cluster.Resource{
				resource("a", "Known", cluster.NVPair{Name: "pin", Value: "§1"}, cluster.NVPair{Name: "port", Value: "5432"}),
				resource("b", "Known", cluster.NVPair{ID: "lent", Name: "word", Value: "§2"}, cluster.NVPair{Name: "pin", Ref: "lent"}),
				{ID: "c", Template: "base", Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "any", Value: "§3"}}}}},
			},
		},
		Projects: []cluster.ProjectRecord{{Containers: "§6", Running: "§7", Edited: "§8"}},
		Tickets:  []cluster.Ticket{{Attributes: map[string]string{"password": "§4", "owner": "site1"}}},
		Outbox: cluster.Outbox{Notices: []*cluster.Notice{{
			Summary: `attribute community of n is now "§5"`, Details: map[string]string{"attribute_name": "community", "attribute_value": "§5"},
		}}},
	}
	before, _ := json.Marshal(state)
	shown, _ := json.Marshal(Copy(New(metadata, state), state))
	if text := string(shown); strings.Contains(text, "§") || !strings.Contains(text, "5432") || !strings.Contains(text, "site1") {
		t.Errorf("shown: %s", text)
	}
	if after, _ := json.Marshal(state); string(after) != string(before) {
		t.Errorf("the original was changed: %s", after)
	}
}

func TestNodeAttributes(t *testing.T) {
	pairs := []cluster.NVPair{{Name: "rack", Value: "r1"}, {Name: "password", Value: "by-name"}, {ID: "lent", Name: "word", Value: "by-reference"}}
	cfg := &cluster.Config{
		Nodes:     []cluster.Node{{Name: "a", Attributes: []cluster.AttrSet{{Pairs: slices.Clone(pairs)}}}},
		Resources: []cluster.Resource{resource("db", "ocf:heartbeat:db", cluster.NVPair{Name: "password", Ref: "lent"})},
	}
	f := New(nothingPrivate)
	got, want := NodeAttributes(f, cfg)["a"], Copy(f, cfg).Nodes[0].Attributes[0].Pairs
	if !reflect.DeepEqual(got, want) || got[0].Value != "r1" || got[1].Value != cluster.HiddenValue || got[2].Value != cluster.HiddenValue {
		t.Errorf("%+v, want %+v", got, want)
	}
	if !reflect.DeepEqual(cfg.Nodes[0].Attributes[0].Pairs, pairs) {
		t.Errorf("the configuration was changed: %+v", cfg.Nodes)
	}
	for range 1000 {
		cfg.Resources = append(cfg.Resources, resource("x", "ocf:heartbeat:db", pairs[0]))
	}
	if n := testing.AllocsPerRun(1, func() { NodeAttributes(f, cfg) }); n >= float64(len(cfg.Resources)) {
		t.Errorf("%v allocations for %d resources", n, len(cfg.Resources))
	}
}

func TestTheReasonForAvoidingANodeIsNoSecret(t *testing.T) {
	const why = "it was fenced three times within an hour"
	members := []cluster.Member{{Name: "a", Attributes: []cluster.NVPair{{Name: cluster.AvoidAttribute, Value: why}, {Name: "login", Value: "anna s3cret"}}}}
	if got := New(nothingPrivate, members).Text(why + "; anna s3cret"); got != why+"; "+cluster.HiddenValue {
		t.Errorf("got %q", got)
	}
}

func TestOneSecretExposesNoOther(t *testing.T) {
	const message, want = "login failed with Winter24-root-7x", "login failed with ********"
	for _, secrets := range [][]string{{"Winter24", "Winter24-root-7x"}, {"Winter24-root-7x", "Winter24"}, {"root", "Winter24-root-7x"}} {
		if got := Values(secrets, message); got != want {
			t.Errorf("with %q: %q, want %q", secrets, got, want)
		}
	}
}
