package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// history lists the configurations that this node has kept.
func (s *server) history(w http.ResponseWriter, r *http.Request) {
	kept, err := s.History()
	if err != nil {
		refuse(w, &client.Refusal{Text: err.Error()})
		return
	}
	kept = visible(callerOf(r), append([]client.Former{}, kept...)) // first, as a note of one word would not be redacted
	for i := range kept {
		kept[i].By, kept[i].Note, _ = cluster.DecodeConfigEvent(kept[i].Change)
	}
	answer(w, http.StatusOK, kept)
}

func (s *server) revision(w http.ResponseWriter, r *http.Request) {
	f, err := s.former(r.PathValue("revision"), 0)
	answerUnless(w, f, err)
}

// former returns a kept revision with its text, or with back 1 the one before it. Before the
// oldest there is none.
func (s *server) former(revision string, back int) (*client.Former, error) {
	kept, err := s.History()
	if err != nil {
		return nil, &client.Refusal{Text: err.Error()}
	}
	for i, f := range slices.Backward(kept) {
		if fmt.Sprint(f.Revision) != revision {
			continue
		}
		if i < back {
			return nil, nil
		}
		f = kept[i-back]
		text, err := os.ReadFile(f.File)
		if err != nil {
			return nil, &client.Refusal{Text: err.Error()}
		}
		f.Text = string(text)
		return &f, nil
	}
	return nil, event.Refuse(cluster.RefusedNotFound, "this node does not have revision %.20s; 'ha config history' lists its revisions", revision)
}

func (s *server) readFormer(revision string, back int) (*config.Document, error) {
	f, err := s.former(revision, back)
	if f == nil {
		return config.NewDocument(&cluster.Config{}), err
	}
	return config.Read(config.Source{Name: "revision " + revision, Text: []byte(f.Text)})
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
