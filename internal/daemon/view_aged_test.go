package daemon

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

func TestAStalledLoopLosesItsLease(t *testing.T) {
	for after, closed := range map[string][]string{"sealing": {"db-server"}, "fencing": nil} {
		cfg, err := config.Parse(config.Source{Name: "db.hcl", Text: []byte("cluster \"c\" {}\npostgres \"db\" { promote_after = \"" + after + "\" }\n")})
		if err != nil {
			t.Fatal(err)
		}
		s, local := &cluster.State{Format: cluster.FormatRevocation, Config: *cfg}, &event.Local{Quorate: true}
		if aged(s, local, 3*time.Second) != local {
			t.Errorf("%s: the view changes within the lease", after)
		}
		if got := aged(s, local, time.Minute); got.Quorate != (closed == nil) || !slices.Equal(got.ClosedGates, closed) {
			t.Errorf("%s: after a minute, the view is %+v", after, got)
		}
	}
}
