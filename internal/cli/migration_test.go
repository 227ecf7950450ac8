package cli

import (
	"errors"
	"strings"
	"testing"

	"linuxha/client"
)

func TestWaitsOutlastMigrations(t *testing.T) {
	status := func(m *client.Migration) *client.Status {
		return &client.Status{Resources: []client.Resource{{ID: "mail", Kind: "primitive", Agent: "ha:vm", Migration: m}}}
	}
	migrating, idle := status(&client.Migration{Summary: "migrating to beta"}), status(nil)
	for _, tt := range []struct {
		name, wait string
		seen       []*client.Status // one in each period that times out
		periods    int
	}{
		{"no migration", "", []*client.Status{idle, idle}, 1},
		{"what follows a migration gets a whole period", "", []*client.Status{migrating, migrating, idle, idle, idle}, 4},
		{"the user's limit holds", "1m", []*client.Status{migrating, migrating}, 1},
	} {
		cmd, out, periods := newMove(), new(strings.Builder), 0
		if cmd.SetErr(out); tt.wait != "" {
			cmd.Flags().Set("wait", tt.wait)
		}
		m := followMigrations(cmd, allPrimitives(idle))
		err := m.outlast(func() error {
			m.observe(tt.seen[periods])
			periods++
			return notDone{errors.New("late")}
		})
		if err == nil || periods != tt.periods {
			t.Errorf("%s: %v after %d periods, want %d", tt.name, err, periods, tt.periods)
		}
		if want := "mail  migrating to beta\n"; tt.seen[0] == migrating && out.String() != want {
			t.Errorf("%s: printed %q", tt.name, out)
		}
	}
}
