package golden

import (
	"os"
	"strings"
	"testing"
)

const (
	caseStart   = "\n== "
	answerStart = "\n----\n"
)

// Cases runs a table of cases in a text file, each as a subtest. Text before the first case is ignored.
//
//	== the name of the case
//	# A comment.
//	the situation, in any number of lines
//	----
//	the answer
//
// answer gets the lines of a situation without its comments. With update, Cases records the answers
// instead of comparing them, so that a change of behaviour shows as a diff of the file.
func Cases(t *testing.T, path string, update bool, answer func(t *testing.T, situation []string) string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sections := strings.Split(string(text), caseStart)
	if len(sections) == 1 {
		t.Fatalf("%s has no case", path)
	}
	for i := 1; i < len(sections); i++ {
		question, want, found := strings.Cut(sections[i], answerStart)
		name, situation, _ := strings.Cut(question, "\n")
		t.Run(name, func(t *testing.T) {
			if !found {
				t.Fatalf("%s: the case has no line ----", path)
			}
			got := strings.TrimSpace(answer(t, withoutComments(situation)))
			if update {
				sections[i] = question + answerStart + got + "\n"
			} else if got != strings.TrimSpace(want) {
				t.Errorf("%s:\n%s\n---- got\n%s\n---- want (-update records the new answer)\n%s", path, situation, got, want)
			}
		})
	}
	if update {
		if err := os.WriteFile(path, []byte(strings.Join(sections, caseStart)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func withoutComments(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}
