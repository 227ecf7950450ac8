// Package replay tests that this version applies the logs of released versions as those did, so that
// the nodes of a cluster agree during an upgrade. scripts/record-release makes the recordings.
package replay

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ulikunitz/xz"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/cluster/history/timeline"
)

// step is one recorded call of State.Apply. From and To name states.
type step struct {
	From, To string
	Snapshot json.RawMessage // of From, unless an earlier step has led there
	Index    uint64
	Entry    *cluster.Entry
	Want     string // the digest of To
}

// recordings are the files in testdata. That of a release has its own tests and simulator.
// The cases are those of cases_test.go.in, which reach parts of Apply that the others miss.
var recordings = []struct {
	name       string
	hasFacts   bool
	leastSteps int
}{
	{"0.4", false, 3000},
	{"0.5", false, 3000},
	{"0.6", true, 3000},
	{"0.7", true, 3000},
	{"0.8", true, 3000},
	{"0.8-cases", true, 300},
}

func TestReleasedLogsGiveTheSameState(t *testing.T) {
	for _, r := range recordings {
		t.Run(r.name, func(t *testing.T) {
			digest := digestBeforeFacts
			if r.hasFacts {
				digest = digestWithFacts
			}
			states, steps := map[string]*cluster.State{}, 0
			for recording := json.NewDecoder(open(t, r.name+".jsonl.xz")); recording.More(); steps++ {
				var x step
				if err := recording.Decode(&x); err != nil {
					t.Fatal(err)
				}
				s := states[x.From]
				if x.Snapshot == nil && steps%10 == 0 { // as after a restart of the daemon
					x.Snapshot, _ = cluster.EncodeState(s)
				}
				if x.Snapshot != nil {
					s = decode(t, x.Snapshot)
					states[x.From] = s
				}
				next, _ := history.Apply(s, x.Index, x.Entry)
				if states[x.To] = next; digest(*next) != x.Want || next.Chronicle.Skipped != s.Chronicle.Skipped {
					entry, _ := json.Marshal(x.Entry)
					t.Fatalf("line %d, format %d: another state follows from %s (history: %v)", steps+1, s.FormatInUse(), entry, next.Chronicle.Skipped)
				}
				if r.hasFacts { // the recorder sees Apply without the history, and decodes each state anew
					next.Chronicle = s.Chronicle
					next.DeriveFacts()
				}
			}
			if steps < r.leastSteps {
				t.Errorf("the recording has only %d steps", steps)
			}
		})
	}
}

// The file has the last snapshots of some recorded runs, each with what version 0.5 reported for it.
func TestAReleasedSnapshotGivesTheSameAvailability(t *testing.T) {
	var cases []struct {
		Snapshot, Availability json.RawMessage
		Now                    time.Time
	}
	if err := json.NewDecoder(open(t, "0.5-availability.json.xz")).Decode(&cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for i, c := range cases {
		got, _ := json.Marshal(timeline.Availabilities(decode(t, c.Snapshot), time.Time{}, c.Now, time.Time{}))
		if !bytes.Equal(got, c.Availability) {
			t.Errorf("case %d:\n%s\nwant\n%s", i, got, c.Availability)
		}
	}
}

// digestWithFacts covers the state without its events and history.
func digestWithFacts(s cluster.State) string {
	s.Events, s.Chronicle = nil, cluster.Chronicle{}
	return hash(s)
}

// digestBeforeFacts is for releases that stored no facts. It covers only those that Apply reads.
func digestBeforeFacts(s cluster.State) string {
	serving := map[string]any{}
	for _, f := range s.Facts.Services {
		serving[f.Name] = f.On
	}
	if d := s.OpenDrill(); d != nil {
		serving[""] = []any{d.ID, d.To}
	}
	s.Events, s.Chronicle, s.Facts = nil, cluster.Chronicle{}, cluster.Facts{}
	return hash([]any{s, serving})
}

func hash(v any) string {
	data, _ := json.Marshal(v)
	return fmt.Sprintf("%.6x", sha256.Sum256(data))
}

func decode(t *testing.T, snapshot []byte) *cluster.State {
	t.Helper()
	s, err := cluster.DecodeState(snapshot, cluster.Format)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func open(t *testing.T, name string) io.Reader {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	r, err := xz.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return r
}
