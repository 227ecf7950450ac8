package api

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Former is a configuration that a node has kept.
type Former struct {
	Time     time.Time `json:"time"`
	Revision uint64    `json:"revision"`
	Change   string    `json:"change"` // who made it, and why
	File     string    `json:"file"`
	Text     string    `json:"text,omitempty"` // only where this one was asked for
}

// history lists the configurations that this node has kept, or answers with one of them.
func (s *server) history(w http.ResponseWriter, r *http.Request) {
	kept, err := s.History()
	if err != nil {
		refuse(w, &Refusal{Text: err.Error()})
		return
	}
	revision := r.PathValue("revision")
	if revision == "" {
		answer(w, http.StatusOK, append([]Former{}, kept...))
		return
	}
	for _, f := range slices.Backward(kept) {
		if fmt.Sprint(f.Revision) != revision {
			continue
		}
		text, err := os.ReadFile(f.File)
		if err != nil {
			refuse(w, &Refusal{Text: err.Error()})
			return
		}
		f.Text = string(text)
		answer(w, http.StatusOK, f)
		return
	}
	refuse(w, &Refusal{Kind: cluster.RefusedNotFound, Text: fmt.Sprintf("this node has kept no revision %.20s; 'ha config history' lists those that it has", revision)})
}

// History lists the configurations that the node has kept, oldest first.
func (c *Client) History(ctx context.Context) (kept []Former, err error) {
	err = c.get(ctx, "/v1/config/history", &kept)
	return kept, err
}

// Former returns one of them with its text.
func (c *Client) Former(ctx context.Context, revision uint64) (*Former, error) {
	var f Former
	return &f, c.get(ctx, fmt.Sprint("/v1/config/history/", revision), &f)
}

// Concealed returns a configuration as a viewer sees it: without any value that might hold a secret.
func Concealed(cfg *cluster.Config) *cluster.Config { return concealed(cfg) }
