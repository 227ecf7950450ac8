package keys

import (
	"strings"
	"testing"
)

// FuzzParseToken: only a whole token is accepted.
func FuzzParseToken(f *testing.F) {
	whole := Token{secret: [secretSize]byte{1, 2}, pin: [pinSize]byte{3}}.String()
	f.Add(whole)
	f.Add(" " + whole + "\n")
	f.Add(whole[:len(whole)-1])
	f.Add(tokenPrefix + "a" + strings.Repeat("\n", len(whole)-len(tokenPrefix)-2) + "a")
	f.Add(whole[:len(whole)-5] + "\xff0000")
	f.Fuzz(func(t *testing.T, text string) {
		token, err := ParseToken(text)
		if err != nil {
			return
		}
		// The last character has spare bits.
		if got, want := token.String(), strings.TrimSpace(text); got[:len(got)-1] != want[:len(want)-1] {
			t.Errorf("%q is read as %q", text, got)
		}
	})
}
