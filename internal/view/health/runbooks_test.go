package health

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestRunbooksAreTheHeadingsOfTheirPage(t *testing.T) {
	page, err := os.ReadFile(strings.Replace(runbookPage, "/usr/share/doc/linux-ha", "../../../docs", 1))
	if err != nil {
		t.Fatal(err)
	}
	var headings []runbook
	for _, m := range regexp.MustCompile(`(?m)^## (.*)$`).FindAllStringSubmatch(string(page), -1) {
		headings = append(headings, runbook(strings.ReplaceAll(strings.ToLower(m[1]), " ", "-")))
	}
	for _, k := range table {
		if k.runbook != "" && !slices.Contains(headings, k.runbook) {
			t.Errorf("%s names the runbook %s, which is no heading of the page", k.code, k.runbook)
		}
	}
	for _, heading := range headings {
		if !slices.ContainsFunc(table, func(k kind) bool { return k.runbook == heading }) {
			t.Errorf("no problem names the runbook %s", heading)
		}
	}
}

func TestWhichRunbookAProblemNames(t *testing.T) {
	for name, c := range map[string]struct {
		code  string
		found problem
		want  runbook
	}{
		"its own":                        {nodeLost, problem{}, hostIsDead},
		"a lost node as a warning":       {nodeLost, problem{severity: warning}, hostIsDead},
		"a symptom":                      {ServiceDown, problem{causedBy: Unhealthy}, checkFails},
		"a cause without a runbook":      {NoQuorum, problem{causedBy: twoHistories}, ""},
		"no quorum during a restart":     {NoQuorum, problem{severity: warning}, ""},
		"a start that awaits its checks": {Unhealthy, problem{severity: warning}, ""},
	} {
		p := kindOf(c.code).own([]problem{c.found})[0]
		if _, got, _ := strings.Cut(p.wire().Runbook, "#"); runbook(got) != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
