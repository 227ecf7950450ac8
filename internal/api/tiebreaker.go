package api

import (
	"context"
	"net/http"
	"sync"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/view/status"
)

func (s *server) testTiebreaker(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	if state.Config.Tiebreaker == nil {
		refuse(w, event.Refuse(cluster.RefusedNotFound, "the configuration has no tiebreaker block; 'ha plan FILE' tests a new one"))
		return
	}
	answer(w, http.StatusOK, s.testStore(r.Context(), state.Config.Tiebreaker))
}

// testStore has all members test a store at once.
func (s *server) testStore(ctx context.Context, store *tiebreaker.Store) []client.TiebreakerTest {
	state, local := s.State()
	tests := make([]client.TiebreakerTest, len(state.Members))
	var asking sync.WaitGroup
	for i := range state.Members {
		m, test := &state.Members[i], &tests[i]
		test.Node = m.Name
		if m.Off() && local.Quorate && m.Name != local.Node {
			test.Error = "it is " + status.PacemakerState(m.State)
			continue
		}
		asking.Go(func() {
			switch v, err := s.AskHost(ctx, m.Name, client.HostQuestion{Tiebreaker: store}); {
			case err != nil:
				test.Error = "it does not respond (" + err.Error() + ")"
			case v.Tiebreaker == nil:
				test.Error = "it runs an older version of ha"
			default:
				*test = *v.Tiebreaker
			}
		})
	}
	asking.Wait()
	ops.RequireOneStore(store, tests)
	return tests
}
