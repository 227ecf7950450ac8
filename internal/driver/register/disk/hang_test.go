package disk_test

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// hangingDisk returns the numbers of a loop device whose file system can be frozen. Writes then
// hang as under multipath's queue_if_no_path. The script cleans up even if the test is killed.
func hangingDisk(t *testing.T) (major, minor int, freeze, thaw func()) {
	script := exec.Command("unshare", "-m", "sh", "-ec", `
		truncate -s 16M fs; mkfs.ext4 -q fs; mkdir m; mount -o loop fs m
		truncate -s 1M m/disk; disk=$(losetup -f --show m/disk)
		trap '' PIPE; trap 'fsfreeze -u m || true; losetup -d $disk' EXIT
		stat -c '0x%t 0x%T' $disk
		while read flag; do fsfreeze $flag m; echo done; done`)
	script.Dir, script.SysProcAttr = t.TempDir(), &syscall.SysProcAttr{Setsid: true}
	in, _ := script.StdinPipe()
	out, _ := script.StdoutPipe()
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = in.Close(), script.Wait() })
	read := func(values ...any) {
		if _, err := fmt.Fscanln(out, values...); err != nil {
			t.Fatalf("the disk's script has failed: %v", err)
		}
	}
	fsfreeze := func(flag string) func() {
		return func() { fmt.Fprintln(in, flag); read(new(string)) }
	}
	read(&major, &minor)
	return major, minor, fsfreeze("-f"), fsfreeze("-u")
}

func TestTheDaemonRestartsWhileADiskHangs(t *testing.T) {
	tier.CI(t)
	if err := lab.DiskStore.Check(); err != nil {
		t.Skip(err)
	}
	labtest.NeedPrograms(t, "mkfs.ext4", "fsfreeze", "losetup")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	if err := l.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	sh := func(script string) string { return labtest.Shell(t, l, "host1", script) }
	until := func(condition string) {
		t.Helper()
		labtest.Eventually(t, time.Minute, condition, func() bool { return sh("("+condition+") >/dev/null 2>&1 && echo yes || true") == "yes" })
	}
	major, minor, freeze, thaw := hangingDisk(t)
	for _, node := range l.Nodes() {
		labtest.Shell(t, l, node, fmt.Sprintf("mknod /dev/vote b %d %d", major, minor))
	}
	sh("cd " + lab.SharedDisk + "; truncate -s 1M a b; ha tiebreaker init --yes $PWD/a $PWD/b /dev/vote")
	if err := l.Apply(t.Context(), l.BaseConfig("patient")+fmt.Sprintf(`
		tiebreaker { disks = ["%s/a", "%[1]s/b", "/dev/vote"] }
		resource "service" {
		  agent  = "ha:process"
		  params = { command = "sleep infinity" }
		}`, lab.SharedDisk)); err != nil {
		t.Fatal(err)
	}
	const ready = `timeout 5 ha status --json | grep '"state": "ready"'`
	sh("ha resource move service host1")
	until(ready + " && pgrep -x sleep")
	const identity = "cat /proc/sys/kernel/random/boot_id; pgrep -x sleep"
	before := sh(identity)

	freeze()
	for _, verb := range []string{"reload", "restart", "stop"} {
		until("timeout 20 ha tiebreaker test | grep 'host1: degraded.*/dev/vote does not respond'")
		if now := sh(identity); now != before {
			t.Fatalf("before the %s, the boot and the service changed from %q to %q", verb, before, now)
		}
		// The daemon's socket is new after each start.
		const socket = "stat -c %y /run/ha/ha.sock"
		created := sh(socket)
		sh("timeout 30 systemctl " + verb + " ha")
		if verb != "stop" {
			until(fmt.Sprintf(`[ "$(%s)" != '%s' ] && %s`, socket, created, ready))
		}
	}
	thaw()
	until("! pgrep -f '^ha-disk'")
}
