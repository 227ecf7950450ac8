package architecture

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	anchorLink = regexp.MustCompile(`\]\(([^)#:]*)#([^)]+)\)`)
	codeBlock  = regexp.MustCompile("(?ms)^```.*?^```")
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	// notInAnchor is what GitHub drops from a heading.
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
)

func anchorsOf(text string) (anchors []string) {
	for _, m := range heading.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		words := notInAnchor.ReplaceAllString(strings.ToLower(m[1]), "")
		anchors = append(anchors, strings.ReplaceAll(words, " ", "-"))
	}
	return anchors
}

// brokenAnchors returns the links of a page whose target lacks the heading.
func brokenAnchors(pages map[string]string, page string) (broken []string) {
	for _, m := range anchorLink.FindAllStringSubmatch(pages[page], -1) {
		target := page
		if m[1] != "" {
			target = filepath.Join(filepath.Dir(page), m[1])
		}
		if !slices.Contains(anchorsOf(pages[target]), m[2]) {
			broken = append(broken, m[1]+"#"+m[2])
		}
	}
	return broken
}

func TestDocsLinkToHeadingsThatExist(t *testing.T) {
	pages := read(t, moduleRoot(t), ".md")
	for page := range pages {
		for _, link := range brokenAnchors(pages, page) {
			t.Errorf("%s links to %s, which has no such heading", page, link)
		}
	}
}

func TestDocsCheckerSeesAMissingHeading(t *testing.T) {
	pages := map[string]string{
		"a/one.md": "# Top\n[1](#top) [2](../two.md#without-ha-now) [3](../two.md#comment) [4](#gone)",
		"two.md":   "## Without `ha`, now\n```sh\n# comment\n```\n",
	}
	if got, want := brokenAnchors(pages, "a/one.md"), []string{"../two.md#comment", "#gone"}; !slices.Equal(got, want) {
		t.Errorf("broken: %q, want %q", got, want)
	}
}
