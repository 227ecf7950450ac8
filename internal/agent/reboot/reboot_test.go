package reboot

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// No test here may call Reboot: only lab hosts are rebooted.

func hostWithHook(t *testing.T, script string) Host {
	h := Host{Root: t.TempDir(), Boot: "boot"}
	for _, file := range []string{hookFile, logFile, recordFile} {
		must(t, os.MkdirAll(filepath.Dir(h.path(file)), 0o755))
	}
	must(t, os.WriteFile(h.path(hookFile), []byte("#!/bin/sh\ncd "+h.Root+"\n"+script), 0o755))
	return h
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fails(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

func finish(h Host, run uint64) error {
	for {
		if running, err := h.Update(run); !running {
			return err
		}
		time.Sleep(time.Millisecond)
	}
}

func TestANodeBelowAnotherRootDoesNotOwnTheMachine(t *testing.T) {
	for _, root := range []string{"", t.TempDir()} {
		fails(t, Host{Root: root}.owned(), "does not reboot its machine")
	}
}

func TestTheHookRunsOncePerStep(t *testing.T) {
	h := hostWithHook(t, "echo ran; [ ! -e run/reboot-required ] || exit 7; touch run/reboot-required")
	if h.Needed() {
		t.Error("a reboot is needed before the update")
	}
	must(t, finish(h, 1))
	must(t, finish(h, 1))
	fails(t, finish(h, 2), "exited with 7")
	if log, _ := os.ReadFile(h.path(logFile)); strings.Count(string(log), "ran") != 2 || !h.Needed() {
		t.Errorf("needed: %t; the log:\n%s", h.Needed(), log)
	}
}

func TestAKilledHookDoesNotInheritASuccess(t *testing.T) {
	h := hostWithHook(t, "mkdir ran || kill -9 $PPID $$") // itself too, so nothing outlives the test
	must(t, finish(h, 1))
	fails(t, finish(h, 2), "was killed")
}

func TestUnusableHooks(t *testing.T) {
	h := hostWithHook(t, "")
	must(t, os.Chmod(h.path(hookFile), 0o775))
	fails(t, finish(h, 1), "writable only by root")
	must(t, os.WriteFile(h.path(hookFile), []byte("\ufeff#!/bin/sh -e\nfalse\ntrue"), 0))
	fails(t, finish(h, 1), "byte order mark")
	must(t, os.Chmod(h.path(hookFile), 0o644))
	fails(t, finish(h, 1), "no usable update hook")
	must(t, os.Remove(h.path(hookFile)))
	fails(t, finish(h, 1), "no usable update hook")
}

func TestEveryStepToALinkedHookIsChecked(t *testing.T) {
	h := hostWithHook(t, "")
	must(t, os.MkdirAll(h.path("home/bin"), 0o755))
	must(t, os.MkdirAll(h.path("opt/bin"), 0o755))
	must(t, os.Rename(h.path(hookFile), h.path("opt/bin/update")))
	must(t, os.Symlink("../../opt/bin/update", h.path("home/bin/link")))
	must(t, os.Symlink(h.path("home/bin/link"), h.path(hookFile)))
	must(t, finish(h, 1))
	for _, dir := range []string{"etc", "home", "opt"} {
		must(t, os.Chmod(h.path(dir), 0o775))
		fails(t, finish(h, 2), dir+" must belong to root")
		must(t, os.Chmod(h.path(dir), 0o755))
	}
}

func TestTheLogIsNotWrittenThroughALink(t *testing.T) {
	h := hostWithHook(t, "")
	must(t, os.Symlink(h.path("other"), h.path(logFile)))
	fails(t, finish(h, 1), "symbolic links")
}

func TestZypperAsksForAReboot(t *testing.T) {
	h := hostWithHook(t, "touch run/reboot-needed")
	if must(t, finish(h, 1)); !h.Needed() {
		t.Error("no reboot is needed")
	}
}

func TestOnlyAnEnabledUnitStartsAtBoot(t *testing.T) {
	must(t, checkEnabled("enabled\n"))
	fails(t, checkEnabled("enabled-runtime\n"), "systemctl enable ha")
	fails(t, checkEnabled("static\n"), "systemctl enable ha")
}
