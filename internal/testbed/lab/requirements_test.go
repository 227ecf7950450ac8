package lab_test

import (
	"os/exec"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// demoAsNobody runs the demo after a script has changed its private mount namespace.
func demoAsNobody(t *testing.T, setUp string) (string, error) {
	needNobody(t)
	script := `exec 3<"$0"; cd /; unset HA_LAB_DIR; ` + setUp + `
		exec setpriv --reuid 65534 --regid 65534 --clear-groups "${program:-$0}" demo --name "$1"`
	out, err := exec.Command("unshare", "--mount", "sh", "-ec", script, labtest.Binary(t), labtest.Name()).CombinedOutput()
	t.Logf("%s", out)
	return string(out), err
}

func TestDemoWithoutRoot(t *testing.T) {
	tier.Release(t)
	if out, err := demoAsNobody(t, "umask 077"); err != nil || !strings.Contains(out, "The client saw") {
		t.Errorf("the demo did not finish: %v", err)
	}
}

func TestDemoNamesTheCauseAndTheRemedy(t *testing.T) {
	tier.CI(t)
	const mounts = "program=/proc/self/fd/3; mount -t tmpfs -o noexec none /var/tmp; mount -t tmpfs none /tmp"
	for _, c := range []struct{ setUp, cause, remedy string }{
		{mounts, "noexec", "export HA_LAB_DIR=/tmp"},
		{mounts + " -o noexec", "noexec", "sudo mount -t tmpfs"},
		{"export HA_LAB_DIR=/usr/lib", "its own /usr", "export HA_LAB_DIR=/"},
		// As in a container: a user namespace may not mount a /proc of which a part is hidden.
		{"mount --bind /dev/null /proc/version", "operation not permitted", "Run it as root: sudo "},
	} {
		if out, err := demoAsNobody(t, c.setUp); err == nil || strings.Count(out, c.cause) != 1 || !strings.Contains(out, c.remedy) {
			t.Errorf("%s: %v; want %q once, and %q", c.setUp, err, c.cause, c.remedy)
		}
	}
}

func TestANodesFilesDoNotDependOnTheUmask(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})
	modes := labtest.Shell(t, l, "host1", "umask 077; ha init --name web --link 10.77.1.1 >/dev/null 2>&1; echo $(stat -c %a /run/ha /etc/ha/node.json /etc/ha/keys)")
	if strings.TrimSpace(modes) != "755 644 700" {
		t.Errorf("the modes are %s", modes)
	}
}
