package settings

import (
	"slices"
	"strings"
	"testing"
)

func TestWords(t *testing.T) {
	for line, want := range map[string][]string{
		"":                        nil,
		"  a  b\tc\n":             {"a", "b", "c"},
		`a 'b c' "d \"e\" \x" ''`: {"a", "b c", `d "e" \x`, ""},
		`a\ b 'c'd"e"`:            {"a b", "cde"},
		`$HOME;|&`:                {"$HOME;|&"},
	} {
		if got, err := Words(line); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q, %v", line, got, err)
		}
	}
	for _, line := range []string{"'", `"a`, `a\`, "a\x00"} {
		if got, err := Words(line); err == nil {
			t.Errorf("%q passes as %q", line, got)
		}
	}
}

func FuzzWords(f *testing.F) {
	for _, seed := range []string{"", "a 'b c' \"d\\\"\" \\e", "'", "\\", "a\x00b", "\xff\xfe"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		words, err := Words(line)
		if err != nil {
			return
		}
		// Quoted again, the words come back.
		var quoted []string
		for _, w := range words {
			quoted = append(quoted, "'"+strings.ReplaceAll(w, "'", `'\''`)+"'")
		}
		again, err := Words(strings.Join(quoted, " "))
		if err != nil || !slices.Equal(again, words) {
			t.Errorf("%q: %q, then %q (%v)", line, words, again, err)
		}
	})
}
