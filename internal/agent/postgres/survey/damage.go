package survey

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"linuxha/internal/agent/postgres/session"
)

// A report tells of the damage in a few databases, and of the next few some steps later.
const (
	mostTold = 8 // databases
	toldFor  = 3 // steps
)

// damage says that a host has been the primary with mismatches. Neither a switchover nor the repair or
// loss of that host undoes that. It ends when the indexes are rebuilt, or the versions are refreshed.
// Each copy reads that in its own catalog, so an outdated peer cannot bring it back.
type damage struct {
	Mismatches []mismatch `json:"mismatches"`
	// UpTo is the highest file number of an index on text at that time. A rebuilt one gets a higher number,
	// unless the counter has wrapped around; then only the refresh ends the damage.
	UpTo uint64 `json:"up_to"`
}

// remainder returns what is left of the damage, which may be nil, given the present indexes and versions.
func (x *damage) remainder(indexes []uint64, recorded map[string]string) *damage {
	if x == nil || len(indexes) == 0 || indexes[0] > x.UpTo {
		return nil
	}
	left := slices.DeleteFunc(slices.Clone(x.Mismatches), func(m mismatch) bool { return recorded[m.Collation] != m.Recorded })
	if len(left) == 0 {
		return nil
	}
	return &damage{left, x.UpTo}
}

// textIndexes returns the sorted file numbers of the indexes with a collation other than C and POSIX.
func textIndexes(ctx context.Context, s *session.Session) (files []uint64, err error) {
	rows, err := s.Rows(ctx, `select relfilenode from pg_index join pg_class on oid = indexrelid
		where oid >= 16384 and relfilenode <> 0 and not indcollation::oid[] <@ '{0, 950, 951}' order by 1`)
	for _, row := range rows {
		files = append(files, row.Number(0))
	}
	return files, err
}

// Damage returns a sample of the damage for the other copies' Hear, or "".
func (v *Survey) Damage() string {
	damaged := slices.DeleteFunc(slices.Sorted(maps.Keys(v.Databases)), func(oid uint64) bool { return v.Databases[oid].Damage == nil })
	pages := slices.Collect(slices.Chunk(damaged, mostTold))
	if len(pages) == 0 {
		return ""
	}
	told := map[uint64]damage{}
	for _, oid := range pages[v.steps/toldFor%len(pages)] {
		x := v.Databases[oid].Damage
		told[oid] = damage{first(x.Mismatches, mostOfAKind), x.UpTo}
	}
	text, _ := json.Marshal(told) // plain data never fails
	return string(text)
}

// Hear notes another copy's Damage, for the next visits to verify.
func (v *Survey) Hear(text string) {
	var told map[uint64]damage
	if json.Unmarshal([]byte(text), &told) != nil {
		return
	}
	for oid, x := range told {
		// An outdated peer must not displace what another one tells.
		if d := v.Databases[oid]; d != nil && d.Damage == nil && x.UpTo > 0 && len(d.Heard) < mostTold &&
			!slices.ContainsFunc(d.Heard, func(known damage) bool { return known.UpTo == x.UpTo }) {
			d.Heard = append(d.Heard, x)
		}
	}
}
