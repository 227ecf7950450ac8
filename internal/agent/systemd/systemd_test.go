package systemd

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// container boots a systemd of its own: in fresh namespaces, on an overlay of
// this machine's root. $1 is the directory of upper and work directory and mount
// point; the unit test.service is what it boots to.
const container = `set -e
mount --make-rprivate /
mount -t overlay overlay -o lowerdir=/,upperdir=$1/upper,workdir=$1/work $1/root
mount -t proc proc $1/root/proc
mount -t sysfs sysfs $1/root/sys
mount -t tmpfs tmpfs $1/root/run
mount -t cgroup2 cgroup2 $1/root/sys/fs/cgroup
mount --rbind /dev $1/root/dev
touch $1/up
exec chroot $1/root /lib/systemd/systemd --system --unit=test.service --log-target=null --show-status=no
`

const testUnit = `[Unit]
Wants=dbus.service
After=dbus.service
[Service]
Type=oneshot
Environment=HA_TEST_SYSTEMD=1
ExecStart=/opt/test -test.run=^TestUnits$ -test.v
StandardOutput=file:/opt/out
StandardError=file:/opt/out
ExecStopPost=/bin/sh -c 'echo $SERVICE_RESULT >/opt/result.new; mv /opt/result.new /opt/result'
`

// TestUnits runs itself under a real systemd.
func TestUnits(t *testing.T) {
	if os.Getenv("HA_TEST_SYSTEMD") != "" {
		testUnits(t)
		return
	}
	if os.Getuid() != 0 {
		t.Skip("a systemd of its own needs root")
	}
	for _, program := range []string{"/lib/systemd/systemd", "/usr/bin/dbus-daemon"} {
		if _, err := os.Stat(program); err != nil {
			t.Skipf("%s is not installed (Debian packages systemd and dbus)", program)
		}
	}
	dir := t.TempDir()
	write := func(name, content string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	self, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	write("upper/opt/test", string(self))
	write("upper/etc/systemd/system/test.service", testUnit)
	write("work/.keep", "")
	write("root/.keep", "")
	os.Remove(filepath.Join(dir, "work/.keep"))

	group := controlGroup(t)
	c := exec.Command("unshare", "--pid", "--mount", "--net", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child", "sh", "-c", container, "sh", dir)
	c.Env = append(os.Environ(), "container=ha-test")
	c.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(group.Fd()), Pdeathsig: syscall.SIGKILL}
	var said strings.Builder
	c.Stdout, c.Stderr = &said, &said
	if err := c.Start(); err != nil {
		t.Skipf("no container: %v", err)
	}
	t.Cleanup(func() { c.Process.Kill(); c.Wait() })
	file := func(name string) string {
		data, _ := os.ReadFile(filepath.Join(dir, name))
		return string(data)
	}
	// The limit is for a test that hangs, so it begins again whenever the container has reported progress.
	const patience = 5 * time.Minute
	reported := ""
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		if out := file("upper/opt/out"); out != reported {
			reported, deadline = out, time.Now().Add(patience)
		}
		if result := file("upper/opt/result"); result != "" {
			if out := file("upper/opt/out"); strings.TrimSpace(result) != "success" || !strings.Contains(out, "PASS: TestUnits") {
				t.Fatalf("result %s\n%s", result, out)
			}
			return
		}
		if time.Now().After(deadline) {
			if _, err := os.Stat(filepath.Join(dir, "up")); err != nil {
				t.Skipf("no container: %s", said.String())
			}
			t.Fatalf("no result\n%s\n%s", said.String(), file("upper/opt/out"))
		}
	}
}

// controlGroup makes a version 2 control group, since systemd wants to own one.
func controlGroup(t *testing.T) *os.File {
	t.Helper()
	mounts, err := os.Open("/proc/self/mounts")
	if err != nil {
		t.Fatal(err)
	}
	defer mounts.Close()
	for lines := bufio.NewScanner(mounts); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 3 || fields[2] != "cgroup2" {
			continue
		}
		dir := filepath.Join(fields[1], fmt.Sprintf("ha-test-%d", os.Getpid()))
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Skipf("no control group: %v", err)
		}
		t.Cleanup(func() {
			for deadline := time.Now().Add(20 * time.Second); removeGroups(dir) != nil; time.Sleep(20 * time.Millisecond) {
				if time.Now().After(deadline) {
					t.Errorf("control group %s is left", dir)
					return
				}
			}
		})
		file, err := os.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return file
	}
	t.Skip("no file system of control groups, version 2, is mounted")
	return nil
}

// removeGroups removes a control group with those below it.
func removeGroups(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			if err := removeGroups(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return os.Remove(dir)
}

func testUnits(t *testing.T) {
	unit := func(name, service string) {
		t.Helper()
		if err := os.WriteFile("/etc/systemd/system/"+name, []byte("[Unit]\nDescription=A thing\n[Service]\n"+service), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	unit("thing.service", "ExecStart=/bin/sleep 600\nRestart=always\nRestartSec=0\n[Install]\nWantedBy=multi-user.target\n")
	unit("broken.service", "Type=oneshot\nExecStart=/bin/false\n")
	unit("slow.service", "Type=oneshot\nExecStart=/bin/sleep 5\n")
	if out, err := exec.Command("systemctl", "daemon-reload").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	notices := make(chan event.ResourceNotice, 100)
	agent := New(Options{Notices: func(n event.ResourceNotice) { notices <- n }})
	t.Cleanup(agent.Close)
	run := func(unit, action string, code int) event.Result {
		t.Helper()
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		r := agent.Run(ctx, event.Operation{Name: "res", Agent: cluster.Agent{Class: "systemd", Type: unit}, Action: action})
		if r.Code != code {
			t.Fatalf("%s %s: %+v", action, unit, r)
		}
		return r
	}
	const dropIn = "/run/systemd/system/thing.service.d/50-linux-ha.conf"

	run("thing", "monitor", cluster.CodeNotRunning)
	run("thing", "stop", cluster.CodeOK)
	run("thing", "start", cluster.CodeOK)
	run("thing.service", "monitor", cluster.CodeOK)
	if _, err := os.Stat(dropIn); err != nil {
		t.Error(err)
	}
	if out, err := exec.Command("systemctl", "kill", "--signal=KILL", "thing").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	select {
	case n := <-notices:
		if n.Name != "res" || !strings.Contains(n.Reason, "thing.service") {
			t.Errorf("notice %+v", n)
		}
	case <-time.After(20 * time.Second):
		t.Fatal("no notice")
	}
	run("thing", "monitor", cluster.CodeNotRunning) // systemd does not restart it
	run("thing", "start", cluster.CodeOK)

	// A daemon that was restarted watches it again.
	agent.Close()
	agent = New(Options{Notices: func(n event.ResourceNotice) { notices <- n }})
	t.Cleanup(agent.Close)
	run("thing", "monitor", cluster.CodeOK)
	for len(notices) > 0 {
		<-notices
	}
	run("thing", "stop", cluster.CodeOK)
	run("thing", "monitor", cluster.CodeNotRunning)
	if _, err := os.Stat(dropIn); err == nil {
		t.Error("the drop-in is left")
	}
	if len(notices) > 0 {
		t.Errorf("a stop that was asked for is news: %+v", <-notices)
	}

	run("broken", "start", cluster.CodeError)
	run("broken", "stop", cluster.CodeOK)
	run("missing", "start", cluster.CodeNotInstalled)
	run("missing", "monitor", cluster.CodeNotInstalled)
	run("missing", "stop", cluster.CodeOK)
	run("thing", "promote", cluster.CodeUnimplemented)
	if !agent.Has(context.Background(), "thing") || agent.Has(context.Background(), "missing") {
		t.Error("Has is wrong")
	}
	if !slices.Contains(agent.Units(context.Background()), "thing.service") {
		t.Error("Units lacks a unit")
	}
	if agent.Enabled(context.Background(), "thing") {
		t.Error("a unit that nobody enabled is enabled")
	}
	if out, err := exec.Command("systemctl", "enable", "thing").CombinedOutput(); err != nil || !agent.Enabled(context.Background(), "thing") {
		t.Errorf("an enabled unit is not: %v\n%s", err, out)
	}
	m, err := agent.Metadata(context.Background(), cluster.Agent{Class: "systemd", Type: "thing"})
	if err != nil || m.Short == "" || m.Action("monitor") == nil {
		t.Errorf("metadata %+v, %v", m, err)
	}

	// A repeated start waits for the job that a killed daemon had queued.
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	r := agent.Run(ctx, event.Operation{Name: "slow", Agent: cluster.Agent{Class: "systemd", Type: "slow"}, Action: "start"})
	if r.Code != cluster.CodeError || r.Status != cluster.StatusError {
		t.Errorf("slow: %+v", r)
	}
	if r := agent.Run(t.Context(), event.Operation{Name: "slow", Agent: cluster.Agent{Class: "systemd", Type: "slow"}, Action: "start"}); r.Code != cluster.CodeOK {
		t.Errorf("slow, repeated: %+v", r)
	}
	out, err := exec.Command("systemctl", "show", "-p", "ActiveState", "slow").Output()
	if err != nil || strings.Contains(string(out), "activating") {
		t.Errorf("after the wait: %s, %v", out, err)
	}

	unit("contested.service", "ExecStart=/bin/sleep 600\nExecStop=/bin/sh -c '! mkdir /run/once || systemctl start --no-block contested'\n")
	run("contested", "start", cluster.CodeOK)
	if run("contested", "stop", cluster.CodeOK); agent.Active(t.Context(), "contested") {
		t.Error("it is active after a stop that another job has cancelled")
	}

	t.Run("prepare", testPrepare)
	t.Run("journal", testJournal)
	t.Run("timeouts", testTimeouts)
	t.Run("remaining processes", testRemainingProcesses)
	t.Run("failed stop", testFailedStop)
	t.Run("foreground command", testForegroundCommand)
	t.Run("failed start", testFailedStart)
	t.Run("failed requirement", testFailedRequirement)
	t.Run("end after a reload", testEndAfterReload)
	t.Run("a unit that relies on Restart=", testOwnRestart)
	t.Run("restart by hand", testRestartByHand)
	t.Run("outside", testOutside)
	t.Run("wrapper", testWrapper)
	t.Run("incomplete wrapper", testIncompleteWrapper)
	t.Run("triggers", testTriggers)
	t.Run("timer runs", testTimerRuns)
	t.Run("running job", testRunningJob)
	t.Run("guard", testGuard)
	t.Run("package upgrade", testUpgrade)
	t.Run("daemon-reexec", testReexec)
	t.Run("D-Bus restart", testBusRestart)
}

func TestUnit(t *testing.T) {
	for name, want := range map[string]string{"nginx": "nginx.service", "a.socket": "a.socket", "getty@tty1": "getty@tty1.service", "x.y": "x.y.service"} {
		if got := Unit(name); got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestWithoutSystemd(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		t.Skip("this host runs systemd")
	}
	a := New(Options{})
	defer a.Close()
	r := a.Run(context.Background(), event.Operation{Agent: cluster.Agent{Class: "systemd", Type: "nginx"}, Action: "start"})
	if r.Code != cluster.CodeNotInstalled || !strings.Contains(r.Reason, "does not run systemd") {
		t.Errorf("%+v", r)
	}
}
