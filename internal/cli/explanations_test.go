package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
)

// loseQuorum leaves alpha alone, and running nothing.
func (w *world) loseQuorum() {
	w.local.Quorate, w.local.Leader, w.local.Contact, w.local.Peers, w.local.Own = false, "", time.Hour, nil, []cluster.ResourceHistory{}
}

func behind(w *world) { w.local.Behind, w.local.Disk.Failed = true, true }

func TestExplanations(t *testing.T) {
	rebooted := func(ago time.Duration) func(*world) {
		return func(w *world) {
			w.silence("beta", cluster.NodeFenced, "no heartbeat")
			w.change(func(s *cluster.State) { s.Member("beta").Since = time.Now().Add(-ago) })
			w.fencing("beta", cluster.FenceReboot, cluster.FencingOK)
		}
	}
	failed := func(action cluster.FencingAction) func(*world) {
		return func(w *world) {
			w.silence("beta", cluster.NodeLost, "no heartbeat")
			w.fencing("beta", action, cluster.FencingFailed)
		}
	}
	for _, tt := range []struct {
		name, command string
		cause         func(*world)
		want, not     string
	}{
		{"a replaced host serves", "ready", func(w *world) { w.apply(cluster.Command{Event: cluster.Replacement("alpha")}) }, "Not ready, because of the problems above: site", "Healthy"},
		{"a node that is behind gives no answer", "is site started", behind, "is behind the cluster", "yes"},
		{"nor does it raise an outage", "metrics", behind, `ha_resource_wanted{resource="a"} 1`, "ha_resource_up{"},
		{"its status says so", "status", behind, "this node's view is outdated", "should be running"},
		{"services ended without quorum", "status", (*world).loseQuorum, "no longer serve here", "has stopped"},
		{"services are down while the peer is suspect", "status", func(w *world) { w.loseQuorum(); w.local.Suspect = "beta" }, "stay down until then", "needs no action"},
		{"the peer went on alone", "status", func(w *world) {
			w.loseQuorum()
			w.change(func(s *cluster.State) { s.Member("alpha").Voter = false })
		}, "may have a newer state than this node, even if it has no power", "all voters are reachable"},
		{"a node was just rebooted", "status", rebooted(time.Second), "beta should be rebooting", "has not come back"},
		{"a reboot is overdue", "status", rebooted(time.Hour), "beta is off and has not come back", "rebooting"},
		{"a fencing has failed", "fence devices", failed(cluster.FenceReboot), "it has failed to fence beta", "unsafe"},
		{"the devices were changed since", "fence devices", func(w *world) {
			failed(cluster.FenceReboot)(w)
			w.change(func(s *cluster.State) {
				s.Config.FindResource("power").Agent.Type = "fence_other"
			})
		}, "power", "failed to fence"},
		{"an unfencing has failed", "fence devices", failed(cluster.FenceOn), "power", "the fencing of beta"},
		{"a service is in a crash loop", "ready site", func(w *world) { crash(w, 3) }, "c has crashed repeatedly on alpha", "is ready"},
		{"a code is misspelled", "check --ignore stanby", func(*world) {}, `no problem code "stanby"`, "UNKNOWN"},
	} {
		t.Run(tt.name, func(t *testing.T) { explains(t, tt.command, tt.cause, tt.want, tt.not) })
	}
}

// explains runs a command against two nodes, and checks its output.
func explains(t *testing.T, command string, cause func(*world), want, not string) {
	w := newWorld(t, "alpha", "beta")
	cause(w)
	out, err := w.command(strings.Fields(command)...)
	if text := strings.Join(strings.Fields(out), " "); !strings.Contains(text, want) || strings.Contains(text, not) {
		t.Errorf("want %q and not %q (%v):\n%s", want, not, err, out)
	}
}

// command runs ha against the world, and returns its standard output and error.
func (w *world) command(args ...string) (string, error) {
	w.t.Setenv("HA_ROOT", serveWorld(w.t, api.NewHandler(w)).root)
	var out bytes.Buffer
	cmd := newRoot(args...)
	cmd.SetArgs(args)
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	err := cmd.Execute()
	return out.String(), err
}
