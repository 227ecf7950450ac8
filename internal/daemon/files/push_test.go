package files

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// From oldFiles to newFiles, every kind of entry is added, deleted and turned into another.
const (
	oldFiles = `mkdir -p gone/deep to-file mode; echo 1 >gone/deep/f; echo 2 >to-file/f; echo 3 >to-dir; ln -s ../../outside link-to-dir; ln -s main link`
	newFiles = `rm -r gone to-file to-dir link-to-dir; echo v1 >main; echo 4 >to-file; mkdir to-dir link-to-dir; echo 5 >link-to-dir/f; chmod 750 mode; ln -sfn ../../outside/f link`
)

func TestPushAndRollbackWithOddNamesAndLinks(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.deploy(oldFiles + "; mkdir ../../outside; cp local ../../outside/f")
	before := a.listing()
	a.sh(newFiles + `; for n in 'a b' 'line\nbreak' '\377\033[2J' '-rf' '*' to-dir.x to-dir/x; do echo "$n" >"$(printf "./$n")"; done
		: >empty; ln -s /nowhere dangling; head -c 200000 /dev/urandom >big; [ $(id -u) != 0 ] || chown -h daemon:4711 big link to-dir; chmod 4710 big`)
	after := a.listing()

	plan, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush, DryRun: true})
	r.must(err)
	if text := fmt.Sprint(plan); strings.ContainsAny(text, "\n\x1b") || !strings.Contains(text, "/etc/site/gone/deep/f delete") {
		t.Errorf("plan: %q", text)
	}
	r.have(before, b, c)

	b.load = 1
	r.must(a.do(client.FilesRequest{Action: client.FilesPush, Expect: plan.Digest}))
	r.must(b.push())
	r.have(after, a, b, c)
	if got := fmt.Sprint(r.reloads); got != "[c:v1 a:v1 b:v1]" {
		t.Errorf("reloads: %s", got)
	}
	r.must(a.rollback())
	r.have(before, a, b, c)
	r.must(c.rollback())
	r.have(after, a, b, c)
	if got := b.sh("cat local ../../outside/*; find ../../store ! -type l -perm /077"); got != "b\nb" {
		t.Errorf("files outside the set were changed, or the store is readable: %s", got)
	}
}

func TestAFailureRestoresEveryReceiver(t *testing.T) {
	t.Parallel()
	for word, reloads := range map[string]string{
		"invalid-on-a":   "[]",
		"invalid-on-c":   "[b:X b:v0 c:v0]",
		"unhealthy-on-b": "[b:X b:v0]",
		"unhealthy-on-a": "[b:X c:X a:X b:v0 c:v0]",
	} {
		r, a, b, c := newRig(t)
		before := b.listing()
		a.sh(oldFiles + "; echo " + word + " >main")
		edited := a.listing()
		r.fails(a.push(), "secret output")
		r.have(before, b, c)
		r.have(edited, a)
		if got := strings.ReplaceAll(fmt.Sprint(r.reloads), word, "X"); got != reloads {
			t.Errorf("%s: reloads %s, want %s", word, got, reloads)
		}
	}
}

func TestAnUndoOfStaticContentReloadsNothing(t *testing.T) {
	t.Parallel()
	r, a, _, _ := newRig(t)
	r.state.Config.Files[0].Reload = []string{}
	a.sh("echo invalid-on-c >main")
	if r.fails(a.push(), "invalid"); r.reloads != nil {
		t.Errorf("reloads: %v", r.reloads)
	}
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"rm main; mkdir d":                    "missing or empty",
		"rm -r ../site":                       "missing or empty",
		"cd ..; mv site x; ln -s x site":      "it is a link",
		"mkfifo pipe":                         "add it to exclude",
		"mkdir db; touch db/PG_VERSION":       "database",
		"touch ../PG_VERSION":                 "database",
		"truncate -s 257M big":                "larger than 256 MiB",
		"seq 10000 | xargs touch":             "more than 10000",
		"cd ../..; mv etc sys; ln -s sys etc": "belongs to the kernel",
	} {
		r, a, b, _ := newRig(t)
		before := b.listing()
		a.sh(script)
		r.fails(a.force(), want)
		r.have(before, b)
	}
}

func TestAReceiverRefusesBadTrees(t *testing.T) {
	t.Parallel()
	r, _, b, _ := newRig(t)
	s, err := b.open(t.Context(), "site")
	r.must(err)
	defer s.close()
	with := func(e tree.Entry) error {
		e.Kind = tree.Directory
		link := s.found.Entries[0]
		link.Path, link.Kind, link.Target = "/etc/site/out", tree.Link, ".."
		_, err := s.plan(tree.Tree{Scope: s.found.Scope, Entries: append(slices.Clone(s.found.Entries), link, e)}, receives)
		return err
	}
	for _, name := range []string{"/etc/site2", "/etc/site/z/../../x", "/etc/site/local"} {
		r.fails(with(tree.Entry{Path: name}), "outside")
	}
	r.fails(with(tree.Entry{Path: "/etc/site/out/x"}), "directory of")
	r.must(with(tree.Entry{Path: "/etc/site/z", User: "no-such-user", Group: "root"}))
	r.fails(s.stage(t.Context(), cluster.FilesVersion{}, "a"), "no-such-user:root does not exist")
}

func TestEditsAreKept(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.must(a.push())
	r.fails(a.rollback(), "previous version")
	a.sh("echo v1 >main")
	r.fails(a.do(client.FilesRequest{Action: client.FilesPush, Expect: "other"}), "since they were listed")
	for _, edit := range []string{"echo mine >main", "touch new", "rm main", "chmod 600 main"} {
		b.sh(edit)
		edited := b.listing()
		r.fails(a.push(), "edited on b")
		r.have(edited, b)
		r.must(a.force())
		r.have(a.listing(), b, c)
	}
	a.sh("echo v2 >main")
	r.fails(a.rollback(), "edited on a")
	r.onStep = func(client.FilesUpdate) { c.sh("echo late >main") }
	r.fails(a.push(), "edited during the push")
	if r.onStep = nil; b.main() != "v1" || c.main() != "late" {
		t.Errorf("b has %s, c has %s", b.main(), c.main())
	}
	r.must(a.forceRollback())
	a.prints("cat main "+saved+"main", "v1\nv2")
	b.prints("cat main "+saved+"main", "v1\nmine")
	c.prints("cat main", "late")
}

func TestAChangedBlock(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.must(a.push())
	block := &r.state.Config.Files[0]
	block.Paths = []string{"/etc/site", "/etc/certs", "/etc/one.pem"}
	a.sh("mkdir ../certs; echo 1 >../certs/x; echo 2 >../one.pem; echo v1 >main")
	c.down = true
	r.must(a.push())
	r.have(a.listing(), b)

	block.Paths, c.down = block.Paths[:2], false
	r.watch()
	r.must(b.rollback())
	if got := c.sh("cat main ../certs/x; ls .."); got != "v0\n1\ncerts\nsite" {
		t.Errorf("c has %q", got)
	}
}

func TestCatchingUp(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.must(a.push())
	pushWithoutC := func(text string) {
		a.sh("echo " + text + " >main")
		c.down = true
		r.must(a.push())
		r.watch()
		c.down = false
	}
	expect := func(missed, reason, text string) {
		t.Helper()
		if got := r.state.Member("c").Files("site").Error; r.missed() != missed || got != reason || c.main() != text {
			t.Fatalf("missed by %q; c has %s, and reports %q", r.missed(), c.main(), got)
		}
	}
	pushWithoutC("v1")
	pushWithoutC("v2")
	expect("c", "", "v0")
	r.fails(c.force(), "has missed version 3")
	b.sh("echo unpushed >main")
	r.watch()
	expect("", "", "v2")
	if got := r.state.Member("b").Files("site"); !got.Edited || fmt.Sprint(got.Difference.Paths) != "[/etc/site/main]" {
		t.Errorf("b reports %+v", got)
	}
	b.sh("echo v2 >main")
	r.must(c.rollback())
	expect("", "", "v1")

	pushWithoutC("invalid-on-c")
	r.watch()
	expect("c", "invalid", "v1")
	c.sh("echo mine >main")
	r.watch()
	expect("c", "/etc/site/main was edited there", "mine")

	a.down, b.down = true, true
	r.fails(r.boot("c", c.Root).push(), "has missed version 5")
	r.must(c.force())
	a.down, b.down = false, false
	r.watch()
	r.have(c.listing(), a, b)
}

func TestPushesOnBothSidesOfAPartitionOverwriteNothing(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	a.down, b.down, c.down = true, true, true
	for i, h := range []*host{a, b, b} {
		h.sh(fmt.Sprint("echo ", i, " >main"))
		r.must(h.push())
	}
	a.down, b.down, c.down = false, false, false
	if r.watch(); r.missed() != "a" || a.main() != "0" {
		t.Fatalf("missed by %q, and a has %s", r.missed(), a.main())
	}
	r.fails(a.push(), "--force")
	r.fails(b.push(), "--force")
	r.must(a.force())
	if r.watch(); r.missed() != "" || b.main() != "0" {
		t.Fatalf("missed by %q, and b has %s", r.missed(), b.main())
	}
}

func TestConcurrentPushes(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	done := make(chan error)
	for _, h := range r.hosts {
		h.sh("cp local main")
	}
	for _, h := range r.hosts {
		go func() {
			_, err := h.request(t.Context(), client.FilesRequest{Action: client.FilesPush})
			done <- err
		}()
	}
	for range r.hosts {
		r.must(<-done)
	}
	r.have(a.listing(), b, c)
}

func TestAStartAndAnInstallationExcludeEachOther(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	a.sh("echo invalid-on-b >main")
	started := make(chan string, 100)
	b.step = func() {
		if b.main() != "v0" {
			r.serving.Go(func() {
				if release, err := b.Hold(context.Background(), "web"); err == nil {
					started <- b.main()
					release()
				}
			})
		}
	}
	a.sh("touch next")
	r.fails(a.push(), "invalid")
	if close(started); len(started) == 0 {
		t.Error("no start")
	}
	for text := range started {
		if text != "v0" {
			t.Errorf("started with %s", text)
		}
	}
}

func TestADamagedStoreInstallsNothing(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	r.must(a.push())
	a.sh("echo v1 >main")
	r.must(a.push())
	b.sh(`for f in $(grep -l v0 ../../store/files/site/contents/*); do echo xx >$f; done`)
	r.fails(a.rollback(), "damaged")
	r.must(a.rollback())
	r.have(a.listing(), b)
	r.must(os.Truncate(b.set("site").path(recordFile), 50))
	r.fails(r.boot("b", b.Root).push(), "damaged")
}

func TestDiffShowsNoSecrets(t *testing.T) {
	t.Parallel()
	r, a, _, _ := newRig(t)
	for _, h := range r.hosts {
		h.sh(`n=$(cat local); echo public-$n >main; mkdir -m 700 closed; for f in closed/f mode x.key pem jwk .env .env.local; do echo hidden-$n >$f; done; chmod 640 mode
			echo '-----BEGIN EC PRIVATE KEY-----' >>pem; echo '"kty"' >>jwk; ln -s pem link`)
	}
	plan, err := a.Diff(t.Context(), client.FilesRequest{Set: "site"})
	r.must(err)
	if text := fmt.Sprint(plan); strings.Contains(text, "hidden") || !strings.Contains(text, "public-b\n public-a") || len(plan.Nodes[0].Changes) != 8 {
		t.Error(text)
	}
}

func TestDiffShowsOnlyTheYAMLOfAComposeProject(t *testing.T) {
	t.Parallel()
	r, a, _, _ := newRig(t)
	cfg := cluster.Config{Files: r.state.Config.Files, Resources: []cluster.Resource{{ID: "shop", Agent: cluster.ComposeAgent}}}
	cfg.Files[0].Resource = "shop"
	r.state.Config = cfg
	for _, h := range r.hosts {
		h.sh(`n=$(cat local); echo public-$n >compose.yaml; echo hidden-$n >settings`)
	}
	plan, err := a.Diff(t.Context(), client.FilesRequest{Set: "site"})
	r.must(err)
	if text := fmt.Sprint(plan); strings.Contains(text, "hidden") || !strings.Contains(text, "public-b\n public-a") {
		t.Error(text)
	}
}

func TestAHostFromAnotherClusterChangesNothing(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	a.down, b.down = true, true
	c.sh("echo foreign >main")
	r.must(c.push())
	r.must(ForgetVersions(c.Dir))
	a.down, b.down, r.hosts["c"] = false, false, r.boot("c", c.Root)
	if r.watch(); a.main() != "v0" {
		t.Errorf("a has %s", a.main())
	}
}

func TestAnUndoKeepsARepair(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	a.sh("echo invalid-on-c >main; ln -s main link")
	r.onStep = func(u client.FilesUpdate) {
		if u.Node == "c" && u.Step == "staging" {
			b.sh("echo repair >main; ln -sfn mine link")
		}
	}
	r.fails(a.push(), "invalid")
	b.prints("cat main "+saved+"main; readlink "+saved+"link", "v0\nrepair\nmine")
}

func TestLinksAboveAPath(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	b.sh("cd ../..; mv etc real; ln -s real etc; chmod 755 .")
	a.sh("echo v1 >main")
	r.must(a.push())
	b.sh("chmod 777 ../..")
	a.sh("echo v2 >main")
	if r.fails(a.push(), "other users can replace"); b.main() != "v1" {
		t.Errorf("b has %s", b.main())
	}
}

func TestMaintenanceRefusesAPush(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	r.state.Config.Resources[0].Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "maintenance", Value: "true"}}}}
	a.sh("echo v1 >main")
	if r.fails(a.push(), "web is in maintenance"); b.main() != "v0" || r.reloads != nil {
		t.Errorf("b has %s; reloads: %v", b.main(), r.reloads)
	}
	r.must(a.force())
	r.have(a.listing(), b)
	r.must(a.push()) // it has nothing to do
	r.fails(a.rollback(), "web is in maintenance")
}

func TestAResourceWithoutAReloadIsReportedUntilItStarts(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	expect := func(want ...string) {
		t.Helper()
		if r.watch(); !slices.Equal(r.state.Member("b").Files("site").Stale, want) {
			t.Fatalf("b reports %+v, want %v", r.state.Member("b").Files("site"), want)
		}
	}
	b.down, b.stale = true, []string{"web"}
	r.must(a.push())
	b.down = false
	expect("web")
	r.hosts["b"] = r.boot("b", b.Root)
	expect("web")
	release, err := r.hosts["b"].Hold(t.Context(), "web")
	r.must(err)
	release()
	expect()
}

func TestDiffShowsWhenCertificatesExpire(t *testing.T) {
	t.Parallel()
	r, a, b, _ := newRig(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for year, h := range map[int]*host{2031: a, 2030: b} {
		c := &x509.Certificate{NotAfter: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		r.must(err)
		r.must(os.WriteFile(h.Root+"/etc/site/main", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o644))
	}
	plan, err := a.Diff(t.Context(), client.FilesRequest{Set: "site"})
	if r.must(err); !strings.Contains(fmt.Sprint(plan), "expires 2030-01-01T00:00:00Z -> 2031-") {
		t.Error(plan)
	}
}

func TestASenderThatItsEditsBreakReturnsToTheAgreedVersion(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.watch()
	a.sh("echo v1 >main")
	r.must(a.push())
	pushed := a.listing()
	a.load = 1
	a.sh("echo unloadable-on-a >main")
	if r.fails(a.push(), "failed on a"); a.main() != "unloadable-on-a" {
		t.Error("an edit that the service never loaded was reverted")
	}
	a.sh("echo unhealthy-on-a >main; echo key >new")
	plan, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush})
	r.fails(err, "failed on a")
	r.have(pushed, a, b, c)
	edits := a.sh("cat " + saved + "*")
	if edits != "unhealthy-on-a\nkey" || r.reloads[len(r.reloads)-1] != "a:v1" || !strings.Contains(plan.Warning, "only a serves web") {
		t.Errorf("saved %q; reloads %v; warning %q", edits, r.reloads, plan.Warning)
	}
	if r.must(a.rollback()); a.main() != "v0" {
		t.Errorf("the previous version has %s", a.main())
	}
	a.sh("echo unloadable-on-a unhealthy-on-a >main")
	if r.fails(a.push(), "failed on a"); a.main() != "v0" {
		t.Error("an edit whose reload ended the service was kept")
	}
}

func TestAFailureThatIsOlderThanThePush(t *testing.T) {
	t.Parallel()
	r, a, b, c := newRig(t)
	r.watch()
	a.failsAlready = true
	a.sh("echo v1 >main")
	a.load, b.load = 1, 2
	r.fails(a.push(), "before the push")
	a.prints("cat main", "v1")
	b.prints("cat main", "v0")

	a.load = 3 // b now tries the files first
	r.must(a.push())
	r.have(a.listing(), b, c)
}

func TestARestoreWaitsForTheServer(t *testing.T) {
	r, a, b, _ := newRig(t)
	r.state.Config.Resources = []cluster.Resource{{ID: "webs", Kind: cluster.Clone, Children: r.state.Config.Resources}}
	b.failingChecks = 3
	a.sh("echo v1 >main")
	r.fails(a.push(), "has stopped")
	r.must(a.push())
}

func TestAFailedReloadOfRestoredFilesIsReported(t *testing.T) {
	r, a, b, _ := newRig(t)
	r.deploy("echo unloadable-on-b >main")
	b.stale = []string{"web"}
	a.sh("echo v1 >other")
	r.fails(a.push(), "unloadable")
	r.watch()
	if len(b.reported().Stale) == 0 {
		t.Error("b reports no problem")
	}
}

func TestAFailedPushNamesOtherEditedBlocks(t *testing.T) {
	r, a, _, _ := newRig(t)
	r.state.Config.Files = append(r.state.Config.Files, cluster.FileSet{ID: "www", Resource: "web"})
	a.set("www").report.Store(&cluster.FilesReport{FilesSeen: cluster.FilesSeen{Edited: true}})
	a.sh("echo unhealthy-on-b >main")
	r.fails(a.push(), "the files www have edits too")
}

func TestBackEndsAreNamed(t *testing.T) {
	r, a, b, _ := newRig(t)
	r.state.Config.Files[0].Reload = []string{"app"}
	a.load, b.load, b.failed = 2, 1, []string{"app"}
	if r.watch(); len(b.reported().Failed) != 1 {
		t.Error("b reports no failed back end")
	}
	a.sh("echo v1 >main")
	plan, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush, DryRun: true})
	if r.must(err); !strings.Contains(plan.Warning, "restart of app") {
		t.Errorf("the warning is %q", plan.Warning)
	}
}

func TestAnEarlierFailureDoesNotBlockACatchUp(t *testing.T) {
	r, a, b, _ := newRig(t)
	r.deploy("echo v1 >main")
	b.down, b.failsAlready = true, true
	r.must(a.push())
	b.down = false
	r.watch()
	if r.watch(); b.reported().Version.Number != 1 {
		t.Errorf("%+v", b.reported())
	}
}
