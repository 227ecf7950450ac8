package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// storeUsers is a cluster in which alpha can use every store. beta has this result, or does not respond.
type storeUsers struct {
	*running
	beta *client.TiebreakerTest
}

func (d storeUsers) AskHost(_ context.Context, node string, _ client.HostQuestion) (*client.HostView, error) {
	var test client.TiebreakerTest
	if node == "beta" {
		if d.beta == nil {
			return nil, errors.New("timeout")
		}
		test = *d.beta
	}
	test.Node, test.Tested = node, true
	return &client.HostView{Tiebreaker: &test}, nil
}

func TestChangedStoreIsTested(t *testing.T) {
	const block, slower = "tiebreaker {\n disks = [\"/dev/a\"]\n}\n", "tiebreaker {\n disks = [\"/dev/a\"]\n timeout = \"5s\"\n}\n"
	for _, tt := range []struct {
		before  string
		beta    *client.TiebreakerTest
		refusal string
	}{
		{"", &client.TiebreakerTest{}, ""},
		{"", nil, ""},
		{"", &client.TiebreakerTest{Error: "broken"}, "not usable from beta: broken"},
		{"", &client.TiebreakerTest{Identity: "other"}, "not those that alpha has"},
		{"", &client.TiebreakerTest{Degraded: "one failed"}, "degraded on beta"},
		{slower, &client.TiebreakerTest{Degraded: "one failed"}, ""},
		{slower, &client.TiebreakerTest{Error: "broken"}, "not usable"},
		{block, &client.TiebreakerTest{Error: "broken"}, ""},
	} {
		d := storeUsers{&running{state: situation(t, power+tt.before)}, tt.beta}
		change := cluster.Command{Config: &cluster.ConfigChange{Config: *parse(t, power+block)}}
		err := (&server{Daemon: d}).checker(t.Context(), d.state).Admit(&client.Request{Commands: []cluster.Command{change}})
		if (err == nil) != (tt.refusal == "") || !strings.Contains(fmt.Sprint(err), tt.refusal) {
			t.Errorf("from %q with %+v: got %v, want %q", tt.before, tt.beta, err, tt.refusal)
		}
	}
}

// To test a store, a node reads the files and contacts the address that it names.
func TestOnlyAnAdminNamesAStore(t *testing.T) {
	g := newGuarded(t)
	store := parse(t, "tiebreaker {\n disks = [\"/dev/a\"]\n}\n").Tiebreaker
	for _, role := range []string{"viewer", "operator"} {
		edited := g.edited(role, func(c *cluster.Config) { c.Tiebreaker = store })
		g.expect(403, role, "POST /v1/plan", edited.Config)
		g.expect(403, role, "POST /v1/request", order(cluster.Command{Config: edited}))
		g.expect(403, role, "POST /v1/orders/preview", client.Order{Do: "apply", Config: &edited.Config})
		g.expect(403, role, "POST /v1/hosts/alpha", client.HostQuestion{Tiebreaker: store})
	}
}
