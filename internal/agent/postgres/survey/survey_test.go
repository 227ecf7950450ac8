package survey

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestSharedFaultsHideNoOther(t *testing.T) {
	lacking := func(libraries string, peers ...replication.Faults) replication.Faults {
		v := Survey{Databases: map[uint64]*database{1: {Libraries: strings.Fields(libraries)}}}
		return replication.Report{Findings: v.Findings(peers)[replication.CannotServe]}.Faults()
	}
	primary := []replication.Faults{lacking("a b c d")}
	if own := lacking("d").Beyond(primary); len(own) != 0 {
		t.Errorf("a shared fault counts: %q", own)
	}
	if len(lacking("a b c d e").Beyond(primary)) == 0 {
		t.Error("a fifth fault does not count")
	}
	if own := lacking("a b c d e", primary...).Beyond(primary); !slices.Equal(own, []string{`the extension library "e" is missing`}) {
		t.Errorf("the fifth fault is not named: %q", own)
	}
}

func TestDamageReachesOtherCopiesAndEnds(t *testing.T) {
	from, to := Survey{Databases: map[uint64]*database{}}, Survey{Databases: map[uint64]*database{}}
	for oid := range uint64(3 * mostTold) {
		from.Databases[oid] = &database{Damage: &damage{[]mismatch{{"default", "1", "2"}}, 80}}
		to.Databases[oid] = &database{}
	}
	for from.steps = range 3 * toldFor {
		to.Hear(from.Damage())
	}
	if to = Resume("", to.Save()); len(to.Databases) != len(from.Databases) || to.Damage() != "" {
		t.Fatalf("it has heard of %d databases, and passes on %q without a visit", len(to.Databases), to.Damage())
	}
	for name, c := range map[string]struct {
		indexes []uint64
		version string
		remains bool
	}{"half rebuilt": {[]uint64{50, 90}, "1", true}, "all but the last": {[]uint64{80, 90}, "1", true}, "rebuilt": {[]uint64{81, 90}, "1", false}, "refreshed": {[]uint64{7, 8}, "2", false}} {
		if left := to.Databases[0].Heard[0].remainder(c.indexes, map[string]string{"default": c.version}); (left != nil) != c.remains {
			t.Errorf("%s: %v is left", name, left)
		}
	}
}
