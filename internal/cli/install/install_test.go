package install

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

func need(t *testing.T, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	said, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, said)
	}
	return string(said)
}

func has(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func TestInstallBelowAnotherRoot(t *testing.T) {
	root := t.TempDir() + "/a root"
	for range 2 { // the second over the first
		run(t, "../../../packaging/install", labtest.Binary(t), root, "/usr/local")
	}
	top := root + "/usr/local/"
	has(t, run(t, "cat", top+"lib/systemd/system/ha.service"), "\nExecStart=/usr/local/sbin/ha daemon\n")
	has(t, run(t, "cat", top+"lib/systemd/system/ha-witness.service"), "\nExecStart=/usr/local/sbin/ha witness serve\n")
	has(t, run(t, "cat", top+"share/man/man8/ha-node-standby.8"), "ha node standby NODE", `\-\-json`)
	has(t, run(t, "cat", top+"share/man/man5/ha-cluster.hcl.5"), ".SH BLOCKS", `\fBresource_stickiness\fR`)
	has(t, run(t, top+"bin/ha", "--version"), "ha ")
	has(t, run(t, top+"libexec/ha/crm_node", "--help"), "crm_node")
	has(t, run(t, "bash", "-c", `. "$0" && complete -p ha`, top+"share/bash-completion/completions/ha"), "complete ")
}

func TestInstallWhereSbinIsBin(t *testing.T) {
	root := t.TempDir()
	run(t, "sh", "-c", `mkdir -p "$0/usr/bin" && ln -s bin "$0/usr/sbin"`, root)
	run(t, "../../../packaging/install", labtest.Binary(t), root, "/usr")
	has(t, run(t, root+"/usr/sbin/ha", "version"), "ha ")
}

func TestManualPageShowsHelpAsItIs(t *testing.T) {
	need(t, "groff")
	lines := []string{".so far", `'a' \n --b *c* ~d`, ".TH e"}
	groff := exec.Command("groff", "-man", "-Tutf8")
	groff.Stdin = strings.NewReader(manualPage(&cobra.Command{Use: "ha", Short: "Do", Example: strings.Join(lines, "\n")}, "1"))
	shown, err := groff.Output()
	if err != nil {
		t.Fatal(err)
	}
	has(t, string(shown), lines...)
}

func TestLintian(t *testing.T) {
	tier.Release(t)
	need(t, "lintian")
	run(t, "lintian", "--fail-on", "error,warning", labtest.Package(t, "deb"))
}

func TestRpmlint(t *testing.T) {
	tier.Release(t)
	need(t, "rpmlint")
	rpm := labtest.Package(t, "rpm")
	// nfpm stores absolute paths, and rpmlint unpacks them with a plain "cpio -id". That would
	// install the package on this machine, and leave rpmlint no files to check.
	cpio, err := exec.LookPath("cpio")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/cpio", []byte("#!/bin/sh\nexec "+cpio+` --no-absolute-filenames "$@"`), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	run(t, "rpmlint", "--strict", "--config", "../../../packaging/rpmlint.toml", rpm)
}
