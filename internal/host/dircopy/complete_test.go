package dircopy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/testbed/tier"
)

func completed(t *testing.T, copies ...Copy) {
	t.Helper()
	for _, c := range copies {
		if err := c.Write(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := Complete(t.Context(), copies...); err != nil {
		t.Fatal(err)
	}
	for _, c := range copies {
		if err := c.Compare(t.Context(), func(int64) {}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAHardLinkBetweenTwoDirectoriesIsKept(t *testing.T) {
	root := t.TempDir()
	shell(t, root, "mkdir a b; head -c 1000000 /dev/urandom >a/mail; ln a/mail b/mail; ln a/mail b/again; ln a/mail outside; touch -d 2001-01-01 b")
	a, b := Copy{root + "/a", root + "/volume/a"}, Copy{root + "/b", root + "/volume/b"}
	var u Usage
	for _, c := range []Copy{a, b} {
		if err := u.Add(t.Context(), c.Source); err != nil {
			t.Fatal(err)
		}
	}
	if u.Bytes < 2_000_000 || u.Bytes > 2_200_000 {
		t.Errorf("the estimate is %d bytes, but each copy first stores the file once", u.Bytes)
	}
	completed(t, a, b)
	if got := shell(t, root, "stat -c %h volume/*/*"); got != "3\n3\n3" {
		t.Errorf("the numbers of links are\n%s", got)
	}
}

// mounted returns the mount point of a new file system.
func mounted(t *testing.T, fsType string) string {
	if _, err := exec.LookPath("mkfs." + fsType); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and mkfs." + fsType)
	}
	root := t.TempDir()
	shell(t, root, "mkdir mount; truncate -s 320M image; mkfs."+fsType+" -q image; mount -o loop image mount")
	t.Cleanup(func() { shell(t, root, "umount mount") })
	return filepath.Join(root, "mount")
}

func TestACopyFromXFSKeepsACLsAndFlags(t *testing.T) {
	tier.Release(t)
	xfs, ext4 := mounted(t, "xfs"), mounted(t, "ext4")
	shell(t, xfs, `mkdir -p data/sub; cd data; echo text >log; echo text >sub/key; setfacl -m u:4711:r log; setfacl -d -m u:4711:r sub
		chattr +a log .; chattr +i sub/key sub`)
	there, back := Copy{xfs + "/data", ext4 + "/data"}, Copy{ext4 + "/data", xfs + "/back"}
	completed(t, there) // The next Write has to delete this copy.
	shell(t, there.staging(), "chattr -a log")
	if err := there.Compare(t.Context(), func(int64) {}); err == nil || !strings.Contains(err.Error(), "the flags of chattr") {
		t.Errorf("without a flag: %v", err)
	}
	for _, c := range []Copy{there, back} {
		completed(t, c)
		if err := c.Finish(); err != nil {
			t.Fatal(err)
		}
		const show = "lsattr -d . log sub sub/key | cut -d' ' -f1 | tr -cd ai; getfacl -n log sub | grep -c 4711"
		if got := shell(t, c.Target, show); got != "aaii2" {
			t.Errorf("%s has %q", c.Target, got)
		}
	}
}
