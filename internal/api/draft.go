package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/ops"
)

func (s *server) draft(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	if callerOf(r).Role != cluster.Admin {
		answer(w, http.StatusOK, client.Draft{Text: string(config.Format(visible(callerOf(r), config.OfFiles(&state.Config))))})
		return
	}
	masked, of := ops.Editable(state)
	answer(w, http.StatusOK, client.Draft{Text: masked.Text, Of: of})
}

// differenceFor compares two configurations, without the values that c may not see.
func differenceFor(c Caller, old, cfg *cluster.Config) []client.Change {
	old, cfg = visible(c, old), visible(c, cfg)
	return append([]client.Change{}, config.Diff(old.WithoutSecrets(nil), cfg.WithoutSecrets(old))...)
}
