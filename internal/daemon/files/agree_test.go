package files

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

const newSite = "echo june >main; mkdir sites; echo blog >sites/blog; ln -s sites/blog enabled"

func TestAFailedPushKeepsADeployment(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"unhealthy-on-a", "unhealthy-on-b"} {
		r, a, b, c := newRig(t)
		r.must(a.push())
		r.deploy(newSite)
		for _, h := range r.hosts {
			h.sh("echo not yet scanned >recent")
		}
		deployed := a.listing()
		a.sh("echo " + fault + " >main; ln -sfn elsewhere enabled")
		r.fails(a.push(), "unhealthy")
		if fault == "unhealthy-on-b" {
			r.must(a.forceRollback())
		}
		r.have(deployed, a, b, c)
		a.prints("cat "+saved+"main; readlink "+saved+"enabled", fault+"\nelsewhere")
		b.prints("ls ../../store/files/site/edits", "")
	}
}

func TestEachPathIsAgreedByItself(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	r.deploy("cp local always-different")
	r.deploy(newSite + "; grep -q a local || chmod 750 sites")
	a.sh("echo mistake | tee main sites/blog >always-different")
	r.must(a.forceRollback())
	a.prints("cat main sites/blog always-different", "june\nblog\na")
	r.must(a.push())
	b.prints("cat always-different "+saved+"always-different", "a\nb")
}

func TestAPushAfterADeploymentReloads(t *testing.T) {
	t.Parallel()
	r, a, _, _ := newRig(t)
	r.must(a.push())
	r.deploy(newSite)
	r.must(a.push())
	r.must(a.push())
	if got := fmt.Sprint(r.reloads[3:]); got != "[b:june c:june a:june]" {
		t.Errorf("reloads: %s", got)
	}
	r.fails(a.rollback(), "another tool's deployment")
}

func TestARollbackUndoesOnlyItsPush(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.watch()
	a.sh("echo v1 >main; ln -s main link")
	b.sh("echo mine >main")
	r.must(a.force())
	r.deploy("echo deployed >later")
	c.sh("echo unpushed >draft")
	r.must(b.rollback())
	a.prints("cat main later "+saved+"main; readlink "+saved+"link", "v0\ndeployed\nv1\nmain")
	b.prints("cat main later", "mine\ndeployed")
	c.prints("cat main later draft", "v0\ndeployed\nunpushed")

	r.must(a.rollback())
	r.have(a.listing(), b)
	r.deploy("echo v2 >main")
	r.fails(a.rollback(), "--force")
}

func TestANewcomerCatchesUp(t *testing.T) {
	t.Parallel()
	for _, pushed := range []bool{false, true} {
		r, a, _, _ := newRig(t)
		if r.watch(); pushed {
			r.must(a.push())
		}
		r.remove("b")
		r.remove("c")
		r.deploy(newSite + "; echo unhealthy-on-b >main")
		b := r.join("b")
		b.sh("ln -s main default")
		if r.missed() != "b" {
			t.Fatalf("before the newcomer's first scan, %q is behind", r.missed())
		}
		r.fails(b.push(), "nothing was changed")
		r.watch()
		r.have(a.listing(), b)
		b.prints("cat "+saved+"main; readlink "+saved+"default", "v0\nmain")
		if r.missed() != "" || len(r.events) != 1 || !strings.Contains(r.events[0], "saved in "+b.Dir) {
			t.Errorf("%q is behind; events: %q", r.missed(), r.events)
		}
		r.fails(b.rollback(), "previous version")
	}
}

func TestANewcomerKeepsWhatWasDeployedWhileANodeIsDown(t *testing.T) {
	t.Parallel()
	r, a, _, c := newRig(t)
	r.must(a.push())
	c.down = true
	r.deploy(newSite)
	d := r.join("d")
	d.sh(newSite)
	r.watch()
	r.have(a.listing(), d)
}

func TestTheFirstNodesOverwriteNothing(t *testing.T) {
	t.Parallel()
	r, _, _, c := newRig(t)
	c.down = true
	r.deploy("cp local main")
	c.down = false
	r.watch()
	for name, h := range r.hosts {
		h.prints("cat main", name)
	}
	if r.missed() != "" || c.reported().Difference.Count != 1 {
		t.Errorf("%q is behind, and c reports %+v", r.missed(), c.reported())
	}
}

func TestANodeLacksAFileUntilAllHaveDeletedIt(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.watch()
	r.deploy(newSite)
	expect := func(want string) {
		t.Helper()
		if r.watch(); b.reported().Lacks != want {
			t.Fatalf("b reports %+v", b.reported())
		}
	}
	a.sh("touch draft")
	expect("")
	b.sh("rm enabled")
	expect("/etc/site/enabled")
	a.sh("rm enabled")
	expect("/etc/site/enabled")
	c.sh("rm enabled")
	expect("")
}

func TestAnUpdateHookDoesNotBlockTheCatchUp(t *testing.T) {
	t.Parallel()
	r, a, _, c := newRig(t)
	r.watch()
	r.state.Reboot = &cluster.Reboot{RebootPlan: cluster.RebootPlan{Nodes: []string{"c", "b", "a"}, Update: true}, Node: "c", Boot: "1"}
	c.sh("echo packaged | tee main >main.dpkg-dist")
	a.sh("echo v1 >main")
	c.down = true
	r.must(a.push())
	c.down = false
	r.watch()
	c.prints("cat main main.dpkg-dist "+saved+"main", "v1\npackaged\npackaged")
}

func TestPlansNameTheExclusions(t *testing.T) {
	t.Parallel()
	r, a, _, _ := newRig(t)
	diff, err := a.Diff(t.Context(), client.FilesRequest{Set: "site"})
	r.must(err)
	push, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush})
	r.must(err)
	if got := fmt.Sprint(diff.Excluded, push.Excluded); got != "[/etc/site/local] [/etc/site/local]" {
		t.Error(got)
	}
}

func TestALinkAlwaysLeadsToAWholeRelease(t *testing.T) {
	t.Parallel()
	release := func(n string) string {
		return "rm -rf releases; mkdir -p releases/" + n + "; ln -sfn releases/" + n + " current; touch current/page; ln -s page current/index; "
	}
	for _, text := range []string{"v1", "invalid-on-c"} {
		r, a, b, _ := newRig(t)
		r.deploy(release("1"))
		a.sh(release("2") + "echo " + text + " >main")
		b.step = func() {
			if _, err := os.Stat(b.Root + "/etc/site/current/index"); err != nil {
				t.Error(err)
			}
		}
		if err := a.push(); (err == nil) != (text == "v1") {
			t.Error(text, err)
		}
	}
}

func TestPeersCauseOneEarlyScan(t *testing.T) {
	var w watch
	for i, want := range []bool{true, true, false} {
		if got := w.isDue(outlook{peers: []peerFiles{{digest: fmt.Sprint(i)}}}); got != want {
			t.Errorf("change %d: %v", i, got)
		}
	}
}
