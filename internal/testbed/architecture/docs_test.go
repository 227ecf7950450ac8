package architecture

import (
	"io/fs"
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
	cited := map[string]string{"SAFETY": "docs/internals/SAFETY.md", "SCHEDULER": "internal/scheduler/SCHEDULER.md"}
	for file, text := range source {
		for _, m := range regexp.MustCompile(`(SAFETY|SCHEDULER)\.md (\d+)`).FindAllStringSubmatch(text, -1) {
			if !strings.Contains(pages[cited[m[1]]], "\n## "+m[2]+" ") {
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
