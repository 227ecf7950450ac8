package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// editable returns the running configuration for an editor, and what identifies it. What
// commands and agents set is no part of either.
func editable(state *cluster.State) (*config.Masked, string) {
	written := config.OfFiles(&state.Config)
	return config.Mask(written, written.WithoutSecrets(nil)), hashOf(config.Format(written))
}

func (s *server) draft(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	if callerOf(r).Role != cluster.Admin {
		answer(w, http.StatusOK, Draft{Text: string(config.Format(visible(callerOf(r), config.OfFiles(&state.Config))))})
		return
	}
	masked, of := editable(state)
	answer(w, http.StatusOK, Draft{Text: masked.Text, Of: of})
}

func readDraft(d *Draft, state *cluster.State) (*config.Document, error) {
	if d == nil {
		return nil, refusal(cluster.RefusedInvalid, "apply needs a draft")
	}
	source := config.Source{Name: "cluster.hcl", Text: []byte(d.Text)}
	if masked, of := editable(state); d.Of == of {
		source.Text = []byte(masked.Unmask(d.Text))
	} else if d.Of != "" {
		return nil, refusal(cluster.RefusedConflict, "somebody has applied another configuration since you began: merge that into your draft")
	}
	if err := config.CheckMarks(source); err != nil {
		return nil, err
	}
	return config.Read(source)
}

// readFormer reads a revision that this node has kept, or with back 1 the one before it.
func (s *server) readFormer(revision string, back int) (*config.Document, error) {
	kept, err := s.History()
	if err != nil {
		return nil, &Refusal{Text: err.Error()}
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
			return nil, &Refusal{Text: err.Error()}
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
func differenceFor(c Caller, old, cfg *cluster.Config) []Change {
	old, cfg = visible(c, old), visible(c, cfg)
	return append([]Change{}, config.Diff(old.WithoutSecrets(nil), cfg.WithoutSecrets(old))...)
}

// replacement is the request that applies a draft, or goes back to a revision.
func (s *server) replacement(state *cluster.State, o *Order) (req Request, doc *config.Document, err error) {
	change := &cluster.ConfigChange{Base: state.Revision}
	if o.Do == "apply" {
		doc, err = readDraft(o.Draft, state)
	} else {
		doc, err = s.readFormer(fmt.Sprint(o.Revision), 0)
		change.Note = fmt.Sprint("back to revision ", o.Revision)
	}
	if err != nil {
		return req, nil, err
	}
	if o.Do == "rollback" { // revisions of earlier versions have them
		doc.Config = config.WithoutAgentRecords(doc.Config)
	}
	running, cfg := config.Editable(&state.Config), doc.Config
	config.KeepClusterBlock(running, cfg)
	switch {
	case cfg.Name != running.Name:
		return req, nil, refusal(cluster.RefusedInvalid, "this is for the cluster %q, but here is %q", cfg.Name, running.Name)
	case o.For != 0:
		change.Trial = &cluster.TrialChange{Within: o.For}
	case state.Trial != nil:
		return req, nil, refusal(cluster.RefusedConflict, "what %s has applied is not confirmed yet: first confirm it or take it back", state.Trial.By)
	}
	cfg.Origin = running.Origin
	for _, r := range config.KeepAgentRecords(running, cfg) {
		if r.Outcome != config.RecordKept || r.Ignored != "" {
			doc.Warnings = append(doc.Warnings, doc.Locate(r.Problem()))
		}
	}
	config.KeepByHand(running, cfg)
	change.Config = *cfg
	return Request{AllowRemoval: o.AllowRemoval, Commands: []cluster.Command{{Config: change}}}, doc, nil
}
