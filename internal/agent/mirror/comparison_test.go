package mirror

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

func TestWhenAComparisonIsDue(t *testing.T) {
	const day = 24 * time.Hour
	now, monthly := time.Now(), builtin.VolumeParams{ComparesMonthly: true}
	state := stateWith(t, shopOnVolume)
	compared := func(node string, age time.Duration) {
		report(state.Member(node), cluster.SetComparison(state.Member(node), "data", cluster.Comparison{Time: now.Add(-age), HasRun: true}))
	}
	compared("alpha", 30*day)
	if !comparisonIsDue(state, "alpha", monthly, "data", now) {
		t.Error("it is not due after a month")
	}
	if comparisonIsDue(state, "beta", monthly, "data", now) || comparisonIsDue(state, "alpha", builtin.VolumeParams{}, "data", now) {
		t.Error("it is due on the spare, or against the option")
	}
	if compared("beta", 29*day); comparisonIsDue(state, "alpha", monthly, "data", now) {
		t.Error("that of the former primary does not count")
	}
	compared("beta", 31*day)
	if state.Volumes[0].Copies[1].Current = false; comparisonIsDue(state, "alpha", monthly, "data", now) {
		t.Error("it is due beside a stale copy")
	}
}

func TestTheSlicesOfAComparison(t *testing.T) {
	if got := fmt.Sprint(sliceOptions(0, 100, 100), sliceOptions(100, 100, 250), sliceOptions(200, 50, 250)); got != "[--start=0] [--start=200 --stop=400] [--start=400]" {
		t.Error(got)
	}
}

func TestTheProgressOfAComparison(t *testing.T) {
	const text = `version: 8.4.11 (api:1/proto:86-101)
100: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:4 nr:0 dw:4 dr:0 al:1 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
101: cs:VerifyS ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:65536 al:0 bm:0 lo:0 pe:2 ua:0 ap:0 ep:1 wo:f oos:0
	[====>...............] verified: 25.0% (196560/262096)K
`
	if idle, running := verifiedFraction(text, "100"), verifiedFraction(text, "101"); idle != 0 || running != 0.25 {
		t.Errorf("got %v and %v", idle, running)
	}
}

func TestTheFilesOfBlocks(t *testing.T) {
	inodes := parseLookup("Block\tInode number\n9000\t14\n9001\t14\n7\t<block not found>\n")
	paths := parseLookup("Inode\tPathname\n14\t/srv/my files/a\tb\n")
	if !slices.Equal(inodes, []string{"14"}) || !slices.Equal(paths, []string{"/srv/my files/a\tb"}) {
		t.Errorf("got %q and %q", inodes, paths)
	}
}

func TestWhetherAMirrorCanGrow(t *testing.T) {
	const size = 1 << 20
	for _, c := range []struct {
		own, peer int64
		grows     bool
		refusal   string
	}{
		{size, size, false, ""},
		{2 * size, 3 * size, true, ""},
		{2 * size, size, false, "enlarge that of beta"},
		{size, 2 * size, false, "enlarge that of alpha"},
	} {
		grows, err := checkGrowth(size, nodeRoom{"alpha", c.own}, nodeRoom{"beta", c.peer})
		if grows != c.grows || (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%+v: got %t, %v", c, grows, err)
		}
	}
}

func TestThePackagesOfUnits(t *testing.T) {
	const shown = `MainPID=0
ExecStart={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no }

MainPID=42
ExecStart={ path=/usr/bin/pg_ctlcluster ; argv[]=/usr/bin/pg_ctlcluster 15-main start }
`
	programs := parsePrograms(shown, func(pid string) (string, error) {
		if pid == "42" {
			return "/usr/lib/postgres (deleted)", nil
		}
		return "", os.ErrNotExist
	})
	if want := "[/bin/pg_ctlcluster /bin/true /lib/postgres /usr/bin/pg_ctlcluster /usr/bin/true /usr/lib/postgres]"; fmt.Sprint(programs) != want {
		t.Errorf("the programs are %q", programs)
	}
	owners := parseOwners("diversion by dash from: /bin/sh\ncoreutils: /bin/true\nlibc6:amd64: /lib/ld.so\ncoreutils: /bin/false\n")
	versions := parseVersions(append(owners, "absent", "removed"), "coreutils installed 9.1-1\nlibc6 installed 2.36-9\nremoved config-files 1.0\n")
	if want := "map[absent: coreutils:9.1-1 libc6:2.36-9 removed:]"; fmt.Sprint(versions) != want {
		t.Errorf("the versions are %q", versions)
	}
}
