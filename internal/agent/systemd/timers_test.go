package systemd

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// testTimerRuns runs under the systemd of TestUnits.
func testTimerRuns(t *testing.T) {
	const yearly = "[Timer]\nOnCalendar=yearly\nAccuracySec=1ms\nPersistent=true\n[Install]\nWantedBy=timers.target\n"
	h := newHost(t, map[string]string{
		"invoices.timer": yearly, "invoices.service": task + "ExecStart=/bin/touch /run/invoiced\n",
		"sweep.timer": yearly, "sweep.service": server,
	})
	longAgo, elsewhere := time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC), time.Now().UTC().Truncate(time.Second)
	h.must(advanceStamp(stampPath("invoices.timer"), longAgo))
	runs := map[string]cluster.TimerRuns{"invoices.timer": {"invoices.timer": elsewhere}, "sweep": {"sweep.timer": elsewhere}}
	h.agent.o.LastTimerRuns = func(resource string) cluster.TimerRuns { return runs[resource] }
	run := func(unit, action string) {
		t.Helper()
		op := event.Operation{Name: unit, Resource: unit, Agent: cluster.Agent{Class: "systemd", Type: unit}, Action: action}
		if r := h.agent.Run(t.Context(), op); r.Code != cluster.CodeOK {
			t.Fatalf("%s %s: %+v", action, unit, r)
		}
	}
	h.systemctl("enable", "sweep.timer")
	for resource, timer := range map[string]string{"invoices.timer": "invoices.timer", "sweep": "sweep.timer"} {
		run(resource, "start")
		h.until("the timer waits", func() bool { return h.agent.Active(t.Context(), timer) })
		properties, err := h.agent.properties(t.Context(), timer)
		if h.must(err); properties["LastTriggerUSec"] != uint64(elsewhere.UnixMicro()) {
			t.Errorf("systemd has %v as the last run of %s, want %d", properties["LastTriggerUSec"], timer, elsewhere.UnixMicro())
		}
		run(resource, "stop")
		if got := h.agent.TimerRuns()[resource][timer]; !got.Equal(elsewhere) {
			t.Errorf("%s reports the run %v, want %v", resource, got, elsewhere)
		}
	}
	if checkExists("/run/invoiced") == nil {
		t.Error("the job has run again")
	}

	// A host that has never had the timer makes up for a run that no host has made.
	h.must(os.Remove(stampPath("invoices.timer")))
	runs["invoices.timer"]["invoices.timer"] = longAgo
	run("invoices.timer", "start")
	h.until("the job runs", func() bool { return checkExists("/run/invoiced") == nil })
	run("invoices.timer", "stop")
}

// testRunningJob runs under the systemd of TestUnits.
func testRunningJob(t *testing.T) {
	const yearly = "[Timer]\nOnCalendar=yearly\nAccuracySec=1ms\nPersistent=true\n"
	h := newHost(t, map[string]string{
		"bill.timer": yearly, "bill.service": task + "ExecStart=/bin/sh -c 'touch /run/billing; test -e /run/quick || sleep 600'\n",
		"patient.timer": yearly, "patient.service": task + "ExecStart=/bin/sh -c 'trap \"exit 0\" TERM; touch /run/billing; sleep 600 & wait'\n",
		"once.timer": yearly, "once.service": wrapper,
	})
	longAgo := time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)
	awaitState := func(unit, want string) {
		t.Helper()
		h.until(unit+" is "+want, func() bool {
			state, _ := h.agent.property(t.Context(), unit, "SubState")
			return state == want
		})
	}
	awaitRun := func() {
		t.Helper()
		h.until("the job runs", func() bool { return os.Remove("/run/billing") == nil })
	}
	expectStop := func(timer string, runCounts bool) {
		t.Helper()
		h.expect(timer, "stop", cluster.CodeOK)
		if ran := h.agent.TimerRuns()[""][timer]; ran.IsZero() || ran.After(longAgo) != runCounts {
			t.Errorf("%s reports the run %v", timer, ran)
		}
	}
	h.must(advanceStamp(stampPath("bill.timer"), longAgo))
	h.expect("bill.timer", "start", cluster.CodeOK)
	awaitRun()
	expectStop("bill.timer", false)
	h.expectStopped(true, "bill")

	// The next start makes the run up.
	h.must(os.WriteFile("/run/quick", nil, 0o644))
	h.expect("bill.timer", "start", cluster.CodeOK)
	awaitRun()
	awaitState("bill.timer", "waiting")

	// A job that was started by hand is no run of the timer.
	h.must(os.Remove("/run/quick"))
	h.systemctl("start", "--no-block", "bill")
	awaitRun()
	expectStop("bill.timer", true)

	// A job that completes its work after SIGTERM must not run again.
	h.must(advanceStamp(stampPath("patient.timer"), longAgo))
	h.expect("patient.timer", "start", cluster.CodeOK)
	awaitRun()
	expectStop("patient.timer", true)

	h.must(advanceStamp(stampPath("once.timer"), longAgo))
	h.expect("once.timer", "start", cluster.CodeOK)
	awaitState("once.service", "exited")
	expectStop("once.timer", true)
}

func TestAStampOnlyAdvancesAndStaysInThePast(t *testing.T) {
	path := filepath.Join(t.TempDir(), "timers", "stamp")
	advance := func(to time.Time) time.Time {
		t.Helper()
		err := advanceStamp(path, to)
		stamp, statErr := os.Stat(path)
		if err != nil || statErr != nil {
			t.Fatal(err, statErr)
		}
		return stamp.ModTime()
	}
	ran := time.Now().Add(-time.Hour).Truncate(time.Second)
	if first, second := advance(ran), advance(ran.Add(-time.Hour)); !first.Equal(ran) || !second.Equal(ran) {
		t.Errorf("the stamp is %v and then %v, want %v", first, second, ran)
	}
	if got := advance(ran.AddDate(1, 0, 0)); !got.After(ran) || got.After(time.Now()) {
		t.Errorf("a run in the future sets the stamp to %v", got)
	}
}
