package architecture

import (
	"regexp"
	"strings"
	"testing"
)

// hostOnly is what product code must leave to internal/host.
var hostOnly = []struct {
	pattern          *regexp.Regexp
	example, instead string
}{
	{regexp.MustCompile(`\bKill\(\s*-`), "syscall.Kill(-pid, syscall.SIGKILL)", "spawn.Run"},
	{regexp.MustCompile(`\b(Setsid|Setpgid|Pdeathsig)\b`), "syscall.SysProcAttr{Setpgid: true}", "spawn.Run"},
	{
		regexp.MustCompile(`"/proc/self/exe"|Command(Context)?\(.*os\.Args\[0\]`),
		`exec.Command("/proc/self/exe")`, "spawn.Worker or spawn.Self",
	},
}

func TestOnlyHostKillsGroupsAndStartsWorkers(t *testing.T) {
	for _, rule := range hostOnly {
		if !rule.pattern.MatchString(rule.example) {
			t.Errorf("%s does not find %s", rule.pattern, rule.example)
		}
	}
	for path, source := range read(t, moduleRoot(t), ".go") {
		// The test rigs play a host's kernel and init.
		if strings.HasSuffix(path, "_test.go") || inPackages(path, "host", "testbed", "driver/nettest") {
			continue
		}
		source = strings.ReplaceAll(source, `os.Stat("/proc/self/exe")`, "") // that runs nothing
		for _, rule := range hostOnly {
			if found := rule.pattern.FindString(source); found != "" {
				t.Errorf("%s has %s: use %s", path, found, rule.instead)
			}
		}
	}
}

var directStart = regexp.MustCompile(`\b(exec\.Command(Context)?\(|exec\.Cmd\{|(os|syscall)\.StartProcess\(|(syscall|unix)\.(Fork)?Exec\()`)

// A program that the daemon starts directly inherits its priority and its OOM score.
func TestTheDaemonStartsProgramsThroughSpawn(t *testing.T) {
	if !directStart.MatchString(`exec.CommandContext(ctx, program, "version")`) {
		t.Fatal("the pattern misses a direct start")
	}
	for path, source := range read(t, moduleRoot(t), ".go") {
		// The command line, Pacemaker's tools, the sandbox's stages and the test rigs run in processes of their own.
		if strings.HasSuffix(path, "_test.go") || inPackages(path, "host/spawn", "host/sandbox", "cli", "compat/crm", "testbed", "driver/nettest") {
			continue
		}
		if found := directStart.FindString(source); found != "" {
			t.Errorf("%s has %s: use spawn.Run or spawn.Command", path, found)
		}
	}
}
