package cli

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// Guesses of a fence device's password could be tried against the digest of its parameters.
func TestAReportHasNoDigests(t *testing.T) {
	r := &supportReport{files: map[string]string{}, values: map[string]any{}}
	r.addJSON("events.json", []cluster.Event{{Text: "the device lies", Details: map[string]string{cluster.Belied: "0123abcd"}}}, nil)
	if _, err := r.archive(t.Context(), "report"); err != nil {
		t.Fatal(err)
	}
	if text := r.files["events.json"]; !strings.Contains(text, "the device lies") || strings.Contains(text, "0123abcd") {
		t.Error(text)
	}
}
