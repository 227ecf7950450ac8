package images

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func (n Naming) String() string {
	command := map[bool]string{false: "tag", true: "untag"}[n.Remove]
	return fmt.Sprintf("[%s %s %s]", command, n.ID, strings.Join(n.Names, " "))
}

func TestRetag(t *testing.T) {
	wants := func(resource, digest string) Want {
		return Want{Resource: resource, Tag: resource, Source: Source{Image: cluster.Image{Registry: "r", Path: "shop", Digest: digest}}}
	}
	held := wants("a", "d0")
	held.Former = true
	images := []Stored{
		{ID: "old", Digest: "d1", Names: []string{currentImages + "a", previousImages + "gone", "r/mine:1"}},
		{ID: "held", Digest: "d0"},
		{ID: "new", Digest: "d2", Names: []string{"r/shop@d2"}},
	}
	for _, c := range []struct {
		wanted []Want
		want   string
	}{
		{[]Want{wants("a", "d1"), wants("gone", "not pulled yet")}, "[]"},
		{[]Want{wants("a", "d2"), wants("b", "sha256:new")},
			"[[tag old localhost/ha-previous:a] [tag new localhost/ha-current:a localhost/ha-current:b] [untag new r/shop@d2] [untag old localhost/ha-previous:gone]]"},
		{[]Want{wants("a", "d2"), held, wants("gone", "not pulled yet")}, "[[tag held localhost/ha-previous:a] [tag new localhost/ha-current:a] [untag new r/shop@d2]]"},
		{nil, "[[untag old localhost/ha-current:a localhost/ha-previous:gone]]"},
	} {
		if got := fmt.Sprint(retag(images, c.wanted)); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestTheGoodTagMovesOnlyToAProvenImage(t *testing.T) {
	images := []Stored{{ID: "old", Digest: "d1", Names: []string{goodImages + "a"}}, {ID: "new", Digest: "d3", Names: []string{currentImages + "a"}}}
	for proven, commands := range map[bool]string{false: "[]", true: "[[tag new localhost/ha-good:a]]"} {
		w := Want{Resource: "a", Tag: "a", Proven: proven, Source: Source{Image: cluster.Image{Registry: "r", Path: "shop", Digest: "d3"}}}
		if got := fmt.Sprint(retag(images, []Want{w})); got != commands {
			t.Errorf("got %s, want %s", got, commands)
		}
	}
}
