package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestProvenFencing(t *testing.T) {
	begin := func(w *world) {
		b := w.s.Member("b").Incarnation
		w.ok(change(b, NodeLost), Command{Fence: &FenceBegin{Target: b, Action: FenceOff}})
	}
	end := func(w *world) {
		w.ok(Command{FenceDone: &FenceEnd{Target: w.s.Member("b").Incarnation, Result: FencingOK, Device: "power"}})
	}
	fail := func(w *world) { w.ok(fenced(0, w.s.Member("b").Incarnation, FencingFailed)) }
	retry := func(w *world) { w.ok(fence(w.s.Member("b").Incarnation)) }
	admit := func(w *world) {
		w.ok(Command{Token: &Token{Hash: "t", Expires: start.Add(time.Hour)}})
		w.ok(Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 9, Format: Format}, TokenHash: "t"}})
	}
	replace := func(w *world) { w.ok(Command{Event: Replacement("b")}); admit(w) }
	rejoin := func(w *world) { w.ok(Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 9, Format: Format}}}) }
	remove := func(w *world) { w.ok(Command{Remove: &Remove{Node: "b", RaftID: 2}}) }
	boot := func(w *world) { w.online(inc("b", 2, "b2")) }
	bootAgain := func(w *world) { w.online(inc("b", 3, "b3")) }
	belie := func(w *world) {
		w.ok(Command{Event: &Event{Node: "b", Details: map[string]string{FalseReportDigest: "x"}}})
	}
	manyOrders := func(w *world) {
		w.ok(slices.Repeat([]Command{{Event: &Event{Details: Ordered("anna")}}}, MostOrders)...)
	}
	for _, test := range []struct {
		name                       string
		steps                      []func(*world)
		proven, replaced, untested bool
	}{
		{"same host", []func(*world){begin, end, boot, manyOrders}, true, false, false},
		{"rejoined with its own certificate", []func(*world){begin, end, rejoin, boot}, true, false, false},
		{"replaced", []func(*world){begin, end, replace, boot}, false, true, true},
		{"replaced while it was fenced", []func(*world){begin, replace, end, boot}, false, true, true},
		{"replaced long ago", []func(*world){begin, end, replace, boot, manyOrders}, false, true, true},
		{"removed and added by an older version", []func(*world){begin, end, remove, admit, boot}, false, false, false},
		{"replaced and fenced again", []func(*world){begin, end, replace, boot, begin, end}, true, false, true},
		{"replaced, fenced and back", []func(*world){begin, end, replace, boot, begin, end, bootAgain}, true, false, false},
		{"replaced, tested and fenced", []func(*world){begin, end, replace, boot, begin, end, bootAgain, begin, end}, true, false, false},
		{"replaced, and it survived", []func(*world){begin, end, replace, boot, begin, end, bootAgain, belie}, false, false, false},
		{"replaced, and the old host's fencing is repeated", []func(*world){begin, fail, replace, retry, end, boot}, false, true, true},
		{"it survived an earlier one", []func(*world){begin, end, boot, belie, begin, end}, true, false, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t, "a", "b", "c")
			w.s.Format = Format
			for i := range w.s.Members {
				w.s.Members[i].Format = Format
			}
			for _, step := range test.steps {
				step(w)
				w.restore()
			}
			if got := w.s.UntestedReplacement(w.s.Member("b")); got != test.untested {
				t.Errorf("an untested replacement: %t", got)
			}
			if test.name == "replaced, and it survived" && !w.s.UntestedRepair(w.s.Member("b")) {
				t.Error("no warning takes the place of that about the replacement")
			}
			if proof, replaced := w.s.ProvenFencing("b"); (proof != nil) != test.proven || !replaced.IsZero() != test.replaced {
				t.Errorf("proof %v, replaced at %v", proof, replaced)
			}
		})
	}
}
