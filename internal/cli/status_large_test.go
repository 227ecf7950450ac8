package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// A satellite that hears two of seven voters says how many it needs, and nothing of the other satellites.
func TestStatusOfASatelliteWithoutQuorum(t *testing.T) {
	state := &cluster.State{}
	for i := range 20 {
		state.Members = append(state.Members, cluster.Member{Name: fmt.Sprintf("n%02d", i+1), State: cluster.NodeOnline, Voter: i < 7})
	}
	local := &event.Local{Node: "n20", Large: true, Peers: []event.PeerView{{Node: "n01", Reachable: true}, {Node: "n02", Reachable: true}}}
	var out strings.Builder
	printStatus(&out, style{}, health.Of(status.Of(state, local, time.Now()), nil).Status())
	for want, times := range map[string]int{"12 unknown to a satellite": 1, "2 of the voters n03, n04, n05, n06, n07": 1, "  unknown  ": 12, "  lost  ": 5} {
		if strings.Count(out.String(), want) != times {
			t.Errorf("want %q %d times in\n%s", want, times, &out)
		}
	}
}

func TestALongListOfNodesKeepsThePrimary(t *testing.T) {
	on := append(strings.Split("abcdefghijklmnopq", ""), "r (promoted)")
	if got, want := someNodes(on), "a b c d e f g h r (promoted) and 9 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
