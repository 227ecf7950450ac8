package ops

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func drbdClone(name, data string) string {
	return fmt.Sprintf(`
resource "drbd" {
  agent  = "ocf:linbit:drbd"
  params = { drbd_resource = %q }
}
clone %q {
  resource   = "drbd"
  promotable = true
}`, data, name)
}

func drbdFence(node string) string {
	return fmt.Sprintf(`
location "drbd-fence-by-handler-r0-disk" {
  resource = "disk"
  node     = %q
  score    = -infinity
}`, node)
}

func (w *world) siteWith(more string) *cluster.Config {
	w.Helper()
	cfg, err := config.Parse(config.Source{Text: []byte(site + more)})
	if err != nil {
		w.Fatal(err)
	}
	return cfg
}

func TestADRBDFenceReturnsWithItsResource(t *testing.T) {
	disk := drbdClone("disk", "r0")
	apply := func(more string) func(*world) {
		return func(w *world) { w.give(client.Order{Do: "apply", Config: w.siteWith(more)}) }
	}
	rollBack := func(w *world) {
		env := w.env()
		env.Former = func(uint64) (*config.Document, error) { return config.NewDocument(w.siteWith(disk)), nil }
		commit := func(c *Change) error { return w.commit(c.Request.Commands...) }
		if _, err := Run(func() Env { return env }, client.Order{Do: "rollback", Revision: 1}, commit); err != nil {
			w.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		trial time.Duration
		back  func(*world)
		want  string
	}{
		"rollback":     {0, rollBack, "drbd-fence-by-handler-r0-disk bans disk from b"},
		"older file":   {0, apply(disk + drbdFence("a")), "drbd-fence-by-handler-r0-disk bans disk from b"},
		"another name": {0, apply(drbdClone("data", "r0")), "drbd-fence-by-handler-r0-data bans data from b"},
		"other data":   {0, apply(drbdClone("disk", "r1")), ""},
		"unconfirmed": {
			time.Minute, func(w *world) { w.must(Due(w.s, w.now.Add(time.Hour))...) }, "drbd-fence-by-handler-r0-disk bans disk from b",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, cluster.Format, disk+drbdFence("b"))
			w.give(client.Order{Do: "apply", Config: w.siteWith(""), For: test.trial})
			test.back(w)
			got := ""
			for _, l := range w.s.Config.Locations {
				got += fmt.Sprintf("%s bans %s from %s", l.ID, l.Resource, l.Node)
			}
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
			if test.want != "" && len(w.s.RemovedDRBDFences) > 0 {
				t.Error("the constraint would return again after the resync")
			}
		})
	}
}

// PUT and cibadmin store exactly what they are given.
func TestADRBDFenceThatDoesNotReturnIsReported(t *testing.T) {
	disk := drbdClone("disk", "r0")
	w := newWorld(t, cluster.Format, disk+drbdFence("b"))
	w.give(client.Order{Do: "apply", Config: w.siteWith("")})
	w.must(cluster.Command{Config: &cluster.ConfigChange{Config: *w.siteWith(disk)}})
	warns := func(e cluster.Event) bool { return strings.Contains(e.Text, "disk has returned without") }
	if !slices.ContainsFunc(w.s.Events, warns) {
		t.Errorf("the events are %+v", w.s.Events)
	}
}

func TestADRBDCopyIsPromotedByHand(t *testing.T) {
	w := newWorld(t, cluster.Format, drbdClone("disk", "r0"))
	w.s.Member("a").Incarnation.Boot = "1"
	w.result("a", "drbd", "monitor", cluster.CodePromoted)
	w.result("b", "drbd", "monitor", cluster.CodeOK)
	w.must(cluster.SetDRBDReports(w.s, w.s.Member("a"), map[string]cluster.DRBDReport{"drbd": {NoPolicy: true}})...)
	promote := client.Order{Do: "promote-drbd", Resource: "disk"}
	w.refused(client.Order{Do: promote.Do, Resource: "dbs"}, cluster.RefusedInvalid, "no promotable clone of ocf:linbit:drbd")
	w.refused(promote, cluster.RefusedConflict, "waits for no former primary")

	w.must(cluster.Command{Node: &cluster.NodeChange{Incarnation: w.s.Member("a").Incarnation, State: cluster.NodeLost}})
	w.refused(promote, cluster.RefusedUnsafe, "a may still be the primary")
	w.s.Member("a").State = cluster.NodeOnline
	w.refused(promote, cluster.RefusedConflict, "disk runs on a")

	w.s.Member("a").State, w.s.Grants = cluster.NodeFenced, nil
	if loss := w.give(promote).Loss; !strings.Contains(loss, "only a has") {
		t.Errorf("the loss is %q", loss)
	}
	if fences := cluster.DRBDFencesOf(&w.s.Config, "disk"); fences != nil {
		t.Errorf("%v remain", fences)
	}
}
