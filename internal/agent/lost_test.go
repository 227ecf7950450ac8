package agent

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func (f *fixture) service(action string) event.Operation {
	op := f.operation(cluster.Agent{Class: "ha", Type: "process"}, action)
	op.Name, op.Resource, op.Instance = "svc", "svc", "svc"
	op.Params = []cluster.NVPair{{Name: "command", Value: "sleep 600"}}
	return op
}

// TestRecordsLost: the run directory is emptied, and the daemon ends and starts again: the
// next one finds the service and the agent that run, and says that there may be more.
func TestRecordsLost(t *testing.T) {
	f := newFixture(t)
	defer func() { f.run(f.service("stop")) }()
	if r := f.run(f.service("start")); r.Code != 0 {
		t.Fatalf("start: %+v", r)
	}
	agent := f.ocf(`echo "$OCF_RESKEY_state" >` + f.dir + `/begun; while [ ! -e ` + f.dir + `/go ]; do sleep 0.01; done`)
	op := f.operation(agent, "start")
	op.Params = []cluster.NVPair{{Name: "state", Value: "on"}}
	f.runner.Run(op)
	f.until("the agent", func() bool { return f.file("begun") != "" })
	f.runner.Close()
	if err := os.RemoveAll(f.options.Run); err != nil {
		t.Fatal(err)
	}
	f.options.Restarted = true
	f.open()
	r := f.runner.Recorded()
	if !r.Lost || len(r.InFlight) != 1 || len(r.Active) != 2 {
		t.Fatalf("found %+v", r)
	}
	if o := r.InFlight[0]; o.Name != op.Name || o.Agent != agent || o.Action != "start" || len(o.Params) != 1 || o.Params[0].Value != "on" || o.Timeout != op.Timeout {
		t.Errorf("in flight is %+v, not %+v", o, op)
	}
	f.program("go", "")
	if result := f.result(r.InFlight[0].ID); result.Status != cluster.StatusDone || result.Code != cluster.CodeOK {
		t.Errorf("the agent that was found ended with %+v", result)
	}
	for _, o := range r.Active {
		if o.Name != "svc" {
			continue
		}
		o.ID, o.Interval = "probe", 0
		if result := f.run(o); result.Code != cluster.CodeOK || result.Status != 0 {
			t.Errorf("a probe of the service that was found: %+v", result)
		}
	}
	f.runner.Close()
	f.open()
	if r := f.runner.Recorded(); !r.Lost || len(r.Active) != 2 {
		t.Errorf("the next daemon finds %+v", r)
	}
	if r := f.run(f.service("stop")); r.Code != 0 || len(Left(f.options.Run, f.options.Boot)) > 0 {
		t.Errorf("stop: %+v", r)
	}
}

// TestRecordsVanish: the run directory is emptied while the daemon runs. Operations go on,
// and the next daemon finds everything.
func TestRecordsVanish(t *testing.T) {
	f := newFixture(t)
	defer func() { f.run(f.service("stop")) }()
	if r := f.run(f.service("start")); r.Code != 0 {
		t.Fatalf("start: %+v", r)
	}
	vanish := func() {
		t.Helper()
		// The runner may write a record again while its directory is being deleted.
		f.until("the run directory to be deleted", func() bool { return os.RemoveAll(f.options.Run) == nil })
	}
	vanish()
	agent := f.ocf("exit 0")
	if r := f.run(f.operation(agent, "start")); r.Code != 0 {
		t.Errorf("start without a run directory: %+v", r)
	}
	vanish()
	f.until("the records to be there again", func() bool {
		_, err := os.Stat(filepath.Join(f.options.Run, "active", "svc.json"))
		return err == nil
	})
	f.runner.Close()
	f.options.Restarted = true
	f.open()
	if r := f.runner.Recorded(); r.Lost || len(r.Active) != 2 {
		t.Errorf("the next daemon finds %+v", r)
	}
	vanish()
	if r := f.run(f.service("stop")); r.Code != 0 || r.Duration > time.Minute {
		t.Errorf("stop: %+v", r)
	}
}
