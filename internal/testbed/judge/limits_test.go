package judge

import (
	"slices"
	"testing"
)

func TestLimits(t *testing.T) {
	byRow, err := ParseLimits(`
		# a comment
		first   downtime/too-short  always     # what was seen
		second  downtime/too-short  sometimes`)
	if err != nil {
		t.Fatal(err)
	}
	short, long := Finding{Rule: Downtime, Clause: "too-short"}, Finding{Rule: Downtime, Clause: "too-long"}
	first, second := byRow["first"], byRow["second"]
	if !first.Allow(short) || !second.Allow(short) || !ByDesign(Downtime).Allow(long) {
		t.Error("a known finding is not allowed")
	}
	if first.Allow(long) || byRow["third"].Allow(short) {
		t.Error("a limit covers another clause or row")
	}
	if got := first.Repaired([]Finding{long}); !slices.Equal(got, first) {
		t.Errorf("a repair goes unnoticed: %v", got)
	}
	if got := slices.Concat(first.Repaired([]Finding{short}), second.Repaired(nil)); len(got) > 0 {
		t.Errorf("%v count as repaired", got)
	}
}

func TestInvalidLimits(t *testing.T) {
	for _, text := range []string{
		"row previews",
		"row previews often",
		"row previews sometimes\n\nother races always",
	} {
		if _, err := ParseLimits(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
