package storage

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// newMountPoint returns the task of a mount whose directory has an empty subdirectory, and its baseline a minute ago.
func newMountPoint(t *testing.T) task {
	root := t.TempDir()
	m := &Mount{Directory: filepath.Join(root, "data"), Builtin: true}
	if err := os.MkdirAll(filepath.Join(m.Directory, "sub"), 0o750); err != nil {
		t.Fatal(err)
	}
	base := baseline(filepath.Join(root, "baselines/data"))
	base.advance(base.time().Add(-time.Minute))
	former := dpkgLogs
	dpkgLogs = []string{filepath.Join(root, "dpkg.log")}
	t.Cleanup(func() { dpkgLogs = former })
	return task{subject: subject{Mount: m}, Baseline: base, SearchMountPoint: true}
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func dpkgLine(age time.Duration, state string) string {
	return time.Now().Add(-age).Format(time.DateTime) + " status " + state + " mariadb-server:amd64 1:10.11\n"
}

func inspectMountPoint(spare task) findings {
	in := &inspection{task: spare}
	in.checkMountPoint()
	return in.found
}

func TestFilesInAMountPointAreSetAside(t *testing.T) {
	for name, c := range map[string]struct {
		isOlder bool
		log     string
		want    string
	}{
		"a program has written them":     {want: ".set-aside"},
		"they are older than the mount":  {isOlder: true, want: ".before-ha"},
		"a package is being configured":  {log: dpkgLine(time.Minute, "half-configured"), want: ".before-ha"},
		"a package was configured then":  {log: dpkgLine(time.Minute, "half-configured") + dpkgLine(-time.Minute, "installed"), want: ".before-ha"},
		"a package was configured first": {log: dpkgLine(time.Minute, "half-configured") + dpkgLine(5*time.Second, "installed"), want: ".set-aside"},
		"a package has failed long ago":  {log: dpkgLine(2*time.Hour, "half-configured"), want: ".set-aside"},
	} {
		t.Run(name, func(t *testing.T) {
			spare := newMountPoint(t)
			directory, isAlarm := spare.Mount.Directory, c.want == ".set-aside"
			writeText(t, directory+"/sub/rows", "written")
			writeText(t, dpkgLogs[0], c.log)
			if c.isOlder {
				os.Remove(string(spare.Baseline))
			}
			if found := inspectMountPoint(spare); (found.BelowMount == directory+"/sub/rows") != isAlarm {
				t.Errorf("a spare reports %+v", found)
			}
			writeText(t, dpkgLogs[0], "") // It was rotated.

			cleared, err := clearMountPoint(spare, nil)
			if text, _ := os.ReadFile(directory + c.want + "/sub/rows"); err != nil || string(text) != "written" {
				t.Fatalf("got %+v, %v; want the file in %s", cleared, err, c.want)
			}
			entries, _ := os.ReadDir(directory)
			if info, err := os.Stat(directory); err != nil || info.Mode().Perm() != 0o750 || len(entries) > 0 {
				t.Errorf("the mount point is %v with %v (%v)", info, entries, err)
			}
			if found := inspectMountPoint(spare); (found.SetAside != nil) != isAlarm || found.BelowMount != "" {
				t.Errorf("afterwards the node reports %+v", found)
			}
		})
	}
}

func TestNothingThatWasSetAsideIsReplaced(t *testing.T) {
	spare := newMountPoint(t)
	if cleared, err := clearMountPoint(spare, nil); err != nil || cleared != (clearance{}) {
		t.Errorf("with only an empty directory: %+v, %v", cleared, err)
	}
	for _, want := range []string{".set-aside", ".set-aside.2"} {
		writeText(t, spare.Mount.Directory+"/rows", want)
		if cleared, err := clearMountPoint(spare, nil); err != nil || cleared.MovedTo != spare.Mount.Directory+want {
			t.Errorf("got %+v, %v; want %s", cleared, err, want)
		}
	}
}

func TestNothingIsMountedOverAProcess(t *testing.T) {
	for _, use := range []string{"its directory", "a file"} {
		spare := newMountPoint(t)
		rows := spare.Mount.Directory + "/rows"
		writeText(t, rows, "")
		user := exec.Command("sleep", "600")
		if use == "its directory" {
			user.Dir = spare.Mount.Directory + "/sub"
		} else {
			file, err := os.OpenFile(rows, os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			user.Stdout = file
		}
		if err := user.Start(); err != nil {
			t.Fatal(err)
		}
		writeText(t, dpkgLogs[0], dpkgLine(time.Minute, "half-configured")) // The start would fail all the same.
		found, beforeStop := inspectMountPoint(spare), CheckMountable(spare.Mount.Directory, nil)
		_, err := clearMountPoint(spare, nil)
		user.Process.Kill()
		user.Wait()
		if err == nil || !strings.Contains(err.Error(), `in use by "sleep"`) || len(found.MountPointUsers) != 1 {
			t.Errorf("with %s in use: %v, %+v", use, err, found)
		}
		if beforeStop == nil || CheckMountable(spare.Mount.Directory, nil) != nil {
			t.Errorf("with %s in use, a check before the stop finds %v, or still refuses afterwards", use, beforeStop)
		}
		if _, err := os.Stat(rows); err != nil {
			t.Errorf("with %s in use, the files were moved: %v", use, err)
		}
	}
}
