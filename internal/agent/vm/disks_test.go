package vm

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// withChain returns a definition with one disk, whose images are separated by blanks.
func withChain(chain, more string) string {
	images := strings.Fields(chain)
	text := fmt.Sprintf(`<domain><devices><disk type="file"><driver cache="none"/><target dev="vda"/>%s<source file=%q/>`, more, images[0])
	for _, image := range images[1:] {
		text += fmt.Sprintf(`<backingStore><source file=%q/>`, image)
	}
	return text + strings.Repeat("</backingStore>", len(images)-1) + "</disk></devices></domain>"
}

func TestTheImageOfTheNextStart(t *testing.T) {
	backups := "a,b"
	for i := range 3 * maxFormer {
		backups += fmt.Sprintf(",s%d b,b", i)
	}
	for _, c := range []struct{ name, history, more, file, want string }{
		{"a snapshot", "a,s a", "", "a", "s"},
		{"a snapshot from before the first look", "t s a", "", "a", "t"},
		{"a merged snapshot", "a,s a,a", "", "a", "a"},
		{"a merged snapshot that the file names", "s a,a", "", "s", "a"},
		{"a block copy and a restart", "a,b,restart,b", "", "a", "b"},
		{"a block copy and many backups", backups, "", "a", "b"},
		{"an edit of the file", "a,s a", "", "new", "new"},
		{"an edit that is undone after a restart", "a,restart,b", "", "a", "a"},
		{"a transient disk", "s a", "<transient/>", "a", "a"},
		{"a changed medium", "a,b", "<readonly/>", "a", "a"},
	} {
		var seen, recorded []cluster.GuestDisk
		for chain := range strings.SplitSeq(c.history, ",") {
			if chain == "restart" {
				seen = nil
				continue
			}
			seen, _ = currentDisks(withChain(chain, c.more), seen, recorded)
			recorded = seen
		}
		got, err := withCurrentDisks(withChain(c.file, c.more), recorded)
		if _, source, _ := strings.Cut(got, `<source file="`); err != nil || !strings.HasPrefix(source, c.want+`"`) || !strings.Contains(got, `cache="none"`) {
			t.Errorf("%s: got %s, %v; want %s", c.name, got, err, c.want)
		}
	}
}
