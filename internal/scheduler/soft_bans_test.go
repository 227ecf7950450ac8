package scheduler_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
)

func TestSoftBans(t *testing.T) {
	const (
		prefersN2  = `<rsc_location id="prefer" rsc="web" node="n2" score="INFINITY"/>`
		notN3      = `<rsc_location id="not-n3" rsc="web" node="n3" score="-INFINITY"/>`
		withDB     = `<rsc_colocation id="with" rsc="web" with-rsc="db" score="INFINITY"/>`
		needsWeb   = `<rsc_colocation id="with" rsc="db" with-rsc="web" score="INFINITY"/>`
		needsStore = `<rsc_colocation id="with" rsc="db" with-rsc="store" score="INFINITY"/>`
		dbOnN2     = `<rsc_location id="db1" rsc="db" node="n1" score="-INFINITY"/><rsc_location id="db3" rsc="db" node="n3" score="-INFINITY"/>`
		backoff    = 5 * time.Second
		ban        = 10 * time.Minute
	)
	last := time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name, constraints string
		loops             []string // nodes, oldest first
		unprepared        []string
		clone, recovered  bool
		storeLoops        bool // a third resource, on n2
		after             time.Duration
		want, why         string
		recheck           time.Duration
	}{
		{name: "moves at once", constraints: prefersN2 + notN3, loops: []string{"n2"}, want: "n1", why: "crash loop", recheck: backoff},
		{name: "stays away", constraints: prefersN2 + notN3, loops: []string{"n2"}, after: backoff, want: "n1", why: "crash loop", recheck: ban},
		{name: "the ban expires", constraints: prefersN2, loops: []string{"n2"}, after: ban, want: "n2"},
		{name: "takes its group along", constraints: prefersN2 + notN3 + withDB, loops: []string{"n2"}, want: "n1", recheck: backoff},
		{name: "backs off on the last node", constraints: withDB + dbOnN2, loops: []string{"n2"}, why: "restart backoff", recheck: backoff},
		{name: "restarts on the last node", constraints: withDB + dbOnN2, loops: []string{"n2"}, after: backoff, want: "n2"},
		{name: "backs off where its dependent must stay", constraints: needsWeb + dbOnN2, loops: []string{"n2"}, why: "restart backoff", recheck: backoff},
		{name: "restarts where its dependent must stay", constraints: needsWeb + dbOnN2, loops: []string{"n2"}, after: backoff, want: "n2"},
		{name: "moves although another ban is lifted", constraints: prefersN2 + notN3 + needsStore + dbOnN2, loops: []string{"n2"}, storeLoops: true, after: backoff, want: "n1"},
		{name: "loops everywhere", constraints: notN3, loops: []string{"n1", "n2"}, after: backoff, want: "n2", recheck: ban},
		{name: "has recovered", loops: []string{"n2"}, recovered: true, want: "n2"},
		{name: "passes an unprepared node", loops: []string{"n2"}, unprepared: []string{"n1"}, want: "n3"},
		{name: "names the problem of such a node", constraints: prefersN2 + notN3, unprepared: []string{"n2"}, want: "n1", why: "decided by cannot-start"},
		{name: "prefers a loop to an unprepared node", constraints: notN3, loops: []string{"n2"}, unprepared: []string{"n1"}, after: backoff, want: "n2"},
		{name: "tries the last node although unprepared", constraints: withDB + dbOnN2, unprepared: []string{"n2"}, want: "n2"},
		{name: "is not stopped where it runs", unprepared: []string{"n2"}, recovered: true, want: "n2"},
		{name: "an instance backs off", clone: true, loops: []string{"n2"}, want: "n1 n3", recheck: backoff},
		{name: "an instance returns", clone: true, loops: []string{"n2"}, after: backoff, want: "n1 n2 n3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := situation(c.constraints, `<meta_attributes id="m"><nvpair id="s" name="resource-stickiness" value="1"/></meta_attributes>`, "", runningWeb)
			if c.clone {
				doc = strings.NewReplacer(`<primitive id="web"`, `<clone id="webs"><primitive id="web"`, "</resources>", "</clone></resources>").Replace(doc)
			}
			if c.storeLoops {
				doc = strings.Replace(doc, "</resources>", `<primitive id="store" class="ocf" provider="pacemaker" type="Dummy"/></resources>`, 1)
			}
			in, err := cib.Parse(doc, cib.Options{})
			if err != nil {
				t.Fatal(err)
			}
			status := &in.Status
			if !c.recovered {
				crash := rehearsal.Result{Resource: "web", Operation: "monitor", Interval: time.Second, Node: "n2", RC: cluster.CodeNotRunning}
				if status, err = rehearsal.AddResult(&in.Config, status, crash, last); err != nil {
					t.Fatal(err)
				}
			}
			for _, node := range c.unprepared {
				status.SoftBans = append(status.SoftBans, cluster.SoftBan{Cause: cluster.BanUnprepared, Resource: "web", Node: node})
			}
			for _, node := range c.loops {
				status.SoftBans = append(status.SoftBans, cluster.SoftBan{Cause: cluster.BanCrashLoop, Resource: "web", Node: node, RestartAt: last.Add(backoff), Until: last.Add(ban)})
			}
			if c.storeLoops {
				status.SoftBans = append(status.SoftBans, cluster.SoftBan{Cause: cluster.BanCrashLoop, Resource: "store", Node: "n2", Until: last.Add(ban)})
			}
			plan, err := scheduler.Schedule(&in.Config, status, last.Add(c.after), scheduler.Options{Reasons: true})
			if err != nil {
				t.Fatal(err)
			}
			var nodes []string
			for _, p := range plan.Placements {
				if p.Resource == "web" && p.Node != "" {
					nodes = append(nodes, p.Node)
				}
			}
			slices.Sort(nodes)
			if got, why := strings.Join(nodes, " "), plan.Reasons[1].Summary; got != c.want || !strings.Contains(why, c.why) {
				t.Errorf("on %q (%s), want %q (%s)", got, why, c.want, c.why)
			}
			if c.recheck > 0 && !plan.Recheck.Equal(last.Add(c.recheck)) {
				t.Errorf("recheck after %v, want %v", plan.Recheck.Sub(last), c.recheck)
			}
		})
	}
}
