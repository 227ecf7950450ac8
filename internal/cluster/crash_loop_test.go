package cluster

import (
	"testing"
	"time"
)

func TestLastLoop(t *testing.T) {
	for name, c := range map[string]struct {
		seconds           []int
		failures, restart int
	}{
		"two failures":             {[]int{0, 1}, 0, 0},
		"three in over a minute":   {[]int{0, 30, 61}, 0, 0},
		"three in a minute":        {[]int{0, 30, 60}, 3, 65},
		"the backoff doubles":      {[]int{0, 1, 2, 8, 19}, 5, 39},
		"and has a limit":          {[]int{0, 1, 2, 8, 19, 40, 81, 142, 203}, 9, 263},
		"it ran for over a minute": {[]int{0, 1, 2, 68}, 3, 7},
		"another loop begins anew": {[]int{0, 1, 2, 8, 500, 501, 502}, 3, 507},
	} {
		var n NodeFacts
		for _, s := range c.seconds {
			n.addCrash("web", start.Add(time.Duration(s)*time.Second), "")
		}
		loop := n.Crashes[0].loop("a")
		if loop.Failures != c.failures || c.failures > 0 && loop.RestartAt.Sub(start) != time.Duration(c.restart)*time.Second {
			t.Errorf("%s: %+v", name, loop)
		}
	}
}

// crash has a resource start on node a, and then fail by a number of monitors.
func (w *world) crash(instance string, monitors int) {
	a := inc("a", 1, "b1")
	report := func(operation string, rc int, interval int64) {
		c := result(a, w.s.Member("a").LastCall+1, w.s.historyName(instance), operation, rc)
		c.History.Instance, c.History.Entry.IntervalMS, c.History.FailCount = instance, interval, rc != CodeOK
		w.ok(c)
	}
	report("start", CodeOK, 0)
	for i := range monitors {
		report("monitor", CodeNotRunning, int64(1000+i))
	}
	report("stop", CodeOK, 0)
}

func (w *world) loops(after time.Duration) []CrashLoop {
	return w.s.CrashLoops(w.s.Events[len(w.s.Events)-1].Time.Add(after))
}

func TestCrashLoops(t *testing.T) {
	for instance, name := range map[string]string{"web": "web", "dlm:1": "dlm", "uni:1": "uni:1"} {
		w := newWorld(t, "a", "b")
		w.crash(instance, 2)
		w.crash(instance, 2)
		if loops := w.loops(0); len(loops) > 0 {
			t.Errorf("two crashes, each seen by two monitors: %+v", loops)
		}
		w.crash(instance, 1)
		if loops := w.loops(0); len(loops) != 1 || loops[0].Resource != name || loops[0].Node != "a" || loops[0].Failures != 3 {
			t.Errorf("three crashes of %s: %+v", instance, loops)
		}
		if len(w.loops(9*time.Minute)) != 1 || len(w.loops(10*time.Minute)) != 0 {
			t.Error("the ban does not last ten minutes")
		}
		if loops := w.loops(-time.Hour); len(loops) > 0 {
			t.Errorf("after the clock was set back: %+v", loops)
		}
		w.ok(Command{Forget: &HistoryForget{Failcount: true, Requested: "root"}})
		w.crash(instance, 1)
		if loops := w.loops(0); len(loops) > 0 {
			t.Errorf("one crash after a cleanup: %+v", loops)
		}
	}
}

func TestCrashLoopsYieldToTheConfiguration(t *testing.T) {
	set := func(name, value string) []AttrSet { return []AttrSet{{Pairs: []NVPair{{Name: name, Value: value}}}} }
	monitor := func(onFail string) []Operation {
		return []Operation{{Name: "monitor", Interval: "1s", Attrs: set("on-fail", onFail)[0].Pairs}}
	}
	for name, c := range map[string]struct {
		change func(*Config)
		loops  int
	}{
		"threshold":         {func(c *Config) { c.Resources[0].Meta = set("migration-threshold", "5") }, 0},
		"default threshold": {func(c *Config) { c.ResourceDefaults = set("migration-threshold", "INFINITY") }, 0},
		"ignored":           {func(c *Config) { c.Resources[0].Operations = monitor("ignore") }, 0},
		"restarted":         {func(c *Config) { c.Resources[0].Operations = monitor("restart") }, 1},
		"demoted":           {func(c *Config) { c.Resources[0].Operations = monitor("demote") }, 1},
		"removed":           {func(c *Config) { c.Resources = nil }, 0},
	} {
		w := newWorld(t, "a", "b")
		for range 3 {
			w.crash("web", 1)
		}
		config := Config{Resources: []Resource{*w.s.Config.FindResource("web")}}
		c.change(&config)
		w.s = w.s.WithConfig(config)
		if loops := w.loops(0); len(loops) != c.loops {
			t.Errorf("%s: %+v", name, loops)
		}
	}
}
