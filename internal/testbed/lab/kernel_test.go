package lab_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// kernelPatience allows for the preset "patient" and a boot.
const kernelPatience = 4 * time.Minute

func TestKernelIsChecked(t *testing.T) {
	err := lab.Spec{Name: "a", Nodes: 1, Links: 1, Kernel: t.TempDir()}.Validate()
	if err == nil || !strings.Contains(err.Error(), "scripts/lab-kernel") {
		t.Errorf("a directory without a kernel: %v", err)
	}
}

func TestKernelThatDoesNotBoot(t *testing.T) {
	tier.Release(t)
	labtest.Kernel(t)
	spec := lab.Spec{Name: labtest.Name(), Nodes: 1, Links: 1, Kernel: t.TempDir(), Temporary: true}
	must(t, os.Mkdir(spec.Kernel+"/modules", 0o755))
	must(t, os.WriteFile(spec.Kernel+"/linux", []byte("#!/bin/sh\necho no memory; exit 1\n"), 0o755))
	if _, err := lab.Up(t.Context(), spec, labtest.Binary(t)); err == nil || !strings.Contains(err.Error(), "no memory") {
		t.Errorf("the error does not show the console: %v", err)
	}
	labtest.NothingLeft(t, spec.Name)
}

func TestKernelHost(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1, Kernel: labtest.Kernel(t)})
	const host = "host1"
	sh := func(t *testing.T, script string) string { return labtest.Output(t, l, host, "sh", "-ec", script) }
	succeeds := func(script string) func() bool {
		return func() bool {
			return l.Run(t.Context(), lab.Command{Host: host, Args: []string{"sh", "-ec", script}}) == nil
		}
	}

	t.Run("streams", func(t *testing.T) {
		text := strings.Repeat("\x00\xff\r\n", 100_000)
		must(t, l.WriteFile(t.Context(), host, "/tmp/text", text))
		stdout, stderr, err := l.Output(t.Context(), host, "sh", "-c", "sleep 1000 & cat /tmp/text; echo oh >&2; exit 3")
		if exit, ok := errors.AsType[*lab.ExitError](err); !ok || exit.Code != 3 || stdout != text || stderr != "oh\n" {
			t.Errorf("got %d of %d bytes, %q, %v", len(stdout), len(text), stderr, err)
		}
		if _, stderr, err := l.Output(t.Context(), host, "nonesuch"); err == nil || !strings.Contains(stderr, "not found") {
			t.Errorf("a program that is not there: %q, %v", stderr, err)
		}
	})
	t.Run("signals", func(t *testing.T) {
		unread, err := os.Open("/dev/zero")
		must(t, err)
		defer unread.Close()
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		signals := make(chan os.Signal, 1)
		go l.Run(ctx, lab.Command{Host: host, Stdin: unread, Signals: signals,
			Args: []string{"sh", "-c", `trap ">/tmp/signalled" TERM; echo $$ >/tmp/pid; while :; do sleep 1; done`}})
		labtest.Eventually(t, patience, "it runs", succeeds("test -s /tmp/pid"))
		signals <- syscall.SIGTERM
		labtest.Eventually(t, patience, "it has the signal", succeeds("test -e /tmp/signalled"))
		leave()
		labtest.Eventually(t, patience, "it has ended with its caller", succeeds("! kill -0 $(cat /tmp/pid)"))
	})
	t.Run("cables", func(t *testing.T) {
		sh(t, "ha-lab-server 80 &")
		reached := func() bool {
			_, _, err := l.Output(t.Context(), lab.Client, "timeout", "2", "bash", "-c", "</dev/tcp/host1/80")
			return err == nil
		}
		labtest.Eventually(t, patience, "the client reaches it", reached)
		must(t, l.Cut(lab.Cut{Host: host, Peer: lab.Client, Direction: lab.Out}))
		if reached() {
			t.Error("it is reached through a cut")
		}
		sh(t, "fence_lab -o status -n host1")
		must(t, l.Heal(""))
		must(t, l.Pause(host))
		must(t, l.Resume(host))
		labtest.Eventually(t, patience, "the client reaches it again", reached)
	})
	t.Run("power", func(t *testing.T) {
		sh(t, "echo 0 >/proc/sys/vm/dirty_writeback_centisecs; echo synced >/root/a; : >/root/b; sync; echo unsynced >>/root/b")
		must(t, l.Crash(host))
		must(t, l.Start(host))
		if got := sh(t, "cat /root/a /root/b"); got != "synced\n" {
			t.Errorf("after a power cut its disk has %q", got)
		}
	})
}

// The two ways in which a real host ends itself: the kernel's console tells which it was.
func TestKernelResets(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1, Witness: true, Watchdog: true, Kernel: labtest.Kernel(t)})
	must(t, l.Form(t.Context(), "patient"))
	awaitServed := func(t *testing.T) string {
		s, err := l.Await(t.Context(), kernelPatience, "all are online, and the service runs", func(s *client.Status) bool {
			return l.AllOnline(s) && lab.ServedBy(s) != ""
		})
		must(t, err)
		return lab.ServedBy(s)
	}
	// configure returns the service's host, once its softdog has that time-out.
	configure := func(t *testing.T, timeout time.Duration) string {
		must(t, l.Apply(t.Context(), fmt.Sprintf(`cluster %q {
  detection = "patient"
  no_quorum = "fence"
  watchdog  = { device = "/dev/watchdog", timeout = %q }
}
node "host3" { witness = true }
`, l.Spec.Name, timeout)+lab.ServiceConfig(lab.ProcessServer)))
		host := awaitServed(t)
		labtest.Eventually(t, patience, "softdog is armed", func() bool {
			last := labtest.Output(t, l, host, "sh", "-c", "grep 'watchdog is armed' /var/log/ha.log | tail -1")
			return strings.HasSuffix(last, fmt.Sprintf("timeout=%v\n", timeout))
		})
		return host
	}
	resets := func(t *testing.T, host, lastWords string, fault func()) {
		booted := boots(t, l)[host]
		before, err := os.ReadFile(l.Console(host))
		must(t, err)
		fault()
		labtest.Eventually(t, kernelPatience, host+" is reset", func() bool { return boots(t, l)[host] > booted })
		after, err := os.ReadFile(l.Console(host))
		must(t, err)
		if said := string(after[len(before):]); !strings.Contains(said, lastWords) || strings.Contains(said, "Restarting system") {
			t.Errorf("want %q and no orderly reboot on the console:\n%s", lastWords, said)
		}
		must(t, l.Heal(""))
		must(t, l.Start(host))
		awaitServed(t)
	}

	t.Run("an address leaves its neighbours", func(t *testing.T) {
		host := configure(t, 5*time.Minute)
		if got := labtest.Output(t, l, host, "cat", "/proc/sys/net/ipv4/conf/link1/promote_secondaries"); got != "1\n" {
			t.Errorf("this kernel has not taken the address agent's setting: promote_secondaries is %q", got)
		}
	})
	t.Run("by sysrq without quorum", func(t *testing.T) {
		host := configure(t, 5*time.Minute)
		labtest.Output(t, l, host, "sh", "-c", "echo 0 >/proc/sys/kernel/sysrq") // That concerns the keyboard only.
		resets(t, host, "sysrq: Resetting", func() { must(t, l.Cut(lab.Cut{Host: host, Direction: lab.Both})) })
	})
	t.Run("by softdog without a daemon", func(t *testing.T) {
		host := configure(t, 15*time.Second)
		nobodyBoots(t, l, boots(t, l), 20*time.Second)
		resets(t, host, "softdog: Initiating system reboot", func() { killDaemon(t, l, host) })
	})
}
