package top

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
)

// example is a cluster in which every name and message holds text.
func example(text string, resources int) *model {
	m := &model{now: time.Now(), columns: 80, rows: 24}
	mend := &report.Mend{Command: text}
	trouble := client.Trouble{Level: client.LevelDegraded, Text: "verdict " + text, Detail: text, Mend: mend}
	m.present = present{
		heard: m.now,
		status: &client.Status{Cluster: text, Node: text, Quorate: true, Index: 1,
			Nodes: []client.Node{{Name: text, State: "online", Reason: text}}, Failures: []client.Failure{{Resource: "r0", Outcome: text}}},
		events: []cluster.Event{{Text: text, Resource: "r0", Details: map[string]string{text: text}}},
	}
	for i := range resources {
		m.status.Resources = append(m.status.Resources, client.Resource{ID: fmt.Sprint("r", i), Agent: text, State: "started", Managed: true, On: []client.Instance{{Node: text}}})
	}
	m.ready.set(&client.Readiness{Report: report.Report{Singles: []report.Scenario{{Faults: []report.Fault{"node:a"}, Text: text,
		Effects: []report.Effect{{Service: "r0", Outcome: report.Moves, Outage: time.Second, Why: text, Mend: mend}}}}}}, 1, nil)
	m.verdict.set(&client.Verdict{Trouble: trouble, Others: []client.Trouble{trouble}}, 1, nil)
	m.why.resource = "r0"
	m.why.set(&client.Explanation{Placement: []string{text}, OtherNodes: []string{text}}, 1, nil)
	m.past.set(&timeline.Timeline{Outages: []timeline.Outage{{Service: text, Why: text}}, Failovers: []timeline.Failover{{Stages: []timeline.Stage{{Text: text, Took: time.Hour}}}}}, 1, nil)
	return m
}

// withServices adds what a daemon of 0.8 reports: a headline, and a service for each resource.
func withServices(m *model, text string) *model {
	m.status.Headline = text
	for _, r := range m.status.Resources {
		m.status.NamedServices = append(m.status.NamedServices, client.NamedService{
			Name: r.ID, Resources: []string{r.ID}, State: client.StateDown, Summary: text, Remedy: text, NeedsAction: true, Addresses: []string{text},
		})
	}
	return m
}

func expect(t *testing.T, m *model, typed, want, not string) {
	t.Helper()
	keys, _ := decode(typed)
	for _, k := range keys {
		m.press(k)
	}
	if screen := fmt.Sprintf("%q", m.frame()); !strings.Contains(screen, want) || strings.Contains(screen, not) {
		t.Errorf("after %q, want %q and not %q:\n%s", typed, want, not, screen)
	}
}

func TestFramesFitAndTextStaysText(t *testing.T) {
	const hostile = "\x1b]0;x\a\x1b[31m\u009b2J\x9b\r\n\u202e日本e\u0301"
	keys := []key{"1", "2", "3", "4", "5", "6", "\r", "\r", "/", "?", "日", "\x7f", keyEscape, keyEscape, keyDown, keyEnd, keyPageUp}
	rng := rand.New(rand.NewPCG(1, 1))
	long := strings.Repeat(hostile, 30)
	models := []*model{
		example(hostile, 3), example(long, 40), withServices(example(hostile, 3), hostile), withServices(example(long, 40), long),
		{present: present{status: &client.Status{}}},
	}
	for _, m := range models {
		for range 600 {
			m.columns, m.rows = 1+rng.IntN(200), 1+rng.IntN(50)
			if m.lost = nil; rng.IntN(10) == 0 {
				m.lost = errors.New(hostile)
			}
			m.press(keys[rng.IntN(len(keys))])
			frame := m.frame()
			if len(frame) != m.rows {
				t.Fatalf("%d lines on %d rows", len(frame), m.rows)
			}
			for _, l := range frame {
				if len(ascii(l.String())) != m.columns || strings.ContainsFunc(l.String(), func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Cf) }) {
					t.Fatalf("on %d columns: %q", m.columns, l)
				}
			}
		}
	}
}

func TestAThousandResources(t *testing.T) {
	m := example("a", 1000)
	expect(t, m, "\x1b[F", "> r999", "r0")
	m.status.Level, m.status.Problems = client.LevelFailing, []client.Warning{{Object: "r500", Severity: "error"}}
	expect(t, m, "", "> r999", "r500")
	expect(t, m, "g", "> r500", "r999")
	expect(t, m, "/R77 started\rj", "2 of 11", "r500")
	expect(t, m, "\r", "r770 (a)", "r771")
	m.status.Resources = m.status.Resources[:100]
	expect(t, m, "", "no longer in the list", "r77")
}

func TestThePastIsNotShownAsThePresent(t *testing.T) {
	m := example("a", 1)
	expect(t, m, "", " down 1.0 s", "NOT LIVE")
	m.status.Index++
	expect(t, m, "", "(down 1.0 s)", "NOT LIVE")
	m.status.Quorate = false
	expect(t, m, "", "no quorum", "down ")
	expect(t, m, "5", "Nothing is recorded", "NOT LIVE")
	m.now = m.now.Add(liveTime)
	expect(t, m, "", "NOT LIVE", "verdict")
}

func TestAWarningEndsAGoodVerdict(t *testing.T) {
	m := example("a", 1)
	m.verdict.set(&client.Verdict{Trouble: client.Trouble{Level: client.LevelOK, Text: "all is well"}}, 1, nil)
	expect(t, m, "", "all is well", "is lost")
	m.status.Problems = []client.Warning{{Code: "node-lost", Text: "b is lost"}}
	expect(t, m, "", "b is lost", "all is well")
}

func TestAConfirmationIsNotShownWithoutItsCondition(t *testing.T) {
	m := example("a", 1)
	m.status.Level = client.LevelFailing
	m.verdict.set(&client.Verdict{Trouble: client.Trouble{
		Level: client.LevelFailing, Text: "b is lost", Detail: strings.Repeat("fencing has failed; ", 9) + "verify that it is off",
		Mend: &report.Mend{Command: "ha fence confirm b", Order: "fence-confirm"},
	}}, 1, nil)
	expect(t, m, "", "(key 6)", "ha fence confirm")
	expect(t, m, "6\r", "verify that it is off", "NOT LIVE")
	expect(t, m, "", "ha fence confirm b", "NOT LIVE")
}

func TestManyStartsDoNotHideTheirCause(t *testing.T) {
	m := example("a", 1)
	m.events = append([]cluster.Event{{Text: "b is lost"}}, slices.Repeat([]cluster.Event{{Kind: "resource", Severity: "info"}}, 300)...)
	expect(t, m, "", "b is lost", "298 more")
	expect(t, m, "", "299 more", "298 more")
}

func TestKeysThatArriveInPieces(t *testing.T) {
	var all, keys []key
	rest := ""
	for _, b := range []byte("\x1b[A\x1bOBä\x1b[1;5q\x1b[6~\x1bq") {
		keys, rest = decode(rest + string([]byte{b}))
		all = append(all, keys...)
	}
	if want := []key{keyUp, keyDown, "ä", keyPageDown, keyEscape, "q"}; !slices.Equal(all, want) || rest != "" {
		t.Errorf("%q and %q, want %q", all, rest, want)
	}
}

func TestAnUnknownTimeIsLeftOut(t *testing.T) {
	m := example("a", 1)
	expect(t, m, "2", "FOR", "days")
	expect(t, m, "\r", "online, version", "since")
}

func TestAnExplanationIsShownOnlyForItsResource(t *testing.T) {
	m := example("a", 2)
	m.why.value.Placement = []string{"r0 runs on a."}
	expect(t, m, "\r", "r0 runs on a.", "Querying")
	expect(t, m, "1j\r", "Querying", "r0 runs on a.")
}
