package architecture

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestDocsNameWhatExists: every test, file and link that the manual names exists,
// every section that the code cites, too, and DESIGN.md has each layer.
func TestDocsNameWhatExists(t *testing.T) {
	root := moduleRoot(t)
	source := read(t, root, ".go")
	pages := read(t, root, ".md")
	if len(source) == 0 || len(pages) == 0 {
		t.Fatal("found no source or no docs")
	}
	tests := map[string]bool{}
	for _, text := range source {
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllStringSubmatch(text, -1) {
			tests[m[1]] = true
		}
	}
	for page, text := range pages {
		for _, missing := range missingIn(root, page, text, tests) {
			t.Errorf("%s names %s, which does not exist", page, missing)
		}
	}
	for file, text := range source {
		for _, m := range regexp.MustCompile(`SCHEDULER\.md (\d+)`).FindAllStringSubmatch(text, -1) {
			if !strings.Contains(pages["internal/scheduler/SCHEDULER.md"], "\n## "+m[1]+" ") {
				t.Errorf("%s cites %s, which does not exist", file, m[0])
			}
		}
	}
	for _, name := range layers {
		if !strings.Contains(pages["docs/internals/DESIGN.md"], "`"+name+"`") {
			t.Errorf("docs/internals/DESIGN.md does not say what internal/%s is for", name)
		}
	}
}

const safetyPage = "docs/internals/SAFETY.md"

// A citation has one or more anchors. One with a number matches too, so that it is reported.
var safetyCitation = regexp.MustCompile(`SAFETY\.md( \d+|#[\w-]+(?:(?:, | and )#[\w-]+)*)`)

// Code and pages cite a safety rule by the anchor of its heading, and a file of mutations has that name.
func TestCitedSafetyRulesExist(t *testing.T) {
	root := moduleRoot(t)
	texts := read(t, root, ".md")
	anchors := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^##+ (.*)`).FindAllStringSubmatch(texts[safetyPage], -1) {
		anchors["#"+strings.ReplaceAll(strings.ToLower(m[1]), " ", "-")] = true
	}
	check := func(file, anchor string) {
		if !anchors[anchor] {
			t.Errorf("%s cites the safety rule %q, but %s has no such heading", file, anchor, safetyPage)
		}
	}
	for _, m := range regexp.MustCompile(`\]\((#[^)]*)\)`).FindAllStringSubmatch(texts[safetyPage], -1) {
		check(safetyPage, m[1])
	}
	maps.Copy(texts, read(t, root, ".go"))
	maps.Copy(texts, read(t, root, ".txt"))
	for file, text := range texts {
		if name, isMutation := strings.CutPrefix(file, "internal/testbed/mutation/rules/"); isMutation {
			check(file, "#"+strings.TrimSuffix(name, ".txt"))
		}
		for _, m := range safetyCitation.FindAllStringSubmatch(text, -1) {
			for _, anchor := range regexp.MustCompile(`#[\w-]+|\d+`).FindAllString(m[1], -1) {
				check(file, anchor)
			}
		}
	}
}

// The tables of invariants name the methods that enforce them.
func TestEnforcingFunctionsExist(t *testing.T) {
	root := moduleRoot(t)
	methods := map[string]bool{}
	declaration := regexp.MustCompile(`(?m)^func \(\w+ \*?(\w+)\) (\w+)\(`)
	for _, text := range read(t, root, ".go") {
		for _, m := range declaration.FindAllStringSubmatch(text, -1) {
			methods[m[1]+"."+m[2]] = true
		}
	}
	invariants, _, _ := strings.Cut(read(t, root, ".md")[safetyPage], "\n## The assumptions")
	named := regexp.MustCompile("\\| `(\\w+\\.\\w+)` \\|").FindAllStringSubmatch(invariants, -1)
	if len(named) == 0 {
		t.Fatalf("%s names no function", safetyPage)
	}
	for _, m := range named {
		if !methods[m[1]] {
			t.Errorf("%s names %s, which does not exist", safetyPage, m[1])
		}
	}
}

// TestDocsCheckerSeesWhatIsMissing proves that the check can fail.
func TestDocsCheckerSeesWhatIsMissing(t *testing.T) {
	text := "`TestGone` `TestHere/a case` `internal/gone` `internal/testbed/architecture` [a](GONE.md) [b](start/HOWTO.md#x) [c](https://example.org/x)\n"
	got := missingIn(moduleRoot(t), "docs/X.md", text, map[string]bool{"TestHere": true})
	if want := []string{"TestGone", "internal/gone", "GONE.md"}; !slices.Equal(got, want) {
		t.Errorf("missing: %q, want %q", got, want)
	}
}

var (
	testName = regexp.MustCompile(`\bTest[A-Z]\w+`)
	path     = regexp.MustCompile(`\b(?:internal|docs|scripts)/[\w./-]*\w`)
	link     = regexp.MustCompile(`\]\(([^)#:]+)(?:#[^)]*)?\)`)
)

// missingIn returns what a page names and the repository does not have.
func missingIn(root, page, text string, tests map[string]bool) (missing []string) {
	exists := func(elements ...string) bool {
		_, err := os.Stat(filepath.Join(append([]string{root}, elements...)...))
		return err == nil
	}
	for _, name := range testName.FindAllString(text, -1) {
		if !tests[name] {
			missing = append(missing, name)
		}
	}
	for _, name := range path.FindAllString(text, -1) {
		if !exists(name) && !exists(filepath.Dir(page), name) {
			missing = append(missing, name)
		}
	}
	for _, m := range link.FindAllStringSubmatch(text, -1) {
		if !exists(filepath.Dir(page), m[1]) {
			missing = append(missing, m[1])
		}
	}
	return missing
}

// read returns the repository's files with an extension, by their path.
func read(t *testing.T, root, extension string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (entry.Name() == ".git" || entry.Name() == "testdata" || entry.Name() == "bin" || entry.Name() == "node_modules") {
			return filepath.SkipDir
		}
		if !entry.Type().IsRegular() || filepath.Ext(path) != extension {
			return nil
		}
		data, err := os.ReadFile(path)
		name, _ := filepath.Rel(root, path)
		files[filepath.ToSlash(name)] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
