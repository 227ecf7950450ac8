package process

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestAMonitorThatSeesTheEndFirstGivesItsCause(t *testing.T) {
	f := newFixture(t)
	gate := filepath.Join(f.dir, "gate")
	params := map[string]string{"command": "sh -c 'until [ -e " + gate + " ]; do sleep 0.01; done; echo bad setting; exit 3'"}
	if r := f.run("start", 0, params); r.Code != cluster.CodeOK {
		t.Fatalf("start: %+v", r)
	}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-f.notices

	// Back to the moment between the process's end and its supervisor's wakeup.
	f.agent.mu.Lock()
	s := f.agent.services["srv"]
	s.process, s.last = s.latest, event.Result{}
	f.agent.mu.Unlock()

	r := f.run("monitor", time.Second, params)
	if r.Code != cluster.CodeNotRunning || r.ExitCode != 3 || !strings.Contains(r.Reason, "status 3") || !strings.Contains(r.Output, "bad setting") {
		t.Errorf("monitor: %+v", r)
	}
}
