package cli

import (
	"bytes"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// TestScreen: whatever the text is cut into, only what is text and our own colours arrive.
func TestScreen(t *testing.T) {
	text := "\x1b[31mfäiled\x1b[0m\tby \x1b]0;TITLE\a\x1b[2J\x1b[8mhidden\rx\u009b2J \u202etxt.exe\n" + newPage + "\xff\x9b"
	for _, x := range []struct {
		terminal bool
		want     string
	}{
		{true, "\x1b[31mfäiled\x1b[0m\tby ]0;TITLE[2J[8mhiddenx2J txt.exe\n[H[2J\uFFFD\uFFFD"},
		{false, "\x1b[31mfäiled\x1b[0m\tby ]0;TITLE[2J[8mhiddenx\u009b2J \u202etxt.exe\n[H[2J\xff\x9b"},
	} {
		for size := 1; size <= len(text); size++ {
			var got bytes.Buffer
			s := &screen{file: &got, terminal: x.terminal}
			for rest := []byte(text); len(rest) > 0; rest = rest[min(size, len(rest)):] {
				part := rest[:min(size, len(rest))]
				if n, err := s.Write(part); n != len(part) || err != nil {
					t.Fatal(n, err)
				}
			}
			if got.String() != x.want {
				t.Fatalf("terminal %v, %d bytes at once:\n%q, not\n%q", x.terminal, size, got.String(), x.want)
			}
		}
	}
}

func TestAnEventIsOneLine(t *testing.T) {
	var out strings.Builder
	printEvent(&out, style{}, &cluster.Event{Text: "fäiled\n12:00 forged\x1b[32m"}, "node")
	if want := `fäiled\n12:00 forged\x1b[32m` + "\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q, want it to end in %q", &out, want)
	}
}
