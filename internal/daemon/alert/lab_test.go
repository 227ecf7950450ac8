package alert

import (
	"bytes"
	"fmt"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
	"linuxha/internal/view/health"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

const labAlerts = `
alert "ops" {
  agent      = "ha:mail"
  recipients = ["ops@client"]
  params     = { server = "10.77.1.254:2525", tls = "none" }
}
alert "pager" {
  agent      = "ha:alertmanager"
  recipients = ["http://10.77.1.254:9093"]
}
alert "log" {
  path       = "/srv/alert_file.sh"
  recipients = ["` + lab.SharedDisk + `/alerts"]
}
`

// A mail server, Alertmanager and Pacemaker's sample script are told once of each thing, also
// of one that a leader could not deliver before it lost its power.
func TestOneMessageAnEvent(t *testing.T) {
	tier.CI(t)
	const sample, patience = "/usr/share/pacemaker/alerts/alert_file.sh.sample", 3 * time.Minute
	labtest.NeedPrograms(t, "aiosmtpd", "prometheus-alertmanager", "curl")
	if _, err := os.Stat(sample); err != nil || os.Getuid() != 0 {
		t.Skip("needs root, and the sample alert agents of pacemaker-cli-utils")
	}
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/am.yml", "{route: {receiver: nobody}, receivers: [{name: nobody}]}"))
	labtest.Serve(t, l, lab.Client, "prometheus-alertmanager", "--config.file=/tmp/am.yml", "--storage.path=/tmp/am", "--cluster.listen-address=")
	must(t, l.Form(t.Context(), "normal"))
	for _, node := range l.Nodes() {
		labtest.Output(t, l, node, "sh", "-c", "install "+sample+" /srv/alert_file.sh && install -m 666 /dev/null "+lab.SharedDisk+"/alerts")
	}
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer)+labAlerts))
	await := func(what string, wanted func(*client.Status) bool) *client.Status {
		t.Helper()
		s, err := l.Await(t.Context(), patience, what, wanted)
		must(t, err)
		return s
	}
	mails := func(subject string) (found []mail.Header) {
		files, _ := filepath.Glob(l.HostDir(lab.Client, "tmp", "mail", "new", "*"))
		for _, file := range files {
			text, _ := os.ReadFile(file)
			if m, err := mail.ReadMessage(bytes.NewReader(text)); err == nil && strings.Contains(m.Header.Get("Subject"), subject) {
				found = append(found, m.Header)
			}
		}
		return found
	}
	var expected []string
	expect := func(subject string) mail.Header {
		t.Helper()
		expected = append(expected, subject)
		labtest.Eventually(t, patience, "a mail says "+subject, func() bool { return len(mails(subject)) > 0 })
		return mails(subject)[0]
	}
	pages := func(want bool) {
		t.Helper()
		labtest.Eventually(t, patience, "Alertmanager follows", func() bool {
			out, _, err := l.Output(t.Context(), lab.Client, "curl", "-sf", "http://127.0.0.1:9093/api/v2/alerts")
			return err == nil && strings.Contains(out, `"ha-last-node"`) == want
		})
	}

	leader := await("the site runs", func(s *client.Status) bool { return lab.ServedBy(s) != "" }).Leader
	others := slices.DeleteFunc(l.Nodes(), func(n string) bool { return n == leader })
	if out, _, err := l.Output(t.Context(), leader, "ha", "alert", "test", "ops"); err == nil || !strings.Contains(out, "connection refused") {
		t.Errorf("a test without a mail server: %v, %s", err, out)
	}
	labtest.Output(t, l, leader, "ha", "node", "standby", others[0])
	labtest.Output(t, l, leader, "ha", "node", "standby", leader)
	pages(true)
	await("the status says that mail fails", func(s *client.Status) bool {
		return slices.ContainsFunc(s.Warnings, func(w client.Warning) bool { return w.Code == health.AlertFails && w.Object == "ops/1" })
	})
	t.Log("\n" + labtest.Output(t, l, others[0], "ha", "alert", "list"))
	must(t, l.Crash(leader))
	labtest.Serve(t, l, lab.Client, "aiosmtpd", "-n", "-l", "10.77.1.254:2525", "-c", "aiosmtpd.handlers.Mailbox", "/tmp/mail")
	began := expect("WARNING: only " + others[1] + " may run services")
	expect("ERROR: fencing of " + leader)
	labtest.Output(t, l, others[0], "ha", "node", "online", others[0])
	if ended := expect("RESOLVED: only " + others[1]); ended.Get("In-Reply-To") != began.Get("Message-ID") {
		t.Errorf("%v does not answer %v", ended, began)
	}
	pages(false)
	t.Log("\n" + labtest.Output(t, l, others[0], "ha", "alert", "test"))
	expect("this is a test")

	log := labtest.Output(t, l, others[0], "cat", lab.SharedDisk+"/alerts")
	for _, line := range []string{"Node '" + leader + "' is now 'lost'", "Fencing fencing of " + leader, "operation 'start' for 'site-web' on '" + others[1] + "': ok"} {
		if n := strings.Count(log, line); n != 1 {
			t.Errorf("the script wrote %q %d times:\n%s", line, n, log)
		}
	}

	await("three vote again", func(s *client.Status) bool {
		return !slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return !n.Voter || n.State != "online" })
	})
	must(t, l.Pause(leader))
	must(t, l.Pause(others[0]))
	expect("ERROR: " + others[1] + " has no quorum")
	must(t, l.Resume(leader))
	must(t, l.Resume(others[0]))
	for _, subject := range expected {
		if n := len(mails(subject)); n != 1 {
			t.Errorf("%d mails say %s", n, subject)
		}
	}
	expect("RESOLVED: " + others[1] + " has no quorum")
	for _, m := range mails("") {
		t.Log(m.Get("From"), m.Get("Subject"))
	}
}

// A real server is reached over both kinds of TLS with both kinds of login, and never without them.
func TestMailOverTLS(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "aiosmtpd", "openssl")
	dir := t.TempDir()
	certificate, key := filepath.Join(dir, "crt"), filepath.Join(dir, "key")
	must(t, exec.Command("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=mail", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key).Run())
	server := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/smtpd.py", certificate, key)
	ports, err := server.StdoutPipe()
	must(t, err)
	must(t, server.Start())
	t.Cleanup(func() { server.Wait() })
	var starttls, implicit, clear string
	_, err = fmt.Fscan(ports, &starttls, &implicit, &clear)
	must(t, err)
	for _, c := range []struct{ port, tls, password, ca, want string }{
		{starttls, "starttls", "right", certificate, "<nil>"},
		{implicit, "implicit", "right", certificate, "<nil>"},
		{starttls, "starttls", "wrong", certificate, "log in as joe: 535"},
		{starttls, "starttls", "right", "", "unknown authority"},
		{clear, "starttls", "right", certificate, "does not offer STARTTLS"},
	} {
		params := map[string]string{"server": "127.0.0.1:" + c.port, "ehlo": "a.example.org", "tls": c.tls, "user": "joe", "password": c.password, "ca_file": c.ca}
		err := sendMail(t.Context(), "ops@example.org", params, compose("c", &cluster.Notice{Summary: strings.Repeat("größer ", 500)}))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
