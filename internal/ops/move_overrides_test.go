package ops

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestMoveReplacesPreferencesButNoBans(t *testing.T) {
	for _, tt := range []struct {
		id, resource, node, score, to string
		replaced                      bool
	}{
		{"cli-prefer-shop", "shop", "a", "infinity", "b", true},
		{"cli-prefer-shop", "shop", "a", "infinity", "", true},
		{"cli-prefer-web", "web", "a", "infinity", "b", true},
		{"cli-ban-shop-on-b", "shop", "b", "-infinity", "b", false},
		{"cli-ban-shop-on-b", "shop", "b", "-infinity", "", false},
		{"cli-ban-shop-on-c", "shop", "c", "-infinity", "b", false},
		{"cli-prefer-far", "far", "a", "infinity", "b", false},
		{"home", "shop", "a", "50", "b", false},
	} {
		w := newWorld(t, cluster.Format, fmt.Sprintf("group \"shop\" { members = [\"web\"] }\nlocation %q {\n resource = %q\n node = %q\n score = %s\n}", tt.id, tt.resource, tt.node, tt.score))
		w.addThirdNode()
		w.role = cluster.Operator
		r := w.give(client.Order{Do: "move", Resource: "shop", Node: tt.to})
		reported, removed := strings.Join(r.Constraints, " ") == tt.id, len(w.s.Config.Locations) == 0
		banned := tt.score == "-infinity" && tt.node == tt.to
		if banned != (r.Problem != "") || reported != tt.replaced || removed != tt.replaced {
			t.Errorf("%+v: %+v leaves %+v", tt, r, w.s.Config.Locations)
		}
	}
}
