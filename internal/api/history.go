package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// history lists the configurations that this node has kept, or answers with one of them.
func (s *server) history(w http.ResponseWriter, r *http.Request) {
	kept, err := s.History()
	if err != nil {
		refuse(w, &client.Refusal{Text: err.Error()})
		return
	}
	revision := r.PathValue("revision")
	if revision == "" {
		answer(w, http.StatusOK, append([]client.Former{}, kept...))
		return
	}
	for _, f := range slices.Backward(kept) {
		if fmt.Sprint(f.Revision) != revision {
			continue
		}
		text, err := os.ReadFile(f.File)
		if err != nil {
			refuse(w, &client.Refusal{Text: err.Error()})
			return
		}
		f.Text = string(text)
		answer(w, http.StatusOK, f)
		return
	}
	refuse(w, &client.Refusal{Kind: cluster.RefusedNotFound, Text: fmt.Sprintf("this node has kept no revision %.20s; 'ha config history' lists those that it has", revision)})
}
