package cli

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

// Guesses of a fence device's password could be tried against the digest of its parameters.
func TestAReportHasNoDigests(t *testing.T) {
	r := &supportReport{files: map[string]string{}, values: map[string]any{}}
	r.addJSON("events.json", []cluster.Event{{Text: "the device lies", Details: map[string]string{cluster.FalseReportDigest: "0123abcd"}}}, nil)
	r.addJSON("grants.json", []cluster.Grant{{Removal: cluster.Removal{Definition: "0123abcd", RenamedTo: "db2"}}}, nil)
	if _, err := r.archive(t.Context(), "report"); err != nil {
		t.Fatal(err)
	}
	if text := r.files["grants.json"]; !strings.Contains(text, "db2") || strings.Contains(text, "0123abcd") {
		t.Error(text)
	}
	if text := r.files["events.json"]; !strings.Contains(text, "the device lies") || strings.Contains(text, "0123abcd") {
		t.Error(text)
	}
}

// A store's error may quote credentials, also those of an active store that is no longer configured.
func TestAReportHasNoTiebreakerCredentials(t *testing.T) {
	active := tiebreaker.Store{S3: &tiebreaker.S3{URL: "https://s3.example.com/votes", Key: "sesame-key", Secret: "sesame-secret"}}
	cfg := &cluster.Config{Tiebreaker: &tiebreaker.Store{Witness: &tiebreaker.Witness{Address: "10.0.5.9", Token: "sesame-token"}}}
	r := &supportReport{
		state: &cluster.State{Tiebreaker: &cluster.Tiebreaker{Store: active}}, configs: map[string]*cluster.Config{"cluster.hcl": cfg},
		files: map[string]string{"journal.txt": "rejected: sesame-key sesame-secret sesame-token"},
	}
	packed, err := r.archive(t.Context(), "report")
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	data, _ := io.ReadAll(unpacked)
	if text := string(data); strings.Contains(text, "sesame") || !strings.Contains(text, "10.0.5.9") || !strings.Contains(text, "rejected") {
		t.Error(strings.ReplaceAll(text, "\x00", ""))
	}
}
