package cli

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	hclExample = regexp.MustCompile("(?sm)^```hcl\n(.*?)^```")
	// The first line of a block, such as: resource "vip" {
	hclBlock = regexp.MustCompile(`(?m)^[ \t]*[a-z_]+ "[^"]*" *\{|^[ \t]*(tiebreaker|defaults|locals) *\{`)
)

// TestManualExamples checks that every configuration example in the manual passes
// "ha config check" without a warning.
func TestManualExamples(t *testing.T) {
	root := filepath.Join("..", "..")
	manual := os.DirFS(root)
	pages := []string{"README.md"}
	err := fs.WalkDir(manual, "docs", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	read := func(page string) string {
		text, err := fs.ReadFile(manual, page)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}

	// The recipes that build on DRBD add a file to its configuration directory.
	const drbd = "docs/recipes/drbd.md"
	storage := hclExample.FindStringSubmatch(read(drbd))[1]

	// These pages build on 'ha protect' for a unit.
	protected := map[string]string{"docs/recipes/certbot.md": "nginx", "docs/start/application.md": "mariadb"}

	checked := 0
	for _, page := range pages {
		text := read(page)
		if stray := hclBlock.FindString(hclExample.ReplaceAllString(text, "")); stray != "" {
			t.Errorf("%s: %q is not checked; put it in a fenced hcl block", page, stray)
		}
		for _, at := range hclExample.FindAllStringSubmatchIndex(text, -1) {
			example := text[at[2]:at[3]]
			if strings.HasPrefix(example, "# cluster.d/") && !strings.Contains(example, "\ncluster ") {
				example += storage
			}
			if unit := protected[page]; unit != "" {
				example += fmt.Sprintf(`resource %q { agent = "systemd:%s" }`, unit, unit)
			}
			if err := checkExample(t, example); err != nil {
				t.Errorf("%s:%d: %v", page, 1+strings.Count(text[:at[0]], "\n"), err)
			}
			checked++
		}
	}
	if checked < 20 {
		t.Errorf("found only %d examples", checked)
	}
}

// checkExample returns the errors in a configuration, or else its first warning.
func checkExample(t *testing.T, text string) error {
	path := filepath.Join(t.TempDir(), "example.hcl")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	doc, err := checkConfig(path, variableFlags{})
	if err == nil && len(doc.Warnings) > 0 {
		return doc.Warnings[0]
	}
	return err
}
