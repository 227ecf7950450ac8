package storage

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAutomaticMount(t *testing.T) {
	m := Mount{Device: "-L data", Directory: "/srv/my data/"}
	for line, want := range map[string]string{
		`LABEL="data" /a ext4`:                                            "/a",
		"/dev/disk/by-label/data /a ext4 nofail 0 0":                      "/a",
		"UUID=12 /a ext4 defaults":                                        "/a",
		`/dev/other /srv/my\040data xfs defaults`:                         "/srv/my data",
		"LABEL=data /a ext4 noauto,x-systemd.automount":                   "/a",
		"LABEL=data /a ext4 noauto_da_alloc":                              "/a",
		"LABEL=data /a ext4 rw,noauto":                                    "",
		"LABEL=data /a ext4 noauto,x-systemd.wanted-by=multi-user.target": "/a",
		"#LABEL=data /a ext4 defaults":                                    "",
		"UUID=13 /srv ext4 defaults":                                      "",
	} {
		if got := automaticLine("\n"+line, m, "UUID=12"); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestAUnitThatWouldMountTheDiskIsGuardedOrReported(t *testing.T) {
	own := systemd.MountUnit{Name: "srv-data.mount", What: "/dev/other", Where: "/srv/data", HasFile: true}
	other := systemd.MountUnit{Name: "mnt.mount", What: "/dev/disk/by-uuid/12", Where: "/mnt", HasFile: true}
	unrelated := systemd.MountUnit{Name: "home.mount", What: "/dev/other", Where: "/home", HasFile: true}
	for _, c := range []struct {
		unit                 systemd.MountUnit
		startedBy, automount string
		want                 string
	}{
		{own, "", "", ""},
		{own, "backup.service", "", ""}, // it has a guard
		{own, "multi-user.target", "", "srv-data.mount"},
		{own, "", "srv-data.automount", "srv-data.automount"},
		{other, "", "", ""},
		{other, "backup.service", "", "mnt.mount"},
		{other, "", "mnt.automount", "mnt.automount"},
		{unrelated, "local-fs.target", "", ""},
	} {
		if c.unit.Automount = c.automount; c.startedBy != "" {
			c.unit.StartedBy = []string{c.startedBy}
		}
		if got, _ := automaticUnit([]systemd.MountUnit{c.unit}, Mount{Device: "/dev/a", Directory: "/srv/data"}, "UUID=12"); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestPathsThatAreNamedAfterTheHost(t *testing.T) {
	root := t.TempDir()
	for _, directory := range []string{"mnesia/rabbit@Db1/db1", "db10", "mydb1"} {
		must(t, os.MkdirAll(filepath.Join(root, directory), 0o755))
	}
	open := []string{root + "/db1-bin.000001", root + "/table", "/elsewhere/db1"}
	want := []string{root + "/mnesia/rabbit@Db1", root + "/db1-bin.000001"}
	if got := namedAfter("db1.example.org", []string{root}, open); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := namedAfter("db10", []string{root + "/db10"}, nil); got != nil {
		t.Errorf("a declared directory counts: %q", got)
	}
}

func TestParametersOfTheMountAgent(t *testing.T) {
	for _, bad := range []cluster.NVPair{
		{Name: "device"}, {Name: "device", Value: "filer:/a"}, {Name: "directory", Value: "srv"}, {Name: "directory", Value: "/var/"},
		{Name: "fstype", Value: "gfs2"}, {Name: "options", Value: "noatime,ro"}, {Name: "force_unmount", Value: "safe"},
	} {
		good := []cluster.NVPair{{Name: "device", Value: "UUID=12"}, {Name: "directory", Value: "/srv"}, {Name: "fstype", Value: "xfs"}}
		must(t, checkMountParams(good))
		params := append(slices.DeleteFunc(good, func(p cluster.NVPair) bool { return p.Name == bad.Name }), bad)
		if err := checkMountParams(params); err == nil || !strings.Contains(err.Error(), "parameter "+bad.Name) {
			t.Errorf("%+v: got %v", bad, err)
		}
	}
}

func TestOnlyWholeWritableDevicesAreDisks(t *testing.T) {
	for m, want := range map[Mount]bool{
		{Device: "/dev/a", Options: "errors=remount-ro"}: true,
		{Device: "--uuid=1"}:                             true,
		{Device: "/dev/a", Options: "ro"}:                false,
		{Device: "/dev/a", Options: "subvol=a"}:          false,
		{Device: "/dev/a", Type: "gfs2"}:                 false,
		{Device: "/dev/shm/a", Options: "bind"}:          false,
		{Device: "filer:/a"}:                             false,
	} {
		if m.isDisk() != want {
			t.Errorf("%+v: want %t", m, want)
		}
	}
}

func TestDataAtAStart(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink("/x/nfs/app", link))
	must(t, os.Symlink("link.loop", link+".loop"))
	for _, c := range []struct{ path, recorded, want string }{
		{"/x/nfs/app", "filer:/a/app", ""},
		{link, "filer:/a/app", ""},
		{"/x/nfs/app", "filer:/b/app", "not the file system that last served"},
		{"/x/mounted/app", "", ""},
		{"/x/unmounted/app", "", "not on shared storage"},
		{"/x/nfs2", "", "not on shared storage"},
		{link + ".loop", "", "not on shared storage"},
	} {
		in := inspection{table: mountTable{
			{Mountpoint: "/x", FSType: "ext4"},
			{Mountpoint: "/x/mounted", FSType: "ext4"},
			{Mountpoint: "/x/nfs", FSType: "nfs4", Source: "filer:/a", Root: "/"},
		}}
		in.Mounts = []Mount{{Directory: "/x/mounted"}, {Directory: "/x/unmounted"}}
		in.Data, in.Record.FileSystems = []string{c.path}, map[string]string{c.path: c.recorded}
		in.atStart()
		if got := in.found.Obstacle; !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestASpareNeedsTheDiskHoweverItIsNamed(t *testing.T) {
	for _, name := range []string{"/dev/missing", "UUID=missing", "-L missing"} {
		var in inspection
		in.Mount = &Mount{Device: name, Directory: "/x"}
		if in.asSpare(); in.found.Obstacle != missingDevice(name) {
			t.Errorf("%s: got %+v", name, in.found)
		}
	}
}

func TestReadIdentity(t *testing.T) {
	const id = "01234567-89ab-4def-8123-456789abcdef"
	image := filepath.Join(t.TempDir(), "image")
	must(t, os.WriteFile(image, make([]byte, 4<<20), 0o600))
	blank, err := readIdentity(image)
	if err != nil || exec.Command("/sbin/mkfs.ext4", "-qF", "-U", id, image).Run() != nil {
		t.Skip("it needs mkfs.ext4, and direct I/O in the temporary directory")
	}
	if got, err := readIdentity(image); got != "UUID="+id || blank != "" {
		t.Errorf("got %q (%v), and %q while it was blank", got, err, blank)
	}
}

func TestIsFull(t *testing.T) {
	for fs, want := range map[unix.Statfs_t]bool{
		{Blocks: 1e6, Bfree: 5e4}:              true, // only root's reserve is left
		{Blocks: 1e6, Bavail: 1e5, Files: 100}: true,
		{Blocks: 1e6, Bavail: 1e3}:             false,
		{}:                                     false,
	} {
		if IsFull(&fs) != want {
			t.Errorf("%+v: want %t", fs, want)
		}
	}
}

var readJob = newJob("read", os.ReadFile)

func TestHungStorageBlocksOnlyItsOwnJob(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	must(t, unix.Mkfifo(fifo, 0o600))
	var p pool
	defer p.close()
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	for _, ctx := range []context.Context{short, t.Context()} {
		if _, err := readJob.run(ctx, &p, "a", fifo); err != errHangs {
			t.Errorf("got %v", err)
		}
	}
	_, err := readJob.run(t.Context(), &p, "b", os.DevNull)
	must(t, err)
	must(t, os.WriteFile(fifo, nil, 0))
}
