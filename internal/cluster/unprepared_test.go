package cluster

import (
	"slices"
	"testing"
)

func TestAnUnpreparedNodeIsBanned(t *testing.T) {
	w := newWorld(t, "a", "b")
	for _, resources := range [][]string{{"db", "web"}, {"web"}, nil} {
		for _, c := range w.s.Member("a").SetUnprepared(resources) {
			w.ok(c)
		}
		var want []SoftBan
		if slices.Contains(resources, "web") { // db is a clone, which tries every node
			want = append(want, SoftBan{Resource: "web", Node: "a", Cause: BanUnprepared})
		}
		if got := Above.Status(w.s, start).SoftBans; !slices.Equal(got, want) || w.s.Member("a").SetUnprepared(resources) != nil {
			t.Errorf("unprepared for %v: %+v", resources, got)
		}
	}
}
