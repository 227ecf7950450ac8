package cli_test

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The commands run on host1, and must notice what is wrong on host2.
func TestTiebreakerCommands(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, Tiebreaker: lab.WitnessStore})
	if err := l.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	h := &host{t, l, "host1"}
	fails := func(code int, want string, args ...string) {
		t.Helper()
		if got, stdout, stderr := h.try(args...); got != code || !strings.Contains(stdout+stderr, want) {
			t.Errorf("ha %v: exit code %d, want %d and %q:\n%s%s", args, got, code, want, stdout, stderr)
		}
	}
	h.json("tiebreaker", "test")

	token := labtest.Shell(t, l, lab.TiebreakerHost, "ha witness add other")
	labtest.Shell(t, l, "host2", "echo "+token+" >/etc/tiebreaker-secret")
	fails(3, "host2: failed: its token differs", "tiebreaker", "test")
	h.write("/tmp/changed.hcl", strings.Replace(l.BaseConfig("patient"), "tiebreaker {", "tiebreaker {\n timeout = \"20s\"", 1))
	fails(2, "not usable from host2", "apply", "--yes", "/tmp/changed.hcl")

	labtest.Shell(t, l, "host1", `printf 'SBD_SBD_\002\377\0\0\0\0\002\0' >/var/lib/disk; truncate -s 1M /var/lib/disk`)
	fails(2, "use --yes", "tiebreaker", "init", "/var/lib/disk")
	labtest.Shell(t, l, "host2", `cp /bin/sleep /var/lib/sbd; setsid /var/lib/sbd 600 >/dev/null 2>&1 </dev/null &
		until pgrep -x sbd; do sleep 0.05; done`)
	fails(1, "sbd runs on host2", "tiebreaker", "init", "--yes", "/var/lib/disk")
}

func TestChangingTheWitnessToken(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, Tiebreaker: lab.WitnessStore})
	if err := l.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	h := &host{t, l, "host1"}
	install := func(command, file string) {
		token := labtest.Shell(t, l, lab.TiebreakerHost, command)
		for _, node := range l.Nodes() {
			labtest.Shell(t, l, node, "umask 077; echo "+token+" >"+file)
		}
	}
	install("ha witness add next", "/etc/next")
	install("ha witness rotate "+l.Spec.Name, "/etc/tiebreaker-secret")
	labtest.Shell(t, l, lab.TiebreakerHost, "ha witness rotate --finish "+l.Spec.Name)
	h.json("tiebreaker", "test")
	for i, file := range []string{"/etc/next", "/etc/tiebreaker-secret"} {
		h.write("/tmp/next.hcl", strings.Replace(l.BaseConfig("patient"), "/etc/tiebreaker-secret", file, 1))
		if out := h.run("apply", "--yes", "--json", "/tmp/next.hcl"); strings.Contains(out, "tiebreaker_pending") {
			t.Errorf("it is not ready:\n%s", h.run("status"))
		}
		if events := h.run("events", "--last", "1000"); strings.Count(events, "the tie-breaker is active") != i+2 || strings.Contains(events, "rewritten") {
			t.Errorf("after the change to %s:\n%s", file, events)
		}
	}
}
