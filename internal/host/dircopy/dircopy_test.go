package dircopy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func shell(t *testing.T, directory, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = directory
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, output)
	}
	return strings.TrimSpace(string(output))
}

// written returns a copy that is ready to be compared.
func written(t *testing.T) Copy {
	t.Helper()
	root := t.TempDir()
	shell(t, root, `mkdir -p data/sub; cd data; head -c 3000000 /dev/urandom >sub/large; ln sub/large linked
		echo text >small; ln -s small symbolic; mkfifo pipe; touch -d 2001-01-01 small . sub sub/large`)
	c := Copy{Source: filepath.Join(root, "data"), Target: filepath.Join(root, "volume/var/data")}
	if err := c.Write(t.Context()); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAComparisonFindsEachDifference(t *testing.T) {
	const keepTimes = "; touch -d 2001-01-01 small . sub sub/large"
	for change, want := range map[string]string{
		"true": "",
		"printf 0123456789 | dd of=sub/large bs=1 seek=2999990 conv=notrunc" + keepTimes: "content",
		"echo more >>small" + keepTimes:     "attributes (the size)",
		"chmod 600 small":                   "attributes (the type and permissions)",
		"touch small":                       "attributes (the time of modification)",
		"ln -sfn pipe symbolic" + keepTimes: "attributes (the target)",
		"touch sub/new" + keepTimes:         "files",
		"rm pipe" + keepTimes:               "files",
	} {
		c := written(t)
		shell(t, c.Source, change)
		err := c.Compare(t.Context(), func(int64) {})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), "has other "+want) {
			t.Errorf("after %s: got %v, want other %q", change, err, want)
		}
	}
}

func TestACopyReplacesNothingThatHasFiles(t *testing.T) {
	c := written(t)
	parent := filepath.Dir(c.Target)
	shell(t, parent, "mkdir data data.before-ha; echo second >data/kept; echo first >data.before-ha/kept")
	if err := c.Finish(); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, parent, "ls; cat data.before-ha/kept data.before-ha.2/kept data/small; stat -c %h data/linked"); got != "data\ndata.before-ha\ndata.before-ha.2\nfirst\nsecond\ntext\n2" {
		t.Errorf("got\n%s", got)
	}
	if info, err := os.Stat(parent); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the new parent is %v (%v), and must be private", info, err)
	}
}

func TestALinkedFileIsMeasuredOnce(t *testing.T) {
	var u Usage
	if err := u.Add(t.Context(), written(t).Source); err != nil {
		t.Fatal(err)
	}
	if u.Bytes < 3_000_000 || u.Bytes > 3_200_000 || u.Files != 7 {
		t.Errorf("got %+v", u)
	}
}

func TestAMeasurementNoticesALaterChange(t *testing.T) {
	for change, differs := range map[string]bool{
		"cat small sub/large >/dev/null":                                 false,
		"printf X | dd of=small conv=notrunc; touch -d 2001-01-01 small": true,
		"touch sub/new; rm sub/new":                                      true,
	} {
		c := written(t)
		var before, after Usage
		if err := before.Add(t.Context(), c.Source); err != nil {
			t.Fatal(err)
		}
		// The kernel's clock for files is coarse, and has to advance first.
		shell(t, c.Source, "touch ../a; until touch ../b; [ -n \"$(find ../b -newer ../a)\" ]; do :; done; "+change)
		if err := after.Add(t.Context(), c.Source); err != nil {
			t.Fatal(err)
		}
		if (after.Stamp != before.Stamp) != differs {
			t.Errorf("after %s: want a difference: %v", change, differs)
		}
	}
}
