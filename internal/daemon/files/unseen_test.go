package files

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// inspectAlone is a scan without quorum: the state keeps the last reports of the other nodes.
func (h *host) inspectAlone() {
	h.inspect(h.rig.Context(), h.outlook(h.rig.state, h.rig.state.Config.Files[0]))
}

// outlastEdits lets loneEditTime pass between two scans.
func (h *host) outlastEdits() {
	h.inspectAlone()
	edits := &h.set("site").watch.loneEdits
	edits.since = edits.since.Add(-loneEditTime)
	h.inspectAlone()
}

func TestAFailedPushOnASurvivorUndoesOnlyTheEdit(t *testing.T) {
	t.Parallel()
	for _, quorate := range []bool{false, true} {
		r, a, b, c := newRig(t)
		r.watch()
		b.down, c.down = true, true
		if quorate {
			r.watch()
		}
		a.sh(newSite)
		a.outlastEdits()
		deployed := a.listing()
		a.sh("echo unhealthy-on-a >main")
		a.inspectAlone()
		a.inspectAlone()
		r.fails(a.push(), "unhealthy")
		r.have(deployed, a)
	}
}

func TestASurvivorSavesWhatAnOldEditReplaces(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.deploy(newSite)
	b.down, c.down = true, true
	for _, edit := range []string{"echo typo >main", "echo another >main"} {
		a.sh(edit)
		a.outlastEdits()
	}
	a.prints("cat "+a.set("site").path(editsDir)+"/*/etc/site/main", "june")
}

// deployedWithoutC returns a rig in which c is down, and has missed newSite.
func deployedWithoutC(t *testing.T) (r *rig, a, b, c *host) {
	r, a, b, c = newRig(t)
	r.watch()
	c.down = true
	a.sh(newSite)
	b.sh(newSite)
	r.watch()
	return r, a, b, c
}

func TestTwoNodesAgreeWithoutTheThird(t *testing.T) {
	t.Parallel()
	r, a, b, _ := deployedWithoutC(t)
	a.sh("echo unhealthy-on-a >main")
	r.fails(a.push(), "unhealthy")
	r.have(b.listing(), a)
	a.prints("cat main", "june")
}

func TestAReplacementGetsWhatWasDeployedSinceTheLoss(t *testing.T) {
	t.Parallel()
	r, a, b, _ := deployedWithoutC(t)
	deployed := a.listing()
	b.sh("echo draft >main")
	d := r.join("d")
	r.watch()
	r.have(deployed, d)
}

func TestAReplacementGetsARecentDeploymentOfASurvivor(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.watch()
	b.down, c.down = true, true
	a.sh(newSite)
	r.watch()
	d := r.join("d")
	r.watch()
	r.have(a.listing(), d)
}

func TestANodeReturnsFromABan(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	r.remove("c")
	r.watch()
	r.state.Config.Locations = []cluster.Location{{Resource: "web", Node: "a", Score: "-INFINITY"}}
	b.sh(newSite)
	r.watch()
	b.outlastEdits()
	deployed := b.listing()
	r.state.Config.Locations = nil
	r.hosts["b"] = r.boot("b", b.Root)
	r.watch()
	r.fails(a.push(), "edited on b")
	diff, err := a.Diff(t.Context(), client.FilesRequest{Set: "site"})
	r.must(err)
	if firstEdit(diff.Nodes[0]) == "" || a.reported().Lacks != "/etc/site/enabled" {
		t.Errorf("a reports %+v; diff: %+v", a.reported(), diff)
	}
	r.must(r.hosts["b"].push())
	r.have(deployed, a, b)
}

func TestALateDeploymentEndsTheAbsence(t *testing.T) {
	t.Parallel()
	r, _, _, c := deployedWithoutC(t)
	c.down = false
	if r.watch(); c.reported().Lacks == "" {
		t.Errorf("c reports %+v", c.reported())
	}
	c.sh(newSite)
	if r.watch(); c.reported().Lacks != "" {
		t.Errorf("c reports %+v", c.reported())
	}
	c.sh("echo july >main")
	r.must(c.push())
}

func TestACatchUpKeepsWhatItsSenderHasNotSeen(t *testing.T) {
	t.Parallel()
	r, a, b, c := deployedWithoutC(t)
	a.down, b.down, c.down = true, true, false
	c.sh("echo renewed >certificate")
	r.must(c.push())
	a.down, b.down = false, false
	r.watch()
	a.prints("cat main enabled certificate", "june\nblog\nrenewed")
}

func TestAFailedComparisonKeepsTheLastResult(t *testing.T) {
	t.Parallel()
	for _, known := range []string{"", "/etc/site/enabled"} {
		r, a, b, c := newRig(t)
		r.deploy(newSite)
		a.sh("rm enabled")
		if known != "" {
			r.watch()
		}
		a.sh("touch draft")
		b.down, c.down = true, true
		a.inspectAlone()
		if got := a.Reports(r.state)["site"].Lacks; got != known {
			t.Errorf("a lacks %q, want %q", got, known)
		}
	}
}
