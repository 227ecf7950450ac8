package cli

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

var (
	storeWorks = tiebreaker.Reach{Good: true, Latency: 4 * time.Millisecond}
	storeFails = tiebreaker.Reach{Failing: true}
)

const witnessBlock = `tiebreaker {
  witness = { address = "10.0.5.9", token = "sesame-token" }
}`

// useTiebreaker replaces the fence device by watchdogs and an active tie-breaker that works.
func (w *world) useTiebreaker() {
	w.text = w.text[strings.Index(w.text, `resource "a"`):]
	w.add("cluster \"web\" {\n watchdog = { device = \"/dev/watchdog\", timeout = \"5s\" }\n}\n" + witnessBlock)
	w.apply(cluster.Command{Tiebreaker: &cluster.TiebreakerChange{ID: "record", Store: *w.state.Config.Tiebreaker}})
	w.change(func(s *cluster.State) {
		for i := range s.Members {
			s.Members[i].WatchdogTimeout, s.Members[i].Lease = 5*time.Second, s.Lease()
		}
	})
	w.local.Tiebreaker = &tiebreaker.Report{Self: storeWorks, Peer: storeWorks, Listed: []string{"alpha", "beta"}}
}

func withTiebreaker(changes ...func(*world)) func(*world) {
	return func(w *world) {
		w.useTiebreaker()
		for _, change := range changes {
			change(w)
		}
	}
}

func (w *world) deactivateTiebreaker() {
	w.apply(cluster.Command{Tiebreaker: &cluster.TiebreakerChange{Reason: "a test"}})
}

func (w *world) loseStore() {
	r := w.local.Tiebreaker
	r.Self, r.Peer, r.Error = storeFails, storeFails, "no response"
}

func (w *world) peerLosesStore() { w.local.Tiebreaker.Peer = storeFails }

func (w *world) loseRecord() {
	w.local.Tiebreaker.Listed, w.local.Tiebreaker.Invalid = nil, "the record is missing"
}

// bootAlone lets alpha boot while beta is off, and find a record that lists some nodes.
func bootAlone(age time.Duration, listed ...string) func(*world) {
	return func(w *world) {
		w.loseQuorum()
		w.local.Contact, w.local.Age, w.local.Incarnation.Boot = -1, age, "next"
		w.local.Tiebreaker.Peer, w.local.Tiebreaker.Listed = tiebreaker.Reach{}, listed
	}
}

// takeRecord lets alpha continue alone from now on, with beta in a state.
func takeRecord(state cluster.NodeState) func(*world) {
	return func(w *world) {
		w.silence("beta", state, "no heartbeat")
		w.change(func(s *cluster.State) { s.Member("beta").Voter, s.Member("beta").Since = false, time.Now() })
		w.local.Tiebreaker.Peer, w.local.Tiebreaker.Listed = tiebreaker.Reach{}, []string{"alpha"}
	}
}

// awaitWatchdog recovers beta as the leader does at the end of the watchdog's waiting time.
func (w *world) awaitWatchdog() {
	w.apply(cluster.Command{Node: &cluster.NodeChange{Incarnation: life("beta"), State: cluster.NodeLost}})
	w.apply(cluster.Command{Node: &cluster.NodeChange{Incarnation: life("beta"), State: cluster.NodeOffline, Reason: cluster.WatchdogWaited + "10s without contact"}})
}

var tiebreakerSituations = []situation{
	{name: "a tie-breaker works", pair: true, cause: withTiebreaker(), grade: healthy, site: "ok here", primary: true},
	{name: "the tie-breaker is unreachable", pair: true, cause: withTiebreaker((*world).loseStore),
		grade: critical, problems: "tiebreaker-unreachable", alerts: "tiebreaker-unreachable", site: "ok here", primary: true, unready: true},
	{name: "the spare does not reach the tie-breaker", pair: true, cause: withTiebreaker((*world).peerLosesStore),
		grade: critical, problems: "tiebreaker-unreachable", alerts: "tiebreaker-unreachable", site: "ok here", primary: true, unready: true},
	{name: "the tie-breaker's record is missing", pair: true, cause: withTiebreaker((*world).loseRecord),
		grade: critical, problems: "tiebreaker-invalid", alerts: "tiebreaker-invalid", site: "ok here", primary: true, unready: true},
	{name: "the tie-breaker is inactive", pair: true, cause: withTiebreaker((*world).deactivateTiebreaker),
		grade: critical, problems: "tiebreaker-inactive", alerts: "tiebreaker-inactive", site: "ok here", primary: true, unready: true},
	{name: "one of two nodes has only a watchdog", pair: true, cause: func(w *world) {
		w.text = strings.Replace(w.text, `hosts = ["alpha", "beta", "gamma"]`, `hosts = ["beta"]`, 1)
		w.extend(`cluster "web" {`, `watchdog = { device = "/dev/watchdog", timeout = "5s" }`)
	}, grade: critical, problems: "no-watchdog watchdog-pair", alerts: "no-watchdog watchdog-pair", site: "ok here", primary: true, unready: true},
	{name: "a fence device replaces an inactive tie-breaker", pair: true, cause: func(w *world) { w.add(witnessBlock) },
		grade: warning, problems: "tiebreaker-inactive", alerts: "tiebreaker-inactive", site: "ok here", primary: true},
	{name: "one of the tie-breaker's disks fails", pair: true, cause: withTiebreaker(func(w *world) {
		w.local.Tiebreaker.Degraded = "disk /dev/sdc does not respond"
		w.report(w.hostFacts())
	}), grade: warning, problems: "tiebreaker-degraded", alerts: "tiebreaker-degraded", site: "ok here", primary: true},
	{name: "three nodes have a tie-breaker", cause: func(w *world) { w.add(witnessBlock) },
		grade: warning, problems: "tiebreaker-unused", alerts: "tiebreaker-unused", site: "ok here", primary: true},
	{name: "one node continues alone", pair: true, cause: withTiebreaker(takeRecord(cluster.NodeOffline)),
		grade: critical, problems: "last-node node-off", alerts: "last-node node-down", site: "ok here", primary: true, unready: true},
}

func TestExplanationsOfTheTiebreaker(t *testing.T) {
	for _, tt := range []struct {
		name, command string
		cause         func(*world)
		want, not     string
	}{
		{"two nodes cannot fence", "status", func(w *world) { w.text = w.text[strings.Index(w.text, `resource "a"`):]; w.add("") }, "or use watchdogs with a tie-breaker", "does not fence"},
		{"it works", "status", withTiebreaker(), "tie-breaker: either node may continue alone (witness 10.0.5.9; alpha 4 ms, beta 4 ms)", "!"},
		{"either node may fail", "ready", withTiebreaker(), "either may fail: the other takes the tie-breaker", "cannot be fenced"},
		{"the forecast has the watchdog", "ready site", withTiebreaker(), "fence 10.2 s", "not ready"},
		{"no watchdog is armed", "ready", withTiebreaker(func(w *world) {
			w.change(func(s *cluster.State) { s.Member("alpha").WatchdogTimeout = 0 })
		}), "alpha cannot be fenced: its watchdog is not armed", "tolerates the failure"},
		{"the spare cannot take over", "ready", withTiebreaker((*world).peerLosesStore), "beta cannot continue alone: the tie-breaker is unusable from beta", "either may fail"},
		{"it fails alone", "ready --without tiebreaker", withTiebreaker(), "every service is unaffected", "stops"},
		{"it fails with the spare", "ready --without tiebreaker,beta", withTiebreaker(), "site stops the tie-breaker has failed", "moves"},
		{"it is inactive", "ready", withTiebreaker((*world).deactivateTiebreaker), "alpha cannot be fenced: the tie-breaker is inactive", "watchdogs alone"},
		{"the survivor waits for the watchdog", "status", withTiebreaker(takeRecord(cluster.NodeLost)), "beta is lost: the wait for its watchdog ends within", "satellite"},
		{"a restarted leader waits again", "status", withTiebreaker(takeRecord(cluster.NodeLost), func(w *world) {
			w.change(func(s *cluster.State) { s.Member("beta").Since = time.Now().Add(-time.Minute) })
			w.apply(cluster.Command{Event: &cluster.Event{Kind: "quorum", Node: "alpha", Text: "alpha leads (term 3)"}})
		}), "the wait for its watchdog ends within", "shortly"},
		{"the other node may be up", "status", withTiebreaker(takeRecord(cluster.NodeOffline)), "beta is offline and has not rejoined", "is off and"},
		{"the other node continued alone", "status", withTiebreaker(bootAlone(time.Second, "beta")), "so it has the newest state: repair the links to beta", "needs no action"},
		{"a listed node has booted", "status", withTiebreaker(bootAlone(time.Second, "alpha", "beta")), "alpha takes the tie-breaker and continues alone", "quorum force"},
		{"its take is overdue", "status", withTiebreaker(bootAlone(time.Hour, "alpha", "beta")), "repair the links to beta, or start it", "needs no action"},
		{"a booted node lacks the store", "status", withTiebreaker(bootAlone(time.Second), (*world).loseStore), "restore access to the tie-breaker", "needs no action"},
		{"the loser announces its stop", "status", withTiebreaker(func(w *world) {
			w.local.Quorate, w.local.Contact, w.local.Peers, w.local.Tiebreaker.Listed = false, time.Second, nil, []string{"beta"}
		}), "begins to stop its services within 3s", "needs no action"},
		{"force cannot replace the record", "quorum force --dry-run", withTiebreaker(bootAlone(time.Hour), (*world).loseStore), "the other node can boot, take the old record", "sesame"},
		{"forced quorum has left the old record", "status", withTiebreaker(takeRecord(cluster.NodeFenced), (*world).loseStore, func(w *world) { w.local.Tiebreaker.Listed = nil }),
			"its record may still list beta", "no node takes over"},
		{"a survivor loses the store", "status", withTiebreaker(takeRecord(cluster.NodeOffline), (*world).loseStore), "would not start after a reboot", "may still list"},
		{"a partitioned node needs no start", "status", withTiebreaker(takeRecord(cluster.NodeOffline)), "it may be running but partitioned", "start it"},
		{"a slow store is reachable", "status", withTiebreaker((*world).loseStore, func(w *world) { w.local.Tiebreaker.Error = "the store is too slow" }), "tie-breaker: unusable from alpha and beta", "unreachable"},
		{"one node starts a stopped cluster", "status", withTiebreaker(func(w *world) {
			w.change(func(s *cluster.State) { s.Stop = &cluster.ClusterStop{Asked: 1, Done: 2} })
		}), "on alpha or beta; one node is enough", "majority"},
		{"a watchdog's recovery is history", "fence history", withTiebreaker((*world).awaitWatchdog), "beta stop or reset ok", "no node"},
		{"a slow device has not failed", "fence history", withTiebreaker((*world).awaitWatchdog, func(w *world) {
			w.change(func(s *cluster.State) {
				s.Fencings = []cluster.Fencing{{ID: 1, Target: life("beta"), Action: cluster.FenceReboot, Result: cluster.FencingFailed, Error: cluster.WatchdogFirst}}
			})
		}), "beta reboot superseded", "failed"},
		{"force can replace it", "quorum force --dry-run", withTiebreaker(bootAlone(time.Hour, "beta")), "would become the only voter", "warning"},
	} {
		t.Run(tt.name, func(t *testing.T) { explains(t, tt.command, tt.cause, tt.want, tt.not) })
	}
}
