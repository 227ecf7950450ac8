package claimer

import (
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/policy/claim"
)

func TestExecute(t *testing.T) {
	for line, want := range map[string]claim.Result{
		`sh -c 'test "$HA_ADDRESS $HA_NODE $HA_RESOURCE" = "192.0.2.1 alpha ip" -a -n "$HOME"'`: {},
		"sh -c 'exit 10'":            {Elsewhere: true},
		"sh -c 'echo secret; false'": {Error: "exited with 1"},
		"sh -c 'sleep 600 & wait'":   {Error: "timed out after 100ms"},
	} {
		c := claim.Config{Address: "192.0.2.1", Verify: line, Timeout: time.Minute}
		if strings.Contains(line, "sleep") {
			c.Timeout = 100 * time.Millisecond
		}
		if got, output := execute(t.Context(), c, claim.Verify, "alpha", "ip"); got != want || strings.Contains(line, "secret") != (output == "secret") {
			t.Errorf("%s: %+v, with the output %q", line, got, output)
		}
	}
}

func TestACommandHasTheDaemonsEnvironment(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://proxy.test:3128")
	t.Setenv("HA_NODE", "another")
	t.Setenv("JOURNAL_STREAM", "8:1") // it is meant for the daemon alone
	c := claim.Config{Claim: `sh -c 'test "$HTTPS_PROXY $HA_NODE$JOURNAL_STREAM" = "http://proxy.test:3128 alpha"'`, Timeout: time.Minute}
	if got, output := execute(t.Context(), c, claim.Claim, "alpha", "ip"); got.Error != "" {
		t.Errorf("%+v, with the output %q", got, output)
	}
}

func TestATenureNeedsPermissionAndOutlastsTheDaemon(t *testing.T) {
	o := Options{Run: t.TempDir(), Boot: "1", Changed: func() {}, Log: slog.New(slog.DiscardHandler)}
	open := func() *Set {
		s, err := Open(o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		return s
	}
	s := open()
	var asked atomic.Int32
	s.Hold("ip", claim.Config{Claim: "true", Timeout: time.Minute}, Tenure{Permitted: func() bool { return asked.Add(1) > 1 }})
	if s.Await(t.Context(), "ip"); asked.Load() != 2 || !s.Reports()["ip"].Delivered {
		t.Fatalf("after %d questions: %+v", asked.Load(), s.Reports())
	}
	s.Close()
	if s = open(); !s.Holds("ip") {
		t.Fatal("the next daemon does not know the tenure")
	}
	if s.Release("ip"); open().Holds("ip") {
		t.Fatal("the tenure has outlasted a stop")
	}
}

func TestPrepareFindsScriptsThatCannotRun(t *testing.T) {
	script := t.TempDir() + "/claim"
	for text, want := range map[string]int{"#!/bin/sh\n": 0, "#!/bin/sh -e\r\n": 1, "\ufeff#!/bin/sh\n": 1, "#!/missing\n": 1, "true\n": 1, "": 1} {
		if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := Prepare(claim.Config{Claim: script, Verify: "true"}); len(got) != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}
