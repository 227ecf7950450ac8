package interim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestMayLend(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{{Name: "a", RaftID: 1}, {Name: "b", RaftID: 2}, {Name: "w", RaftID: 3, Witness: true}}}
	a, b := event.Local{Node: "a", RaftID: 1}, event.Looked{Node: "b"}
	for name, c := range map[string]struct {
		lender event.Local
		asks   event.Looked
		want   bool
	}{
		"to a member":          {a, b, true},
		"to a clone":           {a, event.Looked{Node: "b", Clone: true}, false},
		"to a removed node":    {a, event.Looked{Node: "c"}, false},
		"by a witness":         {event.Local{Node: "w", RaftID: 3}, b, false},
		"by a removed node":    {event.Local{Node: "a", RaftID: 1, Removed: "w"}, b, false},
		"before its admission": {event.Local{Node: "a", RaftID: 4}, b, false},
		"a borrowed state":     {event.Local{Node: "a", Borrowed: true}, b, false},
	} {
		if got := MayLend(s, &c.lender, c.asks); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
