package architecture

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	readsHistory = regexp.MustCompile(`\.(Events|Chronicle)\b`)
	readsFormat  = regexp.MustCompile(`\.Format(InUse|Known)?\b[^(]|\.Format[A-Z]`)
)

// deciders must give the same results without the events and the availability history, which expire.
var deciders = []string{"cluster", "policy", "core", "ops", "scheduler", "view/readiness", "view/status", "api/forecast", "daemon/spare"}

// Only these files of theirs name them: one writes the events, and one derives facts from older formats.
var historyFiles = []string{"internal/cluster/event.go", "internal/cluster/legacy.go"}

func TestFactsAreApartFromHistory(t *testing.T) {
	sources := read(t, moduleRoot(t), ".go")
	for _, path := range historyFiles {
		if !readsHistory.MatchString(sources[path]) {
			t.Errorf("the pattern finds no history in %s", path)
		}
	}
	if !readsFormat.MatchString(sources["internal/cluster/legacy.go"]) {
		t.Error("the pattern finds no comparison of formats")
	}
	for path, text := range sources {
		isHistory := inPackages(path, "cluster/history")
		switch {
		case strings.HasSuffix(path, "_test.go"), slices.Contains(historyFiles, path):
		case !isHistory && inPackages(path, deciders...) && readsHistory.MatchString(text):
			t.Errorf("%s reads %s: add what it needs to cluster.Facts", path, readsHistory.FindString(text))
		case isHistory && readsFormat.MatchString(text):
			t.Errorf("%s reads the format: the history is advisory, and has one behaviour for all", path)
		}
	}
}
