package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"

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

// readFormer reads a revision that this node has kept, or with back 1 the one before it.
func (s *server) readFormer(revision string, back int) (*config.Document, error) {
	kept, err := s.History()
	if err != nil {
		return nil, &client.Refusal{Text: err.Error()}
	}
	for i, f := range slices.Backward(kept) {
		if fmt.Sprint(f.Revision) != revision {
			continue
		}
		if i < back {
			return config.NewDocument(&cluster.Config{}), nil
		}
		text, err := os.ReadFile(kept[i-back].File)
		if err != nil {
			return nil, &client.Refusal{Text: err.Error()}
		}
		return config.Read(config.Source{Name: "revision " + revision, Text: text})
	}
	return nil, refusal(cluster.RefusedNotFound, "this node has kept no revision %.20s", revision)
}

// changes tells how a revision differs from the one before.
func (s *server) changes(w http.ResponseWriter, r *http.Request) {
	var sides [2]*cluster.Config
	for back := range sides {
		doc, err := s.readFormer(r.PathValue("revision"), back)
		if err != nil {
			refuseOrder(w, err)
			return
		}
		sides[back] = doc.Config
	}
	answer(w, http.StatusOK, differenceFor(callerOf(r), sides[1], sides[0]))
}

// differenceFor compares two configurations, without the values that c may not see.
func differenceFor(c Caller, old, cfg *cluster.Config) []client.Change {
	old, cfg = visible(c, old), visible(c, cfg)
	return append([]client.Change{}, config.Diff(old.WithoutSecrets(nil), cfg.WithoutSecrets(old))...)
}
