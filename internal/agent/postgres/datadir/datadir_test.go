package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"linuxha/internal/replication"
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

func TestImport(t *testing.T) {
	d, from := Dir{Path: t.TempDir(), UID: os.Geteuid(), GID: os.Getegid()}, t.TempDir()
	files := fstest.MapFS{"postgresql.conf": {Data: []byte("a")}, "extra/b.conf": {Data: []byte("b")}, "start.conf": {}, "conf.d": {Mode: fs.ModeDir}}
	if err := errors.Join(os.CopyFS(from, files), d.Import(from, strings.ToUpper)); err != nil {
		t.Fatal(err)
	}
	entries, _ := os.ReadDir(d.Path)
	if text, _ := d.Read(d.file("extra/b.conf")); string(text) != "B" || fmt.Sprint(entries) != "[d conf.d/ d extra/ - postgresql.conf]" {
		t.Errorf("the data directory has %v, and the included file %q", entries, text)
	}
}
