package logtail

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestLinesAreBoundedText(t *testing.T) {
	for _, tt := range []struct {
		text  string
		lines int
		want  []string
	}{
		{"", 5, nil},
		{"a\n", 0, nil},
		{"\n", 5, []string{""}},
		{"a\n\nb", 5, []string{"a", "", "b"}},
		{"a\nb\nc\n", 2, []string{"b", "c"}},
		{"\x1b[2J\x1b]0;title\x07red\x00\u009b\u202e \xff\r\nhid\rden\n", 5, []string{"red \uFFFD", "hid", "den"}},
		{"x" + strings.Repeat("ä", MaxLine), 5, []string{"x" + strings.Repeat("ä", MaxLine/2-1) + "…"}},
	} {
		var p Part
		if p.Fill(Request{Lines: tt.lines}, []byte(tt.text), false); !slices.Equal(p.Lines, tt.want) || p.Skipped {
			t.Errorf("%.40q: %.60q, skipped: %v", tt.text, p.Lines, p.Skipped)
		}
	}
}

// follower reads a file as 'ha resource logs -f' does.
type follower struct {
	*testing.T
	File
	cursor string
}

func follow(t *testing.T) *follower {
	path := filepath.Join(t.TempDir(), "log")
	return &follower{T: t, File: File{path, path + ".1"}}
}

func (f *follower) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *follower) write(text string) {
	file, err := os.OpenFile(f.Path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	f.must(err)
	defer file.Close()
	_, err = file.WriteString(text)
	f.must(err)
}

// copyTruncate rotates the file, and drops its first bytes.
func (f *follower) copyTruncate(drop int) {
	data, err := os.ReadFile(f.Path)
	f.must(err)
	written := time.Now()
	if before, err := os.Stat(f.Rotated); err == nil { // file times are coarse
		written = before.ModTime().Add(time.Second)
	}
	f.must(os.WriteFile(f.Rotated, data[drop:], 0o600))
	f.must(os.Chtimes(f.Rotated, written, written))
	f.must(os.Truncate(f.Path, 0))
}

func (f *follower) expect(want string, skipped bool) {
	f.Helper()
	p, err := f.Read(Request{Lines: 10000, After: f.cursor, Follow: true})
	f.must(err)
	if f.cursor = p.Cursor; strings.Join(p.Lines, " ") != want || p.Skipped != skipped {
		f.Errorf("read %.80q, skipped: %v; want %.80q, %v", strings.Join(p.Lines, " "), p.Skipped, want, skipped)
	}
}

func TestFollowingSurvivesRotation(t *testing.T) {
	f := follow(t)
	f.expect("", false)
	f.write("a\n")
	f.expect("a", false)
	f.expect("", false)

	f.write("b\n")
	f.copyTruncate(0)
	f.write("longer than before\n")
	f.expect("b longer than before", false)

	f.write(strings.Repeat("x", markSize) + "\n")
	f.expect(strings.Repeat("x", markSize), false)
	f.write("c\n")
	f.copyTruncate(5)
	f.expect("c", false)

	f.write("d\n") // the cursor is at the beginning of an empty file
	f.copyTruncate(0)
	f.write("e\n")
	f.expect("d e", false)

	f.write("f\n")
	f.must(os.Rename(f.Path, f.Rotated))
	f.expect("f", false)
	f.write("g\n")
	f.expect("g", false)

	f.must(os.Truncate(f.Path, 0))
	f.write("h\n")
	f.expect("h", true)

	f.cursor = ""
	f.expect("e f h", false)
}

func TestAnUnfinishedLineWaitsForItsEnd(t *testing.T) {
	f := follow(t)
	age := func(d time.Duration) { f.must(os.Chtimes(f.Path, time.Time{}, time.Now().Add(-d))) }
	f.write("a\nb")
	age(-time.Hour) // however slow this test is, the line is new
	f.expect("a", false)
	f.write("c\nd")
	age(time.Hour)
	f.expect("bc d", false)
}

func TestAnEarlierRunIsOmitted(t *testing.T) {
	f := follow(t)
	f.write("a\n")
	f.must(os.Chtimes(f.Path, time.Time{}, time.Now().Add(-2*time.Hour)))
	for within, want := range map[time.Duration]int{time.Hour: 0, 3 * time.Hour: 1} {
		if p, err := f.Read(Request{Lines: 5, Within: within}); err != nil || len(p.Lines) != want {
			t.Errorf("within %v: %q, %v", within, p.Lines, err)
		}
	}
}

func TestAFloodIsCutAndReported(t *testing.T) {
	f := follow(t)
	f.expect("", false)
	for _, width := range []int{5, 500} { // too many lines, too many bytes
		var flood strings.Builder
		for i := range 12000 {
			fmt.Fprintf(&flood, "%0*d\n", width, i)
		}
		f.write(flood.String())
		p, err := f.Read(Request{Lines: 10000, After: f.cursor})
		f.must(err)
		if want := min(10000, MaxBytes/(width+1)); len(p.Lines) != want || len(p.Lines[0]) != width || !strings.HasSuffix(p.Lines[want-1], "11999") || !p.Skipped {
			t.Errorf("%d lines of %d bytes, skipped: %v", len(p.Lines), width, p.Skipped)
		}
		f.cursor = p.Cursor
		f.expect("", false)
	}
}

func TestWhatIsNoLog(t *testing.T) {
	f := follow(t)
	if p, err := f.Read(Request{Lines: 1}); err != nil || !p.Missing {
		t.Errorf("no file: %+v, %v", p, err)
	}
	if _, err := f.Read(Request{After: `{"offset":-1}`}); err == nil {
		t.Error("an invalid cursor is accepted")
	}
	f.must(syscall.Mkfifo(f.Path, 0o600))
	if _, err := f.Read(Request{Lines: 1}); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("a pipe: %v", err)
	}
}
