package daemon_test

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Every secret of this test matches planted. The rest of its name says where it was put.
var planted = regexp.MustCompile(`zz[a-z]+`)

// talkativeAgent is a fence agent that fails, and quotes its parameters.
const talkativeAgent = `#!/bin/sh
input=$(cat)
case $input in *action=metadata*)
	echo '<resource-agent name="fence_talk"><parameters><parameter name="pin" private="1"/><parameter name="password"/>
	<parameter name="community"/><parameter name="url"/><parameter name="plug"/><parameter name="site"/></parameters>
	<actions><action name="reboot"/><action name="off"/><action name="monitor"/></actions></resource-agent>'
	exit 0
esac
echo "cannot log in with" $(echo "$input" | sed -En 's/^(pin|password|community|url)=//p') >&2
exit 1
`

const configWithSecrets = `cluster "test" { detection = "patient" }
node "node1" { attributes = { api_token = "zznode", dsn = "db://u:zznodeurl@h/x" } }
fence_device "power" {
  agent  = "fence_talk"
  hosts  = ["node1"]
  params = { pin = "zzprivate", password = "zzpassword", community = "zzcommunity", url = "https://u:zzurl@bmc/", site = "public-value" }
}
resource "job" {
  agent  = "ha:process"
  params = { command = "/nonexistent --password %s" }
}
alert "mail" {
  agent      = "ha:mail"
  recipients = ["zzmail@example.org"]
  select     = ["attributes", "troubles", "failures"]
  params     = { server = "%s", ehlo = "a.example.org" }
}
alert "hook" {
  agent      = "ha:webhook"
  recipients = ["http://%[2]s/zzhook"]
  select     = ["attributes"]
  params     = { token = "zztoken" }
}
`

// rejectingMailServer returns the address of an SMTP server that knows no recipient.
func rejectingMailServer(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			fmt.Fprint(conn, "220 ready\r\n")
			for in := bufio.NewScanner(conn); in.Scan(); {
				if to, is := strings.CutPrefix(in.Text(), "RCPT TO:"); is {
					fmt.Fprintf(conn, "450 %s: no such user\r\n", to)
					break
				}
				fmt.Fprint(conn, "250 ok\r\n")
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestViewersAndReportsGetNoSecrets(t *testing.T) {
	agents := t.TempDir()
	if err := os.WriteFile(filepath.Join(agents, "fence_talk"), []byte(talkativeAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", agents+":"+os.Getenv("PATH"))
	n := makeCluster(t, 17881, 1)[0]
	tokens := map[cluster.AccessRole]string{}
	for _, role := range cluster.AccessRoles {
		tokens[role] = n.grant(string(role), "--token", "--role", string(role))
	}
	file, server := filepath.Join(n.root, "secrets.hcl"), rejectingMailServer(t)
	for _, version := range []string{"zzold", "zznew"} { // the first one remains in the history
		if err := os.WriteFile(file, fmt.Appendf(nil, configWithSecrets, version, server), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, _ := n.command("apply", "--yes", file).CombinedOutput(); !strings.Contains(n.must("config", "show"), version) {
			t.Fatalf("not applied: %s", out)
		}
	}
	n.setAttribute("replica", "postgres://u:zzoutbox@db/x")
	n.setAttribute("replica", "postgres://u:zzattribute@db/x")
	n.setAttribute("snmp_community", "zzplain")
	if _, err := n.client().Request(t.Context(), client.Request{Commands: []cluster.Command{
		{Ticket: &cluster.Ticket{ID: "site"}}, {TicketAttribute: &cluster.TicketAttribute{Ticket: "site", Name: "password", Value: "zzticket"}},
	}}); err != nil {
		t.Fatal(err)
	}
	until(t, "an admin sees the secrets that the failures quote", func() error {
		_, text := n.ask(tokens[cluster.Admin], "GET /v1/status")
		for _, secret := range []string{"zzprivate", "zzcommunity", "zzmail", "zzticket"} {
			if !strings.Contains(text, secret) {
				return fmt.Errorf("no %s in %s", secret, text)
			}
		}
		return nil
	})

	search := func(where, text string) {
		t.Helper()
		for _, at := range planted.FindAllStringIndex(text, 3) {
			t.Errorf("%s shows %s", where, text[max(0, at[0]-60):at[1]])
		}
	}
	running, err := n.client().Config(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var document struct{ Paths map[string]map[string]any }
	if _, text := n.ask(tokens[cluster.Viewer], "GET /v1/openapi.json"); json.Unmarshal([]byte(text), &document) != nil || len(document.Paths) < 10 {
		t.Fatalf("no OpenAPI document: %.200s", text)
	}
	names := strings.NewReplacer("{resource}", "job", "{revision}", fmt.Sprint(running.Revision), "{node}", n.name)
	for _, role := range []cluster.AccessRole{cluster.Viewer, cluster.Operator} {
		_, config := n.ask(tokens[role], "GET /v1/config")
		var shown struct{ Config json.RawMessage }
		if json.Unmarshal([]byte(config), &shown); !strings.Contains(config, "public-value") {
			t.Errorf("a %s does not see an ordinary parameter: %s", role, config)
		}
		bodies := map[string]string{
			"POST /v1/news": "{}", "POST /v1/plan": string(shown.Config), "POST /v1/orders/preview": `{"do": "standby", "node": "node1"}`,
			"GET /v1/whatif?fail=device:power": "", "GET /v1/readiness?fresh=1&pairs=1": "", "POST /v1/alerts/test?id=mail/1": "",
		}
		for line := range bodies {
			if role == cluster.Viewer && (strings.Contains(line, "orders") || strings.Contains(line, "alerts")) {
				continue
			}
			response, err := n.httpsWith(t.Context(), tokens[role], line, strings.NewReader(bodies[line]))
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(response.Body)
			if response.Body.Close(); response.StatusCode != 200 {
				t.Errorf("%s as %s: %s %s", line, role, response.Status, text)
			}
			search(line, string(text))
		}
		for path, methods := range document.Paths {
			if methods["get"] != nil {
				_, text := n.ask(tokens[role], "GET "+names.Replace(path))
				search(path, text)
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		watched, err := n.https(ctx, tokens[role], "GET /v1/status?watch=1")
		if err != nil {
			t.Fatal(err)
		}
		line, _ := bufio.NewReader(watched.Body).ReadString('\n')
		search("a watched status", line)
		cancel()
	}

	checkReport := func(least int) {
		t.Helper()
		archive := filepath.Join(t.TempDir(), "report.tar.gz")
		out, _ := n.command("report", archive).CombinedOutput() // it exits 3 without a daemon
		data, _ := os.ReadFile(archive)
		unpacked, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for files := tar.NewReader(unpacked); ; least-- {
			header, err := files.Next()
			if err != nil {
				break
			}
			text, _ := io.ReadAll(files)
			search(header.Name, string(text))
		}
		if least > 0 {
			t.Errorf("the report lacks %d files: %s", least, out)
		}
	}
	checkReport(10)

	n.must("config", "set", "fence_device.power.params.pin=zzother", "fence_device.power.params.community=zzsecond", "--yes")
	for _, when := range []string{"after a change of the secrets", "after a restart"} {
		until(t, "the API listens", func() error {
			response, err := n.https(t.Context(), tokens[cluster.Viewer], "GET /v1/events")
			if err != nil {
				return err
			}
			return response.Body.Close()
		})
		until(t, "an old event quotes the former secret", func() error {
			if _, text := n.ask(tokens[cluster.Admin], "GET /v1/events"); !strings.Contains(text, "zzprivate") {
				return fmt.Errorf("it has %s", text)
			}
			return nil
		})
		_, text := n.ask(tokens[cluster.Viewer], "GET /v1/events")
		search("the event log "+when, text)
		n.must("config", "history") // writes it
		n.kill()
		n.start()
	}
	n.kill()
	checkReport(3)
}

// After a key rotation no member can tell a node that it was removed, or that a token was revoked.
func TestARemovedNodeHonoursNoToken(t *testing.T) {
	nodes := makeCluster(t, 17882, 3)
	first, removed := nodes[0], nodes[2]
	token := first.grant("reader", "--token")
	first.grant("later") // a node stores that an entry is committed together with a later one
	until(t, "the node has stored the token", func() error {
		access, err := removed.client().Access(t.Context())
		if err == nil && len(access.Rights) < 2 {
			err = fmt.Errorf("it has %v", access.Rights)
		}
		return err
	})
	removed.kill()
	first.eventually("fence", "confirm", removed.name, "--yes")
	first.eventually("node", "remove", removed.name)
	first.eventually("access", "revoke", "reader")
	first.eventually("keys", "rotate", "--revoke-ca")
	removed.start()
	until(t, "the node refuses the token", func() error {
		response, err := removed.https(t.Context(), token, "GET /v1/status")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), "removed from the cluster or has missed a key rotation") {
			return fmt.Errorf("%s %s", response.Status, text)
		}
		return nil
	})
	if _, err := removed.client().Status(t.Context()); err != nil {
		t.Errorf("root cannot read the status: %v", err)
	}
}
