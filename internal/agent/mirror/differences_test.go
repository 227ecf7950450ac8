package mirror

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
)

// dump is from drbdmeta 9.22.
const dump = `uuid {
    0x0000000000000004; 0x0000000000000000; 0x0000000000000000; 0x0000000000000000;
}
bm {
   # at 0kB
    0x0000000000000008; 0x0000000000000000; 0x0000000000000000; 0x0000000000000000;
    0x0000000000000000; 0x0000000000000000; 0x0000000000000000; 0x0000000000000000;
    0x0000000000000000; 0x8000000000000000; 0x0000000000000000; 0x0000000000000000;
    924 times 0x0000000000000000;
    0x0000000000000000; 0x0000000300000000; 0x0000000000000000; 0x0000000000000000;
    1060 times 0x0000000000000000;
    12 times 0xFFFFFFFFFFFFFFFF;
    13860 times 0x0000000000000000;
}
# bits-set 772;
`

func TestParseBitmap(t *testing.T) {
	if got, want := parseBitmap(dump, 6), []int64{3, 639, 60000, 60001, 128000, 128001}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := parseBitmap(dump, maxRechecked); len(got) != 772 {
		t.Errorf("got %d blocks", len(got))
	}
}

func block(number int64, first, second string) comparedBlock {
	return comparedBlock{Number: number, Versions: [2][]byte{[]byte(first), []byte(second)}}
}

func TestOnlyABlockThatDiffersAgainCounts(t *testing.T) {
	first := []comparedBlock{block(1, "a", "a"), block(2, "b", "a"), block(3, "b", "a"), block(4, "a", "a"), block(5, "a", "x")}
	second := []comparedBlock{block(1, "a", "a"), block(2, "b", "b"), block(3, "c", "b"), block(4, "b", "a"), block(5, "a", "x")}
	if got := lastingDifferences(first, second); len(got) != 1 || got[0].Number != 5 {
		t.Errorf("got %v", got)
	}
}

func TestALaterDifferenceOverwritesNoSavedVersion(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "data")
	record := volume.Record{Copies: [2]volume.Copy{{Node: "alpha"}, {Node: "beta"}}}
	for _, b := range []comparedBlock{block(7, "good", "bad"), block(7, "good", "bad"), block(7, "good", "worse")} {
		if err := saveBlocks(t.Context(), directory, record, []comparedBlock{b}); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	paths, _ := filepath.Glob(filepath.Join(directory, "7-*.beta"))
	for _, path := range paths {
		content, _ := os.ReadFile(path)
		got = append(got, string(content))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"bad", "worse"}) {
		t.Errorf("got %q", got)
	}
}

func TestSavedBlocksWarnUntilARepair(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "data")
	record := volume.Record{Copies: [2]volume.Copy{{Node: "alpha"}, {Node: "beta"}}}
	save := func() error { return saveBlocks(t.Context(), directory, record, []comparedBlock{block(7, "a", "b")}) }
	settle := func() error { return settleBlocks(directory) }
	for _, step := range []struct {
		name  string
		do    func() error
		warns bool
		files int
	}{
		{"a repair without saved blocks", settle, false, 0},
		{"a difference", save, true, 2},
		{"its repair", settle, false, 2},
		{"the same difference again", save, true, 2},
		{"the deletion of the directory", func() error { return os.RemoveAll(directory) }, false, 0},
	} {
		if err := step.do(); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		files, _ := filepath.Glob(filepath.Join(directory, "7-*"))
		if warns := hasUnsettledBlocks(directory); warns != step.warns || len(files) != step.files {
			t.Errorf("after %s, there is a warning: %v, and the files are %v", step.name, warns, files)
		}
	}
}

func TestWhenMarkedBlocksAreReadAgain(t *testing.T) {
	for _, tt := range []struct {
		name       string
		marked     int64
		age        time.Duration
		isHarmless bool
		want       bool
	}{
		{"they have just differed", 8, 0, false, false},
		{"they differed a while ago", 8, recheckPause, false, true},
		{"none differed again", 8, 24 * time.Hour, true, false},
		{"there are more marks", 12, 0, true, true},
	} {
		last := rechecks{marked: 8, at: time.Now().Add(-tt.age), isHarmless: tt.isHarmless}
		if got := last.isDue(tt.marked); got != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
}
