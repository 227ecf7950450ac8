package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"linuxha/internal/cluster/replication"
)

func TestRecordEnd(t *testing.T) {
	for _, tt := range []struct {
		manager string
		length  int
		start   string
		kind    string
		want    uint64
	}{
		{"XLOG", 114, "0/01741588", "CHECKPOINT_SHUTDOWN redo 0/1741588", 0x1741600},
		{"Heap", 64, "0/01741FC0", "INSERT", 0x1742000},                 // up to the end of a page
		{"Heap", 65, "0/01741FC0", "INSERT", 0x1742020},                 // past a page's header
		{"Heap", 65, "1/01FFFFC0", "INSERT", 0x102000030},               // past a segment's header
		{"Heap", 64 + 8168 + 8, "0/01741FC0", "INSERT", 0x1744000 + 32}, // across a whole page
		{"XLOG", 24, "0/01741588", "SWITCH ", 0x2000000},
	} {
		line := fmt.Sprintf("rmgr: %-11s len (rec/tot): %6d/%6d, tx: %10d, lsn: %s, prev 0/01741510, desc: %s", tt.manager, 24, tt.length, 0, tt.start, tt.kind)
		if got, err := RecordEnd(line, 16<<20, 8); got != tt.want || err != nil {
			t.Errorf("%s: got %X, %v, want %X", line, got, err, tt.want)
		}
	}
	if _, err := RecordEnd("rmgr: something else", 16<<20, 8); err == nil {
		t.Error("a line of another format is accepted")
	}
}

func TestReserve(t *testing.T) {
	d := Dir{Path: t.TempDir(), UID: os.Geteuid(), GID: os.Getegid()}
	own := replication.History{{Timeline: 1}, {Timeline: 3, Start: 0x1_00000100}, {Timeline: 4, Start: 0x2_00000000}}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(timelines ...uint32) {
		t.Helper()
		if got, _ := d.timelines(); !slices.Equal(got, timelines) {
			t.Fatalf("there are history files for %v, want %v", got, timelines)
		}
		for i, branch := range own {
			if got, err := d.History(branch.Timeline); err != nil || !slices.Equal(got, own[:i+1]) {
				t.Fatalf("the history of timeline %d is %v, %v", branch.Timeline, got, err)
			}
		}
	}
	must(os.Mkdir(d.file("pg_wal"), 0o700))
	must(d.Write(d.file("pg_wal", HistoryFile(4)), []byte(formatHistory(own)))) // as after a base backup
	want(4)
	must(d.Reserve(own, 7))
	want(6, 5, 4, 3, 2)
	must(d.PrepareStart()) // the promotion has not happened
	want(4, 3, 2)
	if d.Reserve(own, 4) == nil {
		t.Error("a timeline is used twice")
	}
}

func TestAStaleLockFileShowsNoServer(t *testing.T) {
	d := Dir{Path: t.TempDir(), UID: os.Geteuid(), GID: os.Getegid()}
	if err := d.Write(d.file("postmaster.pid"), fmt.Appendf(nil, "%d\n%s\n1\n5432\n/run\n*\n1 1\nready   \n", os.Getpid(), d.Path)); err != nil {
		t.Fatal(err)
	}
	if p := d.Postmaster(); p.PID != 0 {
		t.Errorf("a process that works elsewhere is taken for %+v", p)
	}
	t.Chdir(d.Path)
	if p := d.Postmaster(); p != (Postmaster{PID: os.Getpid(), Port: 5432, Socket: "/run", Ready: true}) {
		t.Errorf("got %+v", p)
	}
}

func TestUnarchived(t *testing.T) {
	for _, tt := range []struct {
		history replication.History
		want    []uint32
	}{
		{replication.History{{Timeline: 1}}, nil},
		{replication.History{{Timeline: 1}, {Timeline: 2, Start: 100}, {Timeline: 3, Start: 200}}, nil},
		{replication.History{{Timeline: 1}, {Timeline: 3, Start: 100}, {Timeline: 6, Start: 200}}, []uint32{4, 5}},
		{replication.History{{Timeline: 1}, {Timeline: 2, Start: 100}, {Timeline: 4, Start: 200}, {Timeline: 5, Start: 299}}, []uint32{3, 4}},
	} {
		if got := unarchived(tt.history, 0, 100); !slices.Equal(got, tt.want) {
			t.Errorf("%v: got %v, want %v", tt.history, got, tt.want)
		}
	}
}

func TestWipeKeepsLeftoverTablespaces(t *testing.T) {
	d, location := Dir{Path: t.TempDir() + "/data", UID: os.Geteuid(), GID: os.Getegid()}, t.TempDir()
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	must(os.CopyFS(location, fstest.MapFS{"PG_15_1/table": {}, "PG_14_1/table": {}, "lost+found": {Mode: fs.ModeDir}}),
		os.CopyFS(d.Path, fstest.MapFS{"PG_VERSION": {Data: []byte("15")}, "pg_tblspc": {Mode: fs.ModeDir}}),
		os.Symlink(location, d.file("pg_tblspc", "16999")), d.Claim("db"), d.NoteTablespaces(), os.RemoveAll(d.Path))
	err := d.Wipe(15, Outside{Tablespaces: []string{location}})
	must(err)
	if left, _ := filepath.Glob(location + "/PG_*/table"); len(left) != 2 || !strings.Contains(left[1], "PG_15_1.old-") {
		t.Errorf("the location has %v", left)
	}

	// Another database has taken the name.
	must(os.RemoveAll(d.Path), os.CopyFS(location, fstest.MapFS{"PG_15_1/table": {}}))
	if err = d.Wipe(15, Outside{Tablespaces: []string{location}}); err == nil || !strings.Contains(err.Error(), "not this database's") {
		t.Errorf("got %v", err)
	}
	_, err = os.Stat(location + "/PG_15_1/table")
	must(err)
}
