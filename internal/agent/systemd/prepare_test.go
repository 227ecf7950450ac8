package systemd

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// testPrepare runs under the systemd of TestUnits.
func testPrepare(t *testing.T) {
	const start = "ExecStart=/bin/sleep 600\n"
	cases := []struct{ unit, text, want string }{
		{"good", "EnvironmentFile=-/none\nWorkingDirectory=-/none\nExecStartPre=-/none\nExecStart=sleep 600", ""},
		{"no-binary", "ExecStartPre=/bin/true\nExecStart=/usr/sbin/none", "ExecStart of no-binary.service: there is no /usr/sbin/none"},
		{"no-program", "ExecStart=none-of-this-name", "ExecStart of no-program.service: there is no program none-of-this-name"},
		{"not-executable", "ExecStart=/etc/passwd", "ExecStart of not-executable.service: /etc/passwd is not a program"},
		{"no-environment", start + "EnvironmentFile=/etc/none", "EnvironmentFile of no-environment.service: there is no /etc/none"},
		{"no-directory", start + "WorkingDirectory=/srv/none", "WorkingDirectory of no-directory.service: there is no /srv/none"},
		{"no-dependency", start + "[Unit]\nRequires=absent.service", "no-dependency.service requires absent.service, which is not-found"},
		{"own-directory", start + "StateDirectory=own\nWorkingDirectory=/var/lib/own", ""},
		{"installs-itself", "ExecStartPre=/bin/true\nExecStart=/opt/none", ""},
		{"after-a-mount", "ExecStart=/opt/none\n[Unit]\nRequires=good.service", ""},
		{"chroot", "RootDirectory=/srv\nExecStart=/usr/sbin/none", ""},
		{"masked", "", "unit masked.service is masked"},
		{"absent", "", "unit absent.service is not-found"},
	}
	for _, c := range cases {
		if c.text == "" {
			continue
		}
		if err := os.WriteFile("/etc/systemd/system/"+c.unit+".service", []byte("[Service]\n"+c.text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("systemctl", "mask", "masked").CombinedOutput(); err != nil { // it reloads, too
		t.Fatalf("%v\n%s", err, out)
	}
	agent := New(Options{})
	t.Cleanup(agent.Close)
	for _, c := range cases {
		got := agent.Prepare(t.Context(), event.Operation{Agent: cluster.Agent{Class: "systemd", Type: c.unit}})
		if c.want == "" && got == nil {
			continue
		}
		if len(got) != 1 || got[0].Text != c.want || got[0].Remark && got[0].Lacks == "" {
			t.Errorf("%s: %+v, want %q", c.unit, got, c.want)
		}
	}
}

// testFailedRequirement runs under the systemd of TestUnits.
func testFailedRequirement(t *testing.T) {
	h := newHost(t, map[string]string{
		"front.service":   server + "[Unit]\nRequires=engine.service\nWants=extra.service\n",
		"engine.service":  server + "[Unit]\nRequires=runtime.service\n",
		"runtime.service": task + "ExecStart=/bin/false\n",
		"extra.service":   task + "ExecStart=/bin/false\n",
	})
	fail := func(unit string) {
		if exec.Command("systemctl", "start", unit).Run() == nil {
			t.Fatalf("%s starts", unit)
		}
	}
	expect := func(unit string, want ...string) {
		t.Helper()
		var got []string
		for _, p := range h.agent.Prepare(t.Context(), event.Operation{Agent: cluster.Agent{Class: "systemd", Type: unit}}) {
			if p.Lacks == cluster.FromAdministrator {
				got = append(got, p.Text)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", unit, got, want)
		}
	}
	fail("extra")
	expect("front")
	fail("runtime")
	expect("engine", "engine.service requires runtime.service, which has failed")
	expect("front", "engine.service requires runtime.service, which has failed")
	expect("runtime")

	h.agent.o.IsResource = func(unit string) bool { return unit == "runtime.service" }
	expect("front")
	h.agent.o.IsResource = nil
	h.systemctl("reset-failed", "runtime")
	expect("front")
}
