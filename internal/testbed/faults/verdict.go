package faults

import (
	"cmp"
	_ "embed"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/judge"
)

//go:embed known_gaps.txt
var knownGaps string

var isStrict = flag.Bool("strict", false, "ignore known_gaps.txt, and repeat no trial")

// verdict collects the findings of a row's trials, and compares them with its limits.
type verdict struct {
	row         string
	limits      judge.Limits
	findings    []judge.Finding
	isJudged    bool // false if all trials were skipped
	repetitions int
}

func newVerdict(row string, byDesign judge.Limits) *verdict {
	gaps, err := judge.ParseLimits(knownGaps)
	if err != nil {
		panic("known_gaps.txt: " + err.Error())
	}
	if *isStrict {
		gaps = nil
	}
	return &verdict{row: row, limits: slices.Concat(byDesign, gaps[row])}
}

// try runs a trial as a subtest, and once more if announce asks for that.
func (v *verdict) try(t *testing.T, name string, trial func(*testing.T) *operator) {
	v.repetitions = 0
	for mustRun := true; mustRun; {
		mustRun = false
		t.Run(name, func(t *testing.T) { mustRun = v.announce(trial(t)) })
	}
}

// announce judges the record, and fails the test for each finding that is no limit. If the observer was
// late, it asks for one repetition instead.
func (v *verdict) announce(o *operator) (mustRepeat bool) {
	o.must(o.ReadHistory(o.t.Context()))
	findings := judge.Judge(&o.Record)
	o.isJudged = true
	o.t.Logf("timeline:\n%s", o.Timeline())
	defer o.saveRecord()

	isNew := func(f judge.Finding) bool { return !v.limits.Allow(f) }
	isDoubtful := o.WasLate() && slices.ContainsFunc(findings, isNew)
	if isDoubtful && v.mayRepeat() {
		o.t.Logf("the observer was %v late, so the trial is repeated: %v", o.Late, findings)
		v.repetitions++
		return true
	}
	for _, f := range findings {
		if isNew(f) {
			o.t.Errorf("%s %v", v.row, f)
		} else {
			o.t.Logf("known: %s %v", v.row, f)
		}
	}
	v.findings, v.isJudged = append(v.findings, findings...), true
	return false
}

func (v *verdict) mayRepeat() bool { return v.repetitions == 0 && !*isStrict }

// requireLimits fails a row that has kept a rule which it is known to break.
func (v *verdict) requireLimits(t *testing.T) {
	if t.Failed() || !v.isJudged {
		return
	}
	for _, limit := range v.limits.Repaired(v.findings) {
		t.Errorf("%s %s: this holds now, so remove it from known_gaps.txt or from the row's Limit", v.row, limit.Name)
	}
}

// RecordsDir returns where records are saved: those of failed trials, or all if HA_RECORDS names it.
func RecordsDir() string {
	return cmp.Or(os.Getenv("HA_RECORDS"), filepath.Join(os.TempDir(), "ha-records"))
}

func (o *operator) saveRecord() {
	if os.Getenv("HA_RECORDS") == "" && !o.t.Failed() {
		return
	}
	path := filepath.Join(RecordsDir(), strings.ReplaceAll(o.t.Name(), "/", "_")+".json")
	o.must(os.MkdirAll(RecordsDir(), 0o755))
	o.must(o.Save(path))
	o.t.Logf("to judge the record again: make judge RECORDS=%s", path)
}
