package architecture

import (
	"regexp"
	"strings"
	"testing"
)

var namesSource = regexp.MustCompile(`\bfitness\.(Source|Prepare|Validate|Start|Check|Gateway|Claim|Probe|Copy|Files|Update)\b`)

// A caller with its own list of sources would miss the next kind of evidence.
func TestOnlyFitnessSelectsEvidence(t *testing.T) {
	if !namesSource.MatchString("e.Source == fitness.Probe") {
		t.Fatal("the pattern misses a source")
	}
	for path, text := range read(t, moduleRoot(t), ".go") {
		if found := namesSource.FindString(text); found != "" && !strings.HasSuffix(path, "_test.go") {
			t.Errorf("%s names %s: ask a question of internal/policy/fitness/questions.go", path, found)
		}
	}
}
