package replication

import (
	"slices"
	"testing"
)

func TestAFullReplicaIsAMemberOnlyIfItIsNeeded(t *testing.T) {
	b, c := Member{Node: "b", Copy: 2}, Member{Node: "c", Copy: 3}
	at := Position{Timeline: 2, Offset: 1}
	r := Record{Epoch: 2, Primary: Member{Node: "a", Copy: 1}, Copies: map[string]Copy{"b": {ID: 2, Flushed: at}, "c": {ID: 3, Flushed: at}}, Sets: []Set{{K: 1, Members: []Member{b, c}}}}
	for name, test := range map[string]struct {
		synchronous int
		streams     []Stream
		want        []Member
	}{
		"another has room":  {1, []Stream{{Name: b.Name(2), Full: true}, {Name: c.Name(2)}}, []Member{c}},
		"none has room":     {1, []Stream{{Name: b.Name(2), Full: true}, {Name: c.Name(2), Full: true}}, []Member{b, c}},
		"both must confirm": {2, []Stream{{Name: b.Name(2), Full: true}, {Name: c.Name(2)}}, []Member{b, c}},
	} {
		var d Driver
		d.replicas.update(r, Report{Streams: test.streams}, 0)
		ctx := Context{Policy: Policy{Nodes: []string{"a", "b", "c"}, Synchronous: test.synchronous}, Presence: map[string]Presence{"a": Up, "b": Up, "c": Up}}
		if got := d.wantedSet(r, ctx, 0); got.K != test.synchronous || !slices.Equal(got.Members, test.want) {
			t.Errorf("%s: the set is %+v, want the members %v", name, got, test.want)
		}
	}
}
