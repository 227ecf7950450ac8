package traffic

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

const fall, rise = 2, 2

// node has one check, and its own clock.
type node struct {
	*Comparison
	name    string
	results Results
	peer    Peer
	fails   int
}

func newNode(name, peer string, clock time.Time) *node {
	results := Results{Taken: clock, Runs: true, HasTraffic: true, Checks: []Check{{Key: "shop", Page: true}}}
	return &node{Comparison: NewComparison(), name: name, results: results, peer: Peer{peer, true}}
}

func (n *node) pass(d time.Duration) {
	n.results.Taken = n.results.Taken.Add(d)
	n.Observe(n.results, Surroundings{Node: n.name, Peers: []Peer{n.peer}, Addresses: []string{""}})
}

func (n *node) ask(peer *node) {
	overTheWire := func(r Results) (received Results) {
		text, _ := json.Marshal(r)
		_ = json.Unmarshal(text, &received)
		return received
	}
	question := n.Message()
	peer.Hear(n.name, overTheWire(question))
	n.Answered(peer.name, question, overTheWire(peer.Message()))
}

func (n *node) do(step rune, peer *node) {
	c, now := &n.results.Checks[0], n.results.Taken
	switch step {
	case '+':
		c.Pass(now, rise)
		n.fails, c.Failed = 0, c.Failed && c.passes < rise
	case '?':
		n.ask(peer)
	case 'R':
		n.results.Started = now
	case 'C':
		n.results.Probed = now
	case 'X':
		n.peer.Reachable = false
	default:
		c.Fail(now, map[rune]Symptom{'t': Timeout, 'h': Hang, '4': Status(504), '2': Status(502), '3': Status(503)}[step], fall)
		n.fails++
		c.Failed = c.Failed || n.fails >= fall
	}
}

// play runs a script, and returns the node of its last word. A word is a duration, or a node and its
// steps: it passes (+), times out (t), hangs (h), returns 502 to 504 (2 to 4), asks its peer (?), is
// restarted (R), is cleaned up (C), or loses its peer (X).
func play(script string) (last *node) {
	nodes := map[string]*node{"a": newNode("a", "b", time.Unix(1e6, 0)), "b": newNode("b", "a", time.Unix(5e6, 0))}
	pass := func(d time.Duration) {
		nodes["a"].pass(d)
		nodes["b"].pass(d)
	}
	for word := range strings.FieldsSeq("a++ b++ " + script) {
		if d, err := time.ParseDuration(word); err == nil {
			pass(d)
			continue
		}
		last = nodes[word[:1]]
		for _, step := range word[1:] {
			last.do(step, nodes[last.peer.Name])
			pass(100 * time.Millisecond)
		}
	}
	return last
}

const (
	aTimesOut = "at b+ a?t? "
	bTimesOut = " bt a+ b?t?"
	overload  = aTimesOut + "a++" + bTimesOut

	aFails     = "a2 b+ a?2?"
	bFails     = " b2 a+ b?2?"
	deployment = aFails + "++ 10s" + bFails + "++ "
)

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		name, script string
		want         Verdict
	}{
		{"one failed probe", "at b+ a?", Passes},
		{"before and after the peer's pass", aTimesOut, Yields},
		{"a slow answer delays nothing", "at? b+ at b+ a?", Yields},
		{"the peer has passed only before", "at?t?", Ties},
		{"the peer has passed only after", "at?t b+ a?", Ties},
		{"a shared fault reaches the peer later", "at b+ a?t bt a?", Ties},
		{"a shared fault ends on the peer first", "att btt a? b+ at? b+ a?+?", Ties},
		{"it ends only there", "att btt a? b++ at?", Yields},
		{"one failed probe of the peer", aTimesOut + "bt a?", Yields},
		{"the peer fails too", aTimesOut + "btt? a", Ties},
		{"the first answer is under way", "att", Ties},
		{"it does not come", "att 2s", Unknown},
		{"the link is cut", "att btt a?X", Unknown},
		{"old results", "att btt a? 5s", Unknown},

		{"load", overload, Ties},
		{"load that the first node recovers from late", aTimesOut + "btt? a++ b?t?", Ties},
		{"both know of the load", overload + "?++ " + aTimesOut, Ties},
		{"the traffic returns first", aTimesOut + "a++ " + aTimesOut, Ties},
		{"load with a status", "a4 b+ a?4?++ b4 a+ b?4?", Ties},
		{"load with a status lasts", "a4 b+ a?4?++ b4 a+ b?4? 5m a+ b4?4?", Ties},
		{"busy workers", "ah b+ a?h?++ bh a+ b?h?", Ties},
		{"another status", "a3 b+ a?3?++ 10s b4 a+ b?4?", Yields},
		{"one missed answer under load", overload + "h?", Ties},
		{"a hang under load", overload + "hh?", Yields},
		{"a restart has cured it", aTimesOut + "aR++" + bTimesOut, Yields},
		{"too late for load", aTimesOut + "a++ 2m" + bTimesOut, Yields},
		{"load lasts", overload + "? 9m" + bTimesOut, Ties},
		{"load expires", overload + "? 10m" + bTimesOut, Yields},
		{"a cleanup", overload + "?C?", Yields},

		{"the first error status waits for nothing", aFails, Yields},
		{"it does not delay itself", aFails + "2?2?", Yields},
		{"nor after a single pass", aFails + "+2 b+ a?2?", Yields},
		{"nor after a restart", aFails + "R2?2?", Yields},
		{"nor after a moment's tie", aFails + " b22 a? b++ a?2?2?", Yields},
		{"the second move waits", aFails + "++" + bFails, Ties},
		{"the second move follows", aFails + "++ 10s" + bFails, Yields},
		{"it also waits on the same node", aFails + "++ " + aFails, Ties},
		{"the third move waits longer", deployment + "15s " + aFails, Ties},
		{"a failure after a deployment", deployment + "20s " + aFails, Yields},
		{"the delay is limited", strings.Repeat(aFails+"++ 30s"+bFails+"++ 30s ", 5) + aFails, Yields},
		{"old moves do not count", deployment + "2m " + aFails + "++ 10s" + bFails, Yields},
		{"a timeout does not wait", deployment + aTimesOut, Yields},
		{"a cleanup ends the delay", deployment + "aC " + aFails, Yields},
	} {
		if got := play(c.script).Judge("").Verdict; got != c.want {
			t.Errorf("%s: verdict %d, want %d", c.name, got, c.want)
		}
	}
}

func TestReprieve(t *testing.T) {
	for script, want := range map[string]bool{
		"btt att?":           true,
		"btt att 10m a?":     false,
		"att?":               false,
		aTimesOut + "25s a?": true,
		aTimesOut + "30s a?": false,
		aTimesOut + "bhh a?": false,
		aTimesOut + "aX":     false,
		overload + " 5m":     true,
		deployment + aFails:  true,
	} {
		if why := play(script).Reprieve("shop"); (why != "") != want {
			t.Errorf("%s: %q", script, why)
		}
	}
}

func TestSaturatedNodesAreNotAllSilent(t *testing.T) {
	for script, want := range map[string]bool{"ahh?": true, "bhh ahh?": false, "att?": false} {
		if got := play(script).Judge("").Silent; got != want {
			t.Errorf("%s: %v", script, got)
		}
	}
}

func TestAPeerInMaintenanceIsOnlyTheLastResort(t *testing.T) {
	a := play(aTimesOut)
	a.Hear("b", Results{Runs: true, Paused: true})
	down := a.Judge("")
	a.results.Checks = append(a.results.Checks, Check{Key: "blog", Page: true})
	a.pass(0)
	if down.Keeps() || !a.Judge("").Keeps() {
		t.Errorf("without a page: %+v; with one: %+v", down, a.Judge(""))
	}
}

// The blog on b recovers just as its shop begins to fail, so b is no better than a at any time.
func TestATieOutlastsAPeerThatIsAboutToFail(t *testing.T) {
	a, b := newNode("a", "b", time.Unix(1e6, 0)), newNode("b", "a", time.Unix(5e6, 0))
	a.results.Checks = append(a.results.Checks, Check{Key: "blog", Page: true})
	b.results.Checks = append(b.results.Checks, Check{Key: "blog", Page: true, Failed: true})
	step := func(n, peer *node, steps string) {
		for _, step := range steps {
			n.do(step, peer)
			a.pass(100 * time.Millisecond)
			b.pass(100 * time.Millisecond)
		}
	}
	step(a, b, "++t")
	step(b, a, "++")
	step(a, b, "?t?")
	step(b, a, "t")
	b.results.Checks[1].Failed = false
	step(a, b, "?")
	if got := a.Judge("").Verdict; got != Ties {
		t.Errorf("while the peer's probe fails: verdict %d", got)
	}
	step(b, a, "++")
	step(a, b, "t?")
	if got := a.Judge("").Verdict; got != Yields {
		t.Errorf("after the peer has passed again: verdict %d", got)
	}
}
