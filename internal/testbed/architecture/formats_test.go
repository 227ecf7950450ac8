package architecture

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// releasedFormats are those that stored data can have.
var releasedFormats = []int{1, 2, 3, 4, 5, 6, 16, 17, 18, 19}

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

var featureFormat = regexp.MustCompile(`(Format\w+) += (\d+)`)

// features returns the format of each constant in format.go.
func features(t *testing.T) map[string]int {
	t.Helper()
	formats := map[string]int{}
	for _, m := range featureFormat.FindAllStringSubmatch(read(t, moduleRoot(t), ".go")["internal/cluster/format.go"], -1) {
		formats[m[1]], _ = strconv.Atoi(m[2])
	}
	if len(formats) == 0 {
		t.Fatal("the pattern finds no constant")
	}
	return formats
}

// The table of formats has a row for each one that stored data can have.
func TestFormatsAreDocumented(t *testing.T) {
	const page = "docs/internals/PROTOCOL.md"
	_, versions, _ := strings.Cut(read(t, moduleRoot(t), ".md")[page], "\n## Versions\n")
	versions, _, _ = strings.Cut(versions, "\n## ")
	for _, format := range append(slices.Clip(releasedFormats), cluster.Format) {
		if !strings.Contains(versions, fmt.Sprintf("\n| %d | ", format)) {
			t.Errorf("%s has no row for format %d under \"Versions\"", page, format)
		}
	}
}

// Each format is a behaviour that all later versions must keep, so a release adds at most one.
func TestAtMostOneFormatIsUnreleased(t *testing.T) {
	if next := slices.Max(releasedFormats) + 1; cluster.Format > next {
		t.Errorf("cluster.Format is %d, but %d is not released yet: change that one", cluster.Format, next)
	}
	for name, format := range features(t) {
		if format != cluster.Format && !slices.Contains(releasedFormats, format) {
			t.Errorf("%s is %d, which is neither released nor the newest", name, format)
		}
	}
}
