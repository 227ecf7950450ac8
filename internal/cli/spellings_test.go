package cli

import (
	"io"
	"os"
	"strings"
	"testing"

	"linuxha/client"
)

func TestFamiliarSpellings(t *testing.T) {
	for typed, want := range map[string]string{
		"node list": "node list", "node drain": "node standby", "node unstandby": "node online",
		"resource enable": "resource start", "resource disable": "resource stop",
	} {
		args := strings.Fields(typed)
		if cmd, _, err := newRoot(args...).Find(args); err != nil || cmd.CommandPath() != "ha "+want {
			t.Errorf("ha %s is %s (%v), want ha %s", typed, cmd.CommandPath(), err, want)
		}
	}
	if code := Main([]string{"ha", "--version"}); code != ExitOK {
		t.Errorf("ha --version exits with %d", code)
	}
}

func TestLifetimesInDays(t *testing.T) {
	for line, flag := range map[string]string{"token": "valid", "access grant": "for"} {
		cmd, _, _ := newRoot().Find(strings.Fields(line))
		if err := cmd.Flags().Set(flag, "2d"); err != nil || cmd.Flag(flag).Value.String() != "48h0m0s" {
			t.Errorf("ha %s --%s 2d: %v, %v", line, flag, cmd.Flag(flag).Value, err)
		}
	}
}

func TestWaitOnANodeThatHasJustJoined(t *testing.T) {
	if v, err := judgeState(&client.Status{Node: "gamma", Quorate: true}, "gamma", "online", ""); err != nil || v.Answer != answerUnknown {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestVariablesFromFlagsAndEnvironment(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"c.hcl":  "variable \"a\" {}\nvariable \"b\" {}\nvariable \"c\" {}\ncluster \"x\" { detection = \"${var.a}${var.b}${var.c}\" }",
		"b.vars": `b = "rm"`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HA_VAR_a", "no")
	for _, line := range []string{"config check c.hcl", "config diff c.hcl c.hcl", "simulate c.hcl"} {
		args := strings.Fields(line + " --var-file b.vars --var c=al")
		root := newRoot(args...)
		root.SetArgs(args)
		root.SetOut(io.Discard)
		if err := root.Execute(); err != nil {
			t.Errorf("ha %s: %v", line, err)
		}
	}
}
