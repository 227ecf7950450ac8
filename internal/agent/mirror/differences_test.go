package mirror

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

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
