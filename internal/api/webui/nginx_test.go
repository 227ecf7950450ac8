package webui_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func freeAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return l.Addr().String()
}

// background runs a server until the test ends, and waits until it listens.
func background(t *testing.T, address, program string, args ...string) {
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr, cmd.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	labtest.Eventually(t, patience, program+" listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// TestBehindNginx uses the configuration from the manual, below two paths and at the root.
func TestBehindNginx(t *testing.T) {
	tier.CI(t)
	nginx, err := exec.LookPath("nginx")
	if err != nil {
		t.Skip("needs nginx and a browser")
	}
	chromium(t)
	root, node, binary := t.TempDir(), freeAddress(t), labtest.Binary(t)
	ha := func(args ...string) string {
		out, err := exec.Command(binary, append([]string{"--root", root}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("ha %s: %v\n%s", args, err, out)
		}
		return string(out)
	}
	ha("init", "--name", "proxied", "--node", "alpha", "--link", node)
	background(t, node, binary, "--root", root, "daemon")
	ha("wait", "alpha", "online")

	manual, err := os.ReadFile("../../../docs/reference/web.md")
	must(t, err)
	location := strings.NewReplacer("10.0.1.1:694", node, "/etc/ha/", root+"/etc/ha/").Replace(regexp.MustCompile("(?s)```nginx\n(.*?)```").FindStringSubmatch(string(manual))[1])
	at := func(path string) string { return strings.Replace(location, "location /ha/", "location "+path, 1) }
	proxy := freeAddress(t)
	must(t, os.WriteFile(root+"/nginx.conf", fmt.Appendf(nil, `daemon off; master_process off; pid nginx.pid; events {}
		http {
			access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
			server { listen %s; %s %s }
			server { listen %[1]s; server_name localhost; %[4]s }
		}`, proxy, location, at("/other/cluster/"), at("/")), 0o600))
	background(t, proxy, nginx, "-p", root, "-c", "nginx.conf", "-e", "stderr")

	b := newBrowser(t, nil)
	for _, page := range []string{proxy + "/ha/", proxy + "/other/cluster/", strings.Replace(proxy, "127.0.0.1", "localhost", 1) + "/"} {
		b.open("http://" + page)
		b.sees("button", "Sign in") // the session of another path is not used
		b.open("http://" + page + regexp.MustCompile(`#code=\w+`).FindString(ha("web")))
		b.sees("body", "proxied")
		for _, screen := range []string{"map", "time", "maintenance"} { // the first two load further files
			b.show(screen)
			b.sees("main", "alpha")
		}
		if failed := b.eval("() => performance.getEntriesByType('resource').filter((r) => r.responseStatus === 404).map((r) => r.name)"); failed != "" {
			t.Errorf("%s: not found: %s", page, failed)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), patience/6)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+proxy+"/ha/v1/events?follow=1&from=1", nil)
	must(t, err)
	request.Header.Set("Authorization", "Bearer "+regexp.MustCompile(`ha[a-z]_\w+`).FindString(ha("access", "grant", "reader", "--token")))
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	if line, err := bufio.NewReader(response.Body).ReadString('\n'); err != nil || response.StatusCode != http.StatusOK {
		t.Errorf("the stream of events: %s %q, %v", response.Status, line, err)
	}
}
