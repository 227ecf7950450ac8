package cli

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"linuxha/internal/config"
)

func TestHintForStatusOfAGroup(t *testing.T) {
	for _, group := range []string{"cluster", "resource", "node", "quorum"} {
		if err := unknownCommand(newRoot(), []string{group, "status"}); err == nil || !strings.Contains(err.Error(), "'ha status'") {
			t.Errorf("%s: %v", group, err)
		}
	}
}

func TestHintForSkippedSubdirectories(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{"a.hcl": {}, "db/x/b.hcl": {}, "doc/README": {}, ".old/a.hcl": {}}); err != nil {
		t.Fatal(err)
	}
	if files, skipped, err := configFiles("."); err != nil || len(files) != 1 || !slices.Equal(skipped, []string{"db"}) {
		t.Error(files, skipped, err)
	}
}

func TestDiffShowsAnAddedNode(t *testing.T) {
	var out strings.Builder
	printChanges(&out, styleOf(&out), []config.Change{{Kind: "node", Name: "a", What: "added", New: "node \"a\" {\n  standby = true\n}\n"}}, false)
	if !strings.Contains(out.String(), "standby = true") {
		t.Error(out.String())
	}
}

func TestDiffKeepsBracesWithTheirMaps(t *testing.T) {
	got := lineDiff("c = {\nz\n}\n", "a = {\nx\n}\nb = {\ny\n}\nc = {\nz\n}\n")
	if strings.Join(got, "") != "+a = {+x+}+b = {+y+}" {
		t.Error(got)
	}
}
