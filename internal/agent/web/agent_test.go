package web

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/process"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// TestMain is also the server, as cmd/ha is.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == subcommand {
		fmt.Println(Serve(context.Background(), Options{Listen: os.Args[3], Content: strings.TrimPrefix(os.Args[4], "--content=")}))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// daemon opens the agent on a run directory. It returns a function that performs an action
// with the expected code, and one that ends the daemon.
func daemon(t *testing.T, dir string) (expect func(action string, code int, params map[string]string), exit func()) {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	boot, err := spawn.BootID()
	check(err)
	program, err := os.Executable()
	check(err)
	host := plugin.Host{Run: dir, Boot: boot, Program: program, Log: slog.New(slog.DiscardHandler)}
	below, err := process.Open(host)
	check(err)
	host.Agent = func(cluster.Agent) plugin.Agent { return below }
	a, err := Open(host)
	check(err)
	t.Cleanup(func() {
		a.Run(context.Background(), event.Operation{Name: "site", Action: "stop"})
		below.Close()
	})
	return func(action string, code int, params map[string]string) {
		t.Helper()
		op := event.Operation{Name: "site", Agent: builtin.Web.Agent, Action: action}
		for name, value := range params {
			op.Params = append(op.Params, cluster.NVPair{Name: name, Value: value})
		}
		if r := a.Run(t.Context(), op); r.Code != code {
			t.Fatalf("%s with %v: %+v, want code %d", action, params, r, code)
		}
	}, below.Close
}

func TestServerOutlivesTheDaemon(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	listener.Close()
	_, port, _ := net.SplitHostPort(address)
	params := map[string]string{"content": "it's \"quoted\" \\\n $HOME", "port": port, "address": "127.0.0.1"}
	serves := func() {
		t.Helper()
		response, err := http.Get("http://" + address)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if got, _ := io.ReadAll(response.Body); string(got) != params["content"] {
			t.Errorf("served %q", got)
		}
	}
	dir := t.TempDir()
	expect, exit := daemon(t, dir)
	expect("start", cluster.CodeOK, params)
	serves()
	exit()
	expect, _ = daemon(t, dir)
	expect("monitor", cluster.CodeOK, params)
	expect("monitor", cluster.CodeOK, nil) // as after an adoption
	serves()
	expect("stop", cluster.CodeOK, map[string]string{"port": "invalid"})
	expect("monitor", cluster.CodeNotRunning, params)

	params["address"] = "192.0.2.77" // not on this host yet
	expect("start", cluster.CodeOK, params)
	expect("stop", cluster.CodeOK, params)
}

func TestInvalidParameters(t *testing.T) {
	expect, _ := daemon(t, t.TempDir())
	for _, params := range []map[string]string{
		{"content": "x", "directory": "/srv"},
		{"directory": "srv"},
		{"content": "x", "port": "0"},
		{"content": "x", "port": "http"},
		{"content": "x", "address": "web"},
		{"content": "x", "stop_signal": "none"},
	} {
		expect("start", cluster.CodeNotConfigured, params)
	}
}
