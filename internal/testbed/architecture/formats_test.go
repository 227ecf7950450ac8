package architecture

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

var bareFormat = regexp.MustCompile(`(Format(InUse|Known)\(\)|\.Format) [<>]=? [1-9]`)

// A bare number does not show which feature waits for the format, so nobody can check it.
func TestFormatsAreNamed(t *testing.T) {
	if !bareFormat.MatchString("if s.FormatInUse() >= 4 {") {
		t.Fatal("the pattern misses a bare number")
	}
	for path, text := range read(t, moduleRoot(t), ".go") {
		if found := bareFormat.FindString(text); found != "" && !strings.HasSuffix(path, "_test.go") {
			t.Errorf("%s has %q: use a constant from internal/cluster/format.go", path, found)
		}
	}
}

func TestFormatsAreDocumented(t *testing.T) {
	const page = "docs/internals/PROTOCOL.md"
	_, versions, _ := strings.Cut(read(t, moduleRoot(t), ".md")[page], "\n## Versions\n")
	versions, _, _ = strings.Cut(versions, "\n## ")
	for format := 1; format <= cluster.Format; format++ {
		if !strings.Contains(versions, fmt.Sprintf("\n| %d | ", format)) {
			t.Errorf("%s has no row for format %d under \"Versions\"", page, format)
		}
	}
}
