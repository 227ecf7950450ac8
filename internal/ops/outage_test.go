package ops

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

const commitsWait = "pg would be down: commits would wait"

// withThreeCopies has the primary of pg on a, and replicas on b and c of which these confirm commits.
func withThreeCopies(t *testing.T, options string, confirming ...string) *world {
	w := withBlock(t, options)
	w.addThirdNode()
	w.result("c", "pg-server", "monitor", cluster.CodeOK)
	r := w.record()
	r.Copies["c"], r.Serial, r.Sets[0].K = replication.Copy{ID: 3, Flushed: at(100)}, 4, 1
	for _, node := range confirming {
		r.Sets[0].Members = append(r.Sets[0].Members, r.Member(node))
	}
	return w
}

func (w *world) record() *replication.Record { return &w.s.Databases[0].Record }

// reportStreams has the primary report that these replicas keep up.
func (w *world) reportStreams(nodes ...string) {
	report := replication.Report{Role: replication.Primary, Position: at(100)}
	for _, node := range nodes {
		report.Streams = append(report.Streams, replication.Stream{Name: w.record().Member(node).Name(w.record().Epoch), Flushed: 100})
	}
	w.replicas = []event.Replica{{Node: "a", Resource: "pg-server", Report: report}}
}

func (w *world) preview(o client.Order) *client.Consequences {
	w.Helper()
	env := w.env()
	c, err := Prepare(env, o)
	if err != nil {
		w.Fatal(err)
	}
	v, err := c.Consequences()
	if err != nil {
		w.Fatal(err)
	}
	return v
}

// applying returns the order to apply the site with some more blocks.
func (w *world) applying(more string) client.Order {
	w.Helper()
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(site + more)})
	if err != nil {
		w.Fatal(err)
	}
	return client.Order{Do: "apply", Config: cfg}
}

func safeStandbyOf(node string) client.Order {
	return client.Order{Do: "standby", Node: node, IfSafe: true}
}

func TestASecondSafeStandbyCountsTheCopiesThatTheFirstLeaves(t *testing.T) {
	for _, first := range []string{"a", "b"} {
		w := withThreeCopies(t, "synchronous_min = 1", "b", "c")
		w.give(safeStandbyOf(first))
		w.refused(safeStandbyOf("c"), cluster.RefusedUnsafe, commitsWait)
	}
}

func TestASafeStandbyIsRefusedDuringASwitchover(t *testing.T) {
	// Even without synchronous_min, the promotion needs the answers of both replicas.
	for _, options := range []string{"synchronous_min = 1", ""} {
		w := withThreeCopies(t, options, "b", "c")
		w.give(safeStandbyOf("a"))
		*w.record(), w.s.Grants = w.record().Close(), nil
		w.refused(safeStandbyOf("c"), cluster.RefusedUnsafe, "pg would be down")
	}
}

func TestARebuildKeepsTheReplicasThatCommitsNeed(t *testing.T) {
	w := withThreeCopies(t, "synchronous_min = 1", "b", "c")
	w.reportStreams("b", "c")
	w.give(client.Order{Do: "rebuild", Resource: "pg", Node: "b"})
	last := client.Order{Do: "rebuild", Resource: "pg", Node: "c"}
	w.refused(last, cluster.RefusedUnsafe, "until the replica on b or c has caught up; to accept the outage, add --force")
	w.refused(safeStandbyOf("c"), cluster.RefusedUnsafe, "until the replica on b has caught up")
	last.Force = true
	w.give(last)
}

func TestTheRebuildOfAnUnusableCopyIsARepair(t *testing.T) {
	w := withBlock(t, "synchronous_min = 1", "b")
	w.reportStreams()
	w.give(client.Order{Do: "rebuild", Resource: "pg", Node: "b"})
}

func TestConsentLapsesWhenCommitsWouldWait(t *testing.T) {
	w, standby := withThreeCopies(t, "synchronous_min = 1", "b", "c"), client.Order{Do: "standby", Node: "b"}
	harmless := w.preview(standby)
	w.give(client.Order{Do: "rebuild", Resource: "pg", Node: "c"})
	harmful := w.preview(standby)
	if len(harmless.Result.Down) > 0 || !strings.Contains(harmful.Result.WhyDown["pg"], "commits would wait") || !slices.Contains(harmful.Result.Interrupts, "pg") {
		t.Errorf("the previews are %+v and %+v", harmless.Result, harmful.Result)
	}
	standby.Consent = harmless.Consent
	w.refused(standby, client.RefusedChanged, "has changed since the preview")
	standby.Consent = harmful.Consent
	w.give(standby)
}

func TestConsentCoversTheRisks(t *testing.T) {
	w, standby := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "b"}
	standby.Consent = w.preview(standby).Consent
	w.risks = []client.Trouble{{Code: "single-failure", Text: "If a fails afterwards, web stays down."}}
	w.refused(standby, client.RefusedChanged, "has changed since the preview")
}

func TestAConfirmationIsForTheChangeThatItShows(t *testing.T) {
	w, confirm := newWorld(t, cluster.Format, ""), client.Order{Do: "confirm"}
	try := func(name string) {
		o := w.applying(fmt.Sprintf(`resource %q { agent = "ocf:test:web" }`, name))
		o.For = cluster.RestartLimit
		w.give(o)
	}
	try("mine")
	v := w.preview(confirm)
	if len(v.Config) != 1 || v.Config[0].Name != "mine" {
		t.Errorf("the preview shows %+v", v.Config)
	}
	w.give(client.Order{Do: "take-back"})
	w.lead()
	try("theirs")
	confirm.Consent = v.Consent
	w.refused(confirm, client.RefusedChanged, "has changed since the preview")
}

func TestAnApplyTakesThePrimaryRoleOnlyForASuccessor(t *testing.T) {
	w := withThreeCopies(t, `never_primary = ["c"]`, "b")
	swap := w.applying(`postgres "pg" { never_primary = ["a", "b"] }`)
	w.reportStreams("b")
	w.refused(swap, cluster.RefusedUnsafe, "pg would be down: no replica that may be the primary is known to have every commit")
	env := w.env()
	if _, outages, err := PlanOf(env, swap.Config); err != nil || !slices.Equal(outages.Down, []string{"pg"}) {
		t.Errorf("the plan has %+v, %v", outages, err)
	}

	w.reportStreams("b", "c")
	promotesC := func(m client.PlanMove) bool { return m.Role == "Promoted" && m.To == "c" }
	if v := w.preview(swap); !slices.ContainsFunc(v.Moves, promotesC) || len(v.Result.Down) > 0 {
		t.Errorf("with a copy that keeps up: %+v", v)
	}
}

func TestAnApplyNeedsForceOnlyForAnOutageThatItDoesNotAskFor(t *testing.T) {
	const (
		app     = "resource \"app\" {\nagent = \"ocf:test:web\"\n%s\n}\n"
		sidecar = `resource "sidecar" { agent = "ocf:test:web" }
colocation "together" {
  resource = "sidecar"
  with     = "app"
  score    = "INFINITY"
}
`
		nowhere = `location "mistake" {
  resource = %q
  rule     = "node eq a or node eq b"
  score    = "-INFINITY"
}
`
	)
	running := fmt.Sprintf(app, "") + sidecar
	start := func() *world {
		w := newWorld(t, cluster.Format, running)
		w.result("a", "app", "monitor", cluster.CodeOK)
		w.result("a", "sidecar", "monitor", cluster.CodeOK)
		return w
	}
	for _, asked := range []string{"", fmt.Sprintf(app, `meta = { target_role = "stopped" }`) + sidecar} {
		w := start()
		if r := w.preview(w.applying(asked)).Result; !slices.Equal(r.Interrupts, []string{"app", "sidecar"}) || len(r.Down) > 0 {
			t.Errorf("%q: %+v", asked, r)
		}
	}

	w := start()
	mistake := w.applying(running + fmt.Sprintf(nowhere, "app"))
	w.refused(mistake, cluster.RefusedUnsafe, "no node could run app, sidecar; to accept the outage, add --force")
	mistake.Force = true
	w.give(mistake)
	// Neither a change beside that outage nor a new service without a node makes anything worse.
	w.give(w.applying(running + fmt.Sprintf(nowhere, "app") + `resource "new" { agent = "ocf:test:web" }`))
}

func TestANewMemberThatCannotStartYetIsNoOutage(t *testing.T) {
	const group = "resource \"app\" { agent = \"ocf:test:web\" }\ngroup \"site\" { members = [%s] }\n"
	w := newWorld(t, cluster.Format, fmt.Sprintf(group, `"app"`))
	w.result("a", "app", "monitor", cluster.CodeOK)
	w.give(w.applying(fmt.Sprintf(group, `"proxy", "app"`) + "resource \"proxy\" {\n" + asContainer("1") + "\n}"))
}

func TestAFrozenVolumeStays(t *testing.T) {
	w := withVolume(t)
	w.give(w.applying(volumeBlock + volumeOrder + `colocation "on-data" {
  resource = "web"
  with     = "data-mounts"
  score    = "INFINITY"
}`))
	w.s.Volumes[0].Copies[1].Current = true
	mirror := w.s.Agreed().ServiceOf("data").ID
	w.result("a", "data", "monitor", cluster.CodePromoted)
	w.result("b", "data", "monitor", cluster.CodeOK)
	move := client.Order{Do: "move", Resource: "web", Node: "b"}
	if r := w.preview(client.Order{Do: "standby", Node: "a"}).Result; len(r.Down) > 0 {
		t.Fatalf("set-up: %+v", r)
	}
	w.must(cluster.SetVolumeReports(w.s.Member("a"), map[string]cluster.VolumeReport{"data": {Frozen: true}})...)
	w.refused(move, cluster.RefusedConflict, "web cannot move: writes to data are frozen")
	w.refused(safeStandbyOf("a"), cluster.RefusedUnsafe, mirror+" would be down: writes to data are frozen")
}

func TestAnApplyThatStopsAllResourcesNeedsNoForce(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	stop := w.applying("")
	stop.Config.Options = append(stop.Config.Options, cluster.AttrSet{ID: "stop", Pairs: []cluster.NVPair{{Name: "stop-all-resources", Value: "true"}}})
	w.give(stop)
	if !w.s.Config.At(w.now).Cluster().StopAll {
		t.Error("the option is not in force")
	}
}
