package vm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// withChain returns a definition with one disk, whose images are separated by blanks.
func withChain(chain, more string) string {
	images := strings.Fields(chain)
	if len(images) == 0 {
		return "<domain/>"
	}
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
		{"a detached disk", "a,s a,,", "", "a", "s"},
		{"a disk that one start has left out", "a,b,restart,", "", "a", "b"},
		{"a disk that is attached again", "a,b,,b", "", "a", "b"},
		{"another disk in the place of a detached one", "a,s a,,other", "", "a", "s"},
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

func TestTwoDisksNeverGetOneImage(t *testing.T) {
	recorded, _ := currentDisks(withChain("top middle base", ""), nil, nil)
	for _, second := range []string{"top", "middle"} {
		both := strings.Replace(withChain("base", "")+withChain(second, ""), "</devices></domain><domain><devices>", "", 1)
		if got, err := withCurrentDisks(both, recorded); err != nil || strings.Count(got, `"top"`) != 1 {
			t.Errorf("got %s, %v", got, err)
		}
	}
}

func TestDisksAreKeptUntilTheyAreRecorded(t *testing.T) {
	f := newFixture(t)
	f.daemon.SetQuorate(false)
	disks, _ := currentDisks(withChain("overlay base", ""), nil, nil)
	process, ended := f.process(f.uuid)
	f.expect("probe", cluster.CodeOK, f.definition())
	f.must(process.Kill())
	<-ended
	f.agent.amend(f.agent.guest("mail"), func(rec *record) { rec.Disks = disks })
	unrecorded := func() bool { return f.agent.Conditions()["mail"].DisksUnrecorded }
	check := func(when string, want bool) {
		if got, err := f.agent.complete(f.uuid, withChain("base", "")); !strings.Contains(got, "overlay") || unrecorded() != want {
			t.Fatalf("%s: unrecorded is %t, and it starts from %s, %v", when, unrecorded(), got, err)
		}
	}
	f.expect("stop", cluster.CodeOK, "")
	check("after the stop", true)
	f.restart(f.agent.host.Run)
	check("after a restart", true)
	f.daemon.SetQuorate(true)
	for deadline := time.Now().Add(time.Minute); unrecorded() && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	check("in the end", false)
}

func TestStatusFilesAreFollowedBetweenSessions(t *testing.T) {
	f := newFixture(t)
	f.save("running", "")
	f.process(f.uuid)
	f.expect("probe", cluster.CodeOK, f.definition())
	status := filepath.Join(f.libvirt, "qemu", "g.xml")
	for i := range 5 { // more looks than the probe causes
		disks, _ := currentDisks(withChain(fmt.Sprintf("overlay%d base", i), ""), nil, nil)
		f.agent.amend(f.agent.guest("mail"), func(rec *record) { rec.Disks = disks })
		f.must(os.WriteFile(status+".new", nil, 0o600))
		f.must(os.Rename(status+".new", status))
		for deadline := time.Now().Add(20 * time.Second); !slices.EqualFunc(f.agent.host.State().DisksOf(f.uuid), disks, cluster.GuestDisk.Equal); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("change %d was not noticed", i)
			}
		}
	}
}
