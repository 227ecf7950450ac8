package systemd

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/agent/logtail"
)

func TestJournalLinesAreBoundedText(t *testing.T) {
	reversed := "long " + strings.Repeat("x", maxJournalLine) + "\n\x1b[2J\x1b]0;title\x07\x1b[31mred\x1b[0m \xff\u202e\n  continued\ndropped\n"
	if got, want := lastLines(reversed, 3), []string{"red \uFFFD", "  continued", "long …"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// testJournal runs under the systemd of TestUnits.
func testJournal(t *testing.T) {
	// The unit stays active: journald cannot attribute the lines of a process that has ended.
	unit := "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh -c 'seq -f \"$$(cat /run/word)-%%g\" 20; journalctl --sync; systemd-notify --ready; exec sleep 600'\n"
	if err := os.WriteFile("/etc/systemd/system/talker.service", []byte(unit), 0o644); err != nil {
		t.Fatal(err)
	}
	read := func(since, until time.Time, n int) string {
		t.Helper()
		lines, err := Journal(t.Context(), "talker", since, until, n)
		if err != nil || len(lines) > n {
			t.Fatal(lines, err)
		}
		return strings.Join(lines, "\n") + "\n"
	}
	talk := func(word string) time.Time {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", "echo "+word+" >/run/word; systemctl daemon-reload; systemctl restart talker").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return time.Now()
	}
	began := time.Now()
	between := talk("early")
	talk("late")
	for _, tt := range []struct {
		since, until time.Time
		n            int
		has, lacks   string
	}{
		{time.Time{}, time.Time{}, 5, "late-20\n", "late-1\n"},
		{began, time.Time{}, 5, "late-20\n", "early"},
		{time.Time{}, between, 5, "early-20\n", "late"},
		{between, time.Time{}, 100, "late-1\n", "early"},
	} {
		if got := read(tt.since, tt.until, tt.n); !strings.Contains(got, tt.has) || strings.Contains(got, tt.lacks) {
			t.Errorf("%+v:\n%s", tt, got)
		}
	}

	var cursor string
	tail := func(q logtail.Request, has, lacks string, skipped bool) {
		t.Helper()
		p, err := ReadJournal(t.Context(), "talker", q)
		got := strings.Join(p.Lines, "\n") + "\n"
		if cursor = p.Cursor; err != nil || len(p.Lines) > q.Lines || !strings.Contains(got, has) || strings.Contains(got, lacks) || p.Skipped != skipped {
			t.Errorf("%+v: %v, skipped: %v\n%s", q, err, p.Skipped, got)
		}
	}
	tail(logtail.Request{Lines: 5}, "late-20\n", "cursor", false)
	tail(logtail.Request{Lines: 0}, "", "late", false)
	tail(logtail.Request{Lines: 100, After: cursor}, "", "late", false)
	tail(logtail.Request{Lines: 100, After: cursor}, "", "late", false)
	if out, err := exec.Command("journalctl", "--rotate").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	talk("rotated")
	tail(logtail.Request{Lines: 100, After: cursor}, "rotated-1\n", "late", false)
	talk("flood")
	tail(logtail.Request{Lines: 10, After: cursor}, "flood", "rotated", true)
}
