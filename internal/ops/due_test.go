package ops

import (
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestNoHoldExpiresByAClockThatMostNodesDispute(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.addThirdNode()
	w.give(client.Order{Do: "maintenance", Node: "a", For: 2 * time.Hour})
	nextYear := w.now.AddDate(1, 0, 0)
	offset := cluster.HostProblem{Code: "clocks-apart", Severity: "error", Text: "the clocks are apart"}
	if w.must(cluster.Command{Event: offset.Event("b")}); Due(w.s, nextYear) == nil {
		t.Error("one node's wrong clock keeps the maintenance")
	}
	if w.must(cluster.Command{Event: offset.Event("c")}); Due(w.s, nextYear) != nil {
		t.Error("the leader's wrong clock ends the maintenance")
	}
}
