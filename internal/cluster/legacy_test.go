package cluster

import (
	"bytes"
	"errors"
	"testing"
)

// eventful returns a cluster in the format of version 0.5 that has a fact of each kind.
func eventful(t *testing.T) *world {
	w, b, c := newWorld(t, "a", "b", "c", "d"), inc("b", 1, "b1"), inc("c", 1, "b1")
	w.inFormat(FormatGuests)
	for range loopFailures {
		w.crash("web", 1)
	}
	w.ok(result(inc("a", 1, "b1"), w.s.Member("a").LastCall+1, "db", "promote", CodeOK))
	w.ok(fence(b))
	w.ok(Command{FenceDone: &FenceEnd{Target: b, Result: FencingOK, Device: "power"}})
	w.ok(Command{Event: Replacement("b")})
	w.ok(Command{Event: w.s.deviceAlarm("web", "d", "it kept running")})
	w.ok(Command{Event: HostProblem{Code: BanUnprepared, Severity: "warning", Resources: []string{"web"}, Reasons: map[string]string{"web": "masked"}}.Event("d")})
	w.ok(fence(c))
	w.ok(Command{Node: &NodeChange{Incarnation: inc("b", 2, "b2"), State: NodeJoining, Reason: Booted}})
	w.ok(Command{Drill: &Drill{Service: "db-clone", From: "a", To: "d"}})
	return w
}

func TestFactsAreDerivedFromAnOlderSnapshot(t *testing.T) {
	w := eventful(t)
	want := encode(t, w.s.Facts)
	if data, _ := EncodeState(w.s); bytes.Contains(data, []byte(`"facts"`)) {
		t.Error("the older format stores facts")
	}
	w.restore()
	w.want("the facts", encode(t, w.s.Facts), want)
}

func TestTheNewFormatBeginsWithTheLeadersFacts(t *testing.T) {
	w := eventful(t)
	w.ok(fenced(0, inc("c", 1, "b1"), FencingOK))
	w.online(inc("b", 3, "b2"))
	leaders := w.s.Facts
	w.floodHistory()
	if w.restore(); w.s.UntestedReplacement(w.s.Member("b")) {
		t.Fatal("this node's facts do not differ from the leader's")
	}
	for i := range w.s.Members {
		w.s.Members[i].Format = FormatFacts
	}
	raise := Command{Format: &FormatChange{Format: FormatFacts, Facts: &leaders}}
	data, _ := EncodeEntry(&Entry{Version: FormatGuests, Commands: []Command{raise}})
	if _, err := DecodeEntry(data, FormatGuests); !errors.Is(err, ErrFormat) {
		t.Errorf("an older daemon reads the entry: %v", err)
	}
	w.ok(raise)
	w.floodHistory()
	w.restore()
	for fact, kept := range map[string]bool{
		"replacement":  w.s.UntestedReplacement(w.s.Member("b")),
		"false report": w.s.FalseReport("web") != nil && w.s.UntestedRepair(w.s.Member("d")),
		"crash loop":   len(w.loops(0)) == 1,
		"host problem": w.s.WhyUnprepared("d", "web") == "masked",
		"drill":        w.s.OpenDrill() != nil,
	} {
		if !kept {
			t.Errorf("the %s is lost", fact)
		}
	}
}
