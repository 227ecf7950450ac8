package process

import (
	"context"
	"net"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
)

func TestReadinessAcrossReloads(t *testing.T) {
	f := newFixture(t)
	params := map[string]string{"command": "sleep 600", "ready_notify": "true"}
	defer f.expect("stop", cluster.CodeOK, params)
	ended, cancel := context.WithCancelCause(t.Context())
	cancel(plugin.ErrDaemonStops)
	for reload := range 2 {
		if r := f.runContext(ended, "start", 0, params); r.Code == cluster.CodeOK {
			t.Fatalf("the start succeeds without READY=1, after %d reloads", reload)
		}
		if reload == 0 {
			f.restart()
		}
	}
	rec, _ := f.agent.records.Get("srv")
	f.agent.Close()
	conn, err := net.Dial("unixgram", rec.Notify)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("READY=1")); err != nil {
		t.Fatal(err)
	}
	f.restart()
	ctx, stop := context.WithTimeout(t.Context(), 20*time.Second)
	defer stop()
	if r := f.runContext(ctx, "start", 0, params); r.Code != cluster.CodeOK || f.pid() != rec.Process.PID {
		t.Errorf("start: %+v", r)
	}
}
