package said

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/view/redact"
)

func TestWhy(t *testing.T) {
	for _, x := range []struct{ known, output, want string }{
		{"", "", ""},
		{"it timed out", "", "it timed out"},
		{"", "one\n\n  two \nthree\tfour\nfive\n", "two; three four; five"},
		{"it failed", "no space left", "it failed: no space left"},
		{"", "\x1b]0;TITLE\a\x1b[2J\x1b[31mred\x1b[0m\rhidden\x1b(B\x00 \u202egnp", "red; hidden gnp"},
		{"", "a half \x1b[", "a half ["},
	} {
		if got := Why(x.known, x.output); got != x.want {
			t.Errorf("%q, %q: %q, not %q", x.known, x.output, got, x.want)
		}
	}
	if got := Why("", strings.Repeat("ä", 1000)+"end"); len(got) > maxBytes+3 || !strings.HasSuffix(got, "end") {
		t.Errorf("%d bytes: %q", len(got), got)
	}
}

func TestSecrets(t *testing.T) {
	configured := []cluster.NVPair{{Name: "login", Value: "admin"}, {Name: "gone", File: "/y"}, {Name: "passwd", Value: "hunter22"}, {Name: "ssh_file", File: "/x"}, {Name: "passwd2", Value: "ab"}}
	resolved := []cluster.NVPair{{Name: "login", Value: "admin"}, {Name: "passwd", Value: "hunter22"}, {Name: "ssh_file", Value: "keykey"}, {Name: "passwd2", Value: "ab"}}
	got := redact.Values(Secrets(configured, resolved), "admin hunter22 keykey about")
	if got != "admin ******** ******** about" {
		t.Errorf("got %q", got)
	}
}
