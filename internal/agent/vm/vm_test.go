package vm

import (
	"bufio"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// These tests cover what the agent does without libvirt. Those with libvirt and QEMU are the
// TestVM tests of package lab.

type fixture struct {
	*testing.T
	agent   *Agent
	libvirt string
	uuid    string
	daemon  *plugintest.Node
	notices chan event.ResourceNotice
}

func newFixture(t *testing.T) *fixture {
	id := make([]byte, 6)
	rand.Read(id)
	f := &fixture{T: t, libvirt: t.TempDir(), uuid: fmt.Sprintf("00000000-0000-4000-8000-%x", id), notices: make(chan event.ResourceNotice, 10)}
	f.daemon = plugintest.New("here", "there")
	f.daemon.Notified = func(n event.Notice) { f.notices <- n.(event.ResourceNotice) }
	f.restart(t.TempDir())
	t.Cleanup(func() { f.agent.Close() })
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// restart opens the agent as a new daemon does.
func (f *fixture) restart(run string) {
	if f.agent != nil {
		f.agent.Close()
	}
	var err error
	f.agent, err = open(plugin.Host{Node: "here", Run: run, Boot: "boot", Log: slog.New(slog.DiscardHandler),
		Daemon: f.daemon,
	}, f.libvirt)
	f.must(err)
}

// process starts a process with QEMU's name and arguments that ignores SIGTERM. The channel is
// closed at its end.
func (f *fixture) process(uuid string) (*os.Process, <-chan struct{}) {
	program := filepath.Join(f.TempDir(), "qemu-system")
	f.must(os.Symlink("/bin/sh", program))
	cmd := exec.Command(program, "-c", "trap '' TERM; echo; read line", "-uuid", uuid)
	_, err := cmd.StdinPipe()
	f.must(err)
	out, err := cmd.StdoutPipe()
	f.must(err)
	f.must(cmd.Start())
	_, err = bufio.NewReader(out).ReadString('\n')
	f.must(err)
	ended := make(chan struct{})
	go func() { cmd.Wait(); close(ended) }()
	f.Cleanup(func() { cmd.Process.Kill(); <-ended })
	return cmd.Process, ended
}

func (f *fixture) definition() string {
	return `<domain type="qemu"><name>g</name><uuid>` + f.uuid + `</uuid></domain>`
}

// save writes the file that libvirt keeps for an active guest.
func (f *fixture) save(state, resumeOn string) {
	domain, err := withMark(f.definition(), mark{Resource: "mail", ResumeOn: resumeOn})
	f.must(err)
	f.must(os.MkdirAll(filepath.Join(f.libvirt, "qemu"), 0o700))
	f.must(os.WriteFile(filepath.Join(f.libvirt, "qemu", "g.xml"), []byte(`<domstatus state="`+state+`">`+domain+`</domstatus>`), 0o600))
}

func (f *fixture) expect(action string, code int, definition string) event.Result {
	f.Helper()
	op := event.Operation{ID: rand.Text(), Name: "mail", Resource: "mail", Action: action, Timeout: 300 * time.Millisecond,
		Params: []cluster.NVPair{{Name: "definition", Value: definition}}}
	switch action {
	case "probe":
		op.Action = "monitor"
	case "monitor":
		op.Interval = time.Second
	}
	r := f.agent.Run(f.Context(), op)
	if r.Code != code || r.Status != cluster.StatusDone {
		f.Fatalf("%s: %+v; want code %d", action, r, code)
	}
	return r
}

func TestAGuestIsFoundAndStoppedWithoutLibvirt(t *testing.T) {
	for _, by := range []string{"definition", "record", "mark"} {
		t.Run(by, func(t *testing.T) {
			f := newFixture(t)
			_, other := f.process("11111111-0000-4000-8000-000000000000")
			f.expect("probe", cluster.CodeNotRunning, f.definition())
			_, ended := f.process(f.uuid)
			var definition string
			switch by {
			case "definition":
				definition = f.definition()
			case "record":
				f.expect("probe", cluster.CodeOK, f.definition())
				f.restart(f.agent.host.Run)
			case "mark":
				f.save("running", "")
			}
			f.expect("probe", cluster.CodeOK, definition)
			if c := f.agent.Conditions()["mail"]; c.Unwatched != "libvirt is not running" {
				t.Errorf("condition: %+v", c)
			}
			f.expect("stop", cluster.CodeOK, "")
			f.expect("probe", cluster.CodeNotRunning, f.definition())
			<-ended
			select {
			case <-other:
				t.Error("another guest was stopped")
			case n := <-f.notices:
				t.Errorf("a stop was reported as a failure: %+v", n)
			default:
			}
		})
	}
}

func TestTheEndOfQEMUIsReported(t *testing.T) {
	f := newFixture(t)
	p, _ := f.process(f.uuid)
	f.expect("probe", cluster.CodeOK, f.definition())
	f.must(p.Kill())
	n := <-f.notices
	if r := f.expect("monitor", cluster.CodeNotRunning, ""); n.Name != "mail" || r.Reason != ended(p.Pid) {
		t.Errorf("%+v, %+v", n, r)
	}
}

func TestAGuestThatHasNotRunHere(t *testing.T) {
	f := newFixture(t)
	_, ended := f.process(f.uuid)
	f.save("paused", "elsewhere") // the source of a migration, or an administrator's pause
	f.expect("probe", cluster.CodeOK, "")
	f.save("running", "here") // the source has resumed it, and could not remove the mark
	f.expect("probe", cluster.CodeOK, "")
	f.expect("migrate_from", cluster.CodeOK, "")

	f.save("paused", "here")
	f.expect("monitor", cluster.CodeError, "")
	if stop, err := f.agent.Find(t.Context(), event.Operation{Name: "mail"}); stop != "" || err != nil {
		t.Errorf("an arriving guest counts as started by hand: %q, %v", stop, err)
	}
	f.expect("probe", cluster.CodeNotRunning, "")
	<-ended
	f.expect("migrate_from", cluster.CodeError, "")
}

func TestOnlyALivingGuestDeclinesItsMigration(t *testing.T) {
	f := newFixture(t)
	p, _ := f.process(f.uuid)
	f.expect("probe", cluster.CodeOK, f.definition())
	if r := f.expect("migrate_to", cluster.CodeError, ""); !r.Declined {
		t.Errorf("without libvirt: %+v", r)
	}
	f.must(p.Kill())
	<-f.notices
	if r := f.expect("migrate_to", cluster.CodeError, ""); r.Declined {
		t.Errorf("without a process: %+v", r)
	}
	// That its process is gone does not show that the guest has reached the target.
	op := event.Operation{ID: "1", Name: "mail"}
	if r := f.agent.Conclude(op); r.Declined || r.Code == cluster.CodeOK {
		t.Errorf("after a restart: %+v", r)
	}
	f.agent.amend(f.agent.guests["mail"], func(rec *record) { rec.MigratedBy = op.ID })
	f.restart(f.agent.host.Run)
	if r := f.agent.Conclude(op); r.Code != cluster.CodeOK {
		t.Errorf("after a handover: %+v", r)
	}
}

func TestWithMark(t *testing.T) {
	want := mark{Resource: `a"<b`, ResumeOn: "here"}
	for _, metadata := range []string{"", "<metadata/>", `<metadata><x:y xmlns:x="urn:x"/></metadata>`, "<!-- <metadata> --><devices><metadata/></devices>"} {
		text, err := withMark(`<?xml version="1.0"?><domain><uuid>u</uuid>`+metadata+`</domain>`, want)
		var got markedDomain
		if err == nil {
			err = xml.Unmarshal([]byte(text), &got)
		}
		if got.Metadata.Mark.XMLName = (xml.Name{}); err != nil || got.Metadata.Mark != want || strings.Contains(text, "urn:x") != strings.Contains(metadata, "urn:x") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestProgress(t *testing.T) {
	now := time.Unix(0, 0)
	p := progress{limit: time.Minute, last: now}
	for i, step := range []struct {
		stats   jobStats
		stalled bool
	}{
		{jobStats{}, false},
		{jobStats{100, 100, 0}, false},
		{jobStats{100, 10, 0}, false},
		{jobStats{100, 60, 0}, false},
		{jobStats{100, 60, 20}, false}, // auto-converge is at work
		{jobStats{100, 50, 20}, false},
		{jobStats{100, 10, 20}, true}, // no better than before
	} {
		now = now.Add(40 * time.Second)
		if p.note(now, step.stats); (p.stalled(now) != nil) != step.stalled {
			t.Errorf("step %d: %v", i, p.stalled(now))
		}
	}
}

func TestTunnelKnowsThatLibvirtHasLeft(t *testing.T) {
	remote, target := net.Pipe()
	tun, err := openTunnel(t.TempDir(), remote)
	if err != nil {
		t.Fatal(err)
	}
	defer tun.close()
	source, err := net.Dial("unix", tun.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	source.Write([]byte("ab"))
	if _, err := target.Read(make([]byte, 1)); err != nil || !tun.intact() {
		t.Fatalf("an open tunnel: %v, intact: %v", err, tun.intact())
	}
	source.Close() // the tunnel is still busy with the second byte, and has not read the end
	if tun.intact() {
		t.Error("it is intact after the source has closed it")
	}
	if again, err := net.Dial("unix", tun.listener.Addr().String()); err == nil {
		again.Close()
		t.Error("it accepts a second connection")
	}
}

func TestAPauseWhoseEventWasLost(t *testing.T) {
	f := newFixture(t)
	m, stopped := &migration{Agent: f.agent, q: &qemu{uuid: f.uuid}}, time.Now().Add(-5*time.Second)
	if f.save("running", "there"); m.longestPause(stopped) != longestIdle {
		t.Error("an idle guest counts as frozen")
	}
	if f.save("paused", "there"); m.longestPause(stopped) != time.Second {
		t.Error("a paused guest counts as idle")
	}
	if m.longestPause(stopped.Add(2*time.Second)) != longestIdle {
		t.Error("a guest that QEMU has resumed counts as frozen")
	}
}

func TestAGuestThatDoesNotRebootAfterAFaultFails(t *testing.T) {
	f := newFixture(t)
	f.process(f.uuid)
	f.expect("probe", cluster.CodeOK, f.definition())
	f.agent.expectReboot(domainOf(f.uuid), watchdogFired)
	f.expect("monitor", cluster.CodeOK, f.definition())
	f.agent.amend(f.agent.guest("mail"), func(rec *record) { rec.FaultAt -= rebootPatience })
	f.agent.expectReboot(domainOf(f.uuid), watchdogFired)
	f.restart(f.agent.host.Run)
	f.expect("monitor", cluster.CodeError, f.definition())
}
