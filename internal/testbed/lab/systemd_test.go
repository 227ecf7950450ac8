package lab_test

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestSystemdHostKeepsToItself(t *testing.T) {
	tier.CI(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 1, Links: 1})
	for _, act := range []func(string) error{l.Pause, l.Resume, l.Crash, l.Start} {
		if err := act("host1"); err != nil {
			t.Fatal(err)
		}
	}
	labtest.Shell(t, l, "host1", "systemctl start multi-user.target")
	for script, want := range map[string]string{
		"cat /proc/1/comm": "systemd",
		"systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1": "dbus.service\nsystemd-journald.service",
		"find /proc/sys /sys/kernel -type f -writable ! -name boot_id | cut -d/ -f1-4 | uniq":     "/proc/sys/net",
		"setpriv --dump | grep -o -e sys_time -e sys_module -e net_admin | uniq":                  "net_admin",
	} {
		if got := labtest.Shell(t, l, "host1", script); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
