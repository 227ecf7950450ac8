package cibtest

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/config"
	"linuxha/internal/scheduler/rehearsal"
)

// TestAdoptedRandom: what random configurations become in our language is accepted,
// is printed the same again, and is decided as they are.
func TestAdoptedRandom(t *testing.T) {
	for seed := range uint64(150) {
		c := Generate(seed, Limits{8, 30})
		if c.Features["monitors-alike"] {
			continue // a person has to choose between them
		}
		doc, err := cib.Parse(string(c.Document.Bytes()), cib.Options{})
		if err != nil {
			t.Fatal(err)
		}
		text, remarks := config.Adopt(&doc.Config, "c")
		adopted, err := config.Parse(config.Source{Name: "adopted.hcl", Text: text})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
			continue
		}
		if d := cmp.Diff(string(text), string(config.Format(adopted))); d != "" {
			t.Errorf("seed %d is printed in another way:\n%s", seed, d)
		}
		for i := range adopted.Nodes { // the status knows nodes by their ids
			adopted.Nodes[i].ID = doc.Config.Nodes[i].ID
		}
		if len(adopted.FenceDevices()) == 0 {
			adopted.Origin = cluster.OriginCIB // what that means differs on purpose
		}
		if slices.ContainsFunc(remarks, func(r config.Remark) bool { return strings.HasPrefix(r.Text, "a systemd unit's own timeouts") }) {
			pacemakers := cluster.AttrSet{Score: -1, Pairs: []cluster.NVPair{{Name: "timeout", Value: "20s"}}} // so do these
			adopted.OperationDefaults = append(adopted.OperationDefaults, pacemakers)
		}
		var want, got bytes.Buffer
		if err := rehearsal.WriteJudge(&want, &doc.Config, &doc.Status, moment); err != nil {
			t.Fatal(err)
		}
		if err := rehearsal.WriteJudge(&got, adopted, &doc.Status, moment); err != nil {
			t.Fatal(err)
		}
		if want.String() != got.String() {
			t.Errorf("seed %d, with remarks %v:\n%s", seed, remarks, cmp.Diff(want.String(), got.String()))
		}
	}
}
