package systemd

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"
)

// testOutside runs under the systemd of TestUnits. The lab's tests have a real engine.
func testOutside(t *testing.T) {
	h := newHost(t, map[string]string{
		"starter.service":  wrapper,
		"client.service":   wrapper + "ExecStart=-/opt/docker compose up -d\n",
		"indirect.service": wrapper + "[Unit]\nWants=docker.service\n",
		"beside.service":   server + "[Unit]\nWants=docker.service\n",
		"asked.socket":     "[Socket]\nListenStream=0.0.0.0:7011\n",
		"asked.service":    server,
	})
	h.must(os.Symlink("/dev/null", "/etc/systemd/system/docker.service")) // The machine may have the real one.
	h.systemctl("daemon-reload")
	h.systemctl("start", "starter", "client", "indirect", "beside", "asked.socket", "asked")
	own, err := net.Listen("tcp", ":7010")
	h.must(err)
	defer own.Close()

	const ours, ofSocket, closed = 7010, 7011, 7012
	expect := func(unit string, want Outside, ports ...uint16) {
		t.Helper()
		got, err := h.agent.Outside(t.Context(), unit, ports)
		if err != nil || got.Engine != want.Engine || !slices.Equal(got.Listeners, want.Listeners) {
			t.Errorf("%s at %v: %q, %v; want %q", unit, ports, got, err, want)
		}
	}
	expect("client", Outside{Engine: docker})
	expect("indirect", Outside{Engine: docker})
	expect("beside", Outside{})
	expect("starter", Outside{}, closed)
	expect("starter", Outside{Listeners: []string{`port 7010 is served by "test" in "test.service"`}}, ours, closed)
	expect("test", Outside{}, ours)
	expect("asked", Outside{}, ofSocket)
	expect("asked.socket", Outside{}, ofSocket)

	h.agent.o.IsResource = func(unit string) bool { return unit == "test.service" }
	expect("starter", Outside{}, ours)
}

func TestTheEngineOfAListener(t *testing.T) {
	for _, c := range []struct{ program, group, want string }{
		{"docker-proxy", "/system.slice/docker.service", docker},
		{"nginx", "/system.slice/docker-ID.scope", docker},
		{"nginx", "/docker/ID", docker},
		{"nginx", "/machine.slice/libpod-ID.scope/container", podman},
		{"conmon", "/machine.slice/libpod-conmon-ID.scope", podman},
		{"docker-registry", "/system.slice/docker-registry.service", ""},
		{"nginx", "/docker/ID/system.slice/nginx.service", ""},
	} {
		l := listener{program: c.program, group: "0::" + strings.Replace(c.group, "ID", strings.Repeat("0f", 32), 1)}
		if got := l.engine(); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
