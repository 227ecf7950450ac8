package agent

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// interrupt runs an operation, and closes the Runner once the file "calls" shows that it has begun.
func (f *fixture) interrupt(op event.Operation) record {
	f.t.Helper()
	f.runner.Run(op)
	f.until("the operation", func() bool { return f.file("calls") != "" })
	f.runner.Close()
	rec, _ := f.runner.records.Get(op.ID)
	return rec
}

// gated returns an agent that notes each call, waits for the file "go", and then runs script.
func (f *fixture) gated(script string) cluster.Agent {
	return f.ocf(`cd ` + f.dir + `; echo $1 >>calls; while [ ! -e go ]; do sleep 0.01; done; ` + script)
}

// release lets a gated agent end while no Runner is open.
func (f *fixture) release(rec record) {
	f.t.Helper()
	f.program("go", "")
	f.until("the agent to exit", func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", rec.Process.PID))
		return err != nil || strings.Contains(string(stat), ") Z ")
	})
}

func TestAReloadKeepsTheResultOfAnAgent(t *testing.T) {
	for _, code := range []int{cluster.CodeOK, cluster.CodeError} {
		for _, ends := range []string{"during", "after"} {
			t.Run(fmt.Sprint("code ", code, " ", ends), func(t *testing.T) {
				f := newFixture(t)
				op := f.operation(f.gated(fmt.Sprintf(`echo "ocf-exit-reason:used $OCF_RESKEY_password" >&2; exit %d`, code)), "migrate_to")
				op.Params = []cluster.NVPair{{Name: "password", Value: "swordfish"}}
				if rec := f.interrupt(op); ends == "during" {
					f.release(rec)
				}
				f.open()
				f.program("go", "")
				r := f.result(op.ID)
				if r.Code != code || r.Status != cluster.StatusDone || !strings.HasPrefix(r.Reason, "used ") || strings.Contains(r.Reason+r.Output, "swordfish") {
					t.Errorf("result %+v", r)
				}
				if calls := f.file("calls"); calls != "migrate_to\n" {
					t.Errorf("calls: %q", calls)
				}
			})
		}
	}
}

func TestAnOrphanWithoutAnExitStatus(t *testing.T) {
	for _, c := range []struct {
		action        string
		late          bool
		calls, status int
	}{
		{"start", false, 2, cluster.StatusDone},
		{"stop", false, 2, cluster.StatusDone},
		{"start", true, 1, cluster.StatusError},
		{"migrate_to", false, 1, cluster.StatusError},
	} {
		t.Run(fmt.Sprint(c.action, " late ", c.late), func(t *testing.T) {
			f := newFixture(t)
			op := f.operation(f.gated(""), c.action)
			rec := f.interrupt(op)
			f.release(rec)
			rec.Process.Collect() // as init does after a crash of the daemon
			if c.late {
				rec.Deadline = bootClock()
				if err := f.runner.records.Put(op.ID, rec); err != nil {
					t.Fatal(err)
				}
			}
			f.open()
			if r := f.result(op.ID); r.Status != c.status || strings.Count(f.file("calls"), c.action) != c.calls {
				t.Errorf("result %+v after the calls %q", r, f.file("calls"))
			}
		})
	}
}

func TestAReloadCompletesABuiltInOperation(t *testing.T) {
	for _, action := range []string{"start", "stop"} {
		t.Run(action, func(t *testing.T) {
			f := newFixture(t)
			f.program("service", `cd `+f.dir+`; trap 'echo stop >>calls' TERM; echo >>starts; while [ ! -e end ]; do sleep 0.01; done`)
			f.program("ready", `cd `+f.dir+`; test -s starts || exit 1; test -e go || { echo check >>calls; exit 1; }`)
			service := func(action string) event.Operation {
				op := f.service(action)
				op.Params = []cluster.NVPair{{Name: "command", Value: f.dir + "/service"}, {Name: "ready_command", Value: f.dir + "/ready"}}
				return op
			}
			defer func() { f.program("end", ""); f.run(service("stop")) }()
			gate := "go"
			if action == "stop" {
				f.program("go", "")
				f.run(service("start"))
				gate = "end"
			}
			op := service(action)
			f.interrupt(op)
			before := f.file("calls")
			f.open()
			f.until("the operation to go on", func() bool { return f.file("calls") != before || len(f.results) > 0 })
			if len(f.results) > 0 {
				t.Fatalf("a result before the end: %+v", <-f.results)
			}
			f.program(gate, "")
			if r := f.result(op.ID); r.Code != cluster.CodeOK || r.Status != cluster.StatusDone || f.file("starts") != "\n" {
				t.Errorf("result %+v after the starts %q", r, f.file("starts"))
			}
		})
	}
}

func TestATestIsNotRepeated(t *testing.T) {
	for _, test := range []bool{false, true} {
		rec := record{Operation: &event.Operation{Action: "start"}, Deadline: bootClock() + time.Hour, Test: test}
		if rec.repeatable() == test {
			t.Errorf("a test: %t, repeated: %t", test, !test)
		}
	}
}
