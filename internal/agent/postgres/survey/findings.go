package survey

import (
	"fmt"
	"slices"

	"linuxha/internal/replication"
)

// mostOfAKind bounds the findings. A count of the others would change with every visit.
const mostOfAKind = 3

const (
	provideHint   = "install or mount on that host what the others have"
	collationHint = "give all hosts the same version of glibc and ICU"
	reindexHint   = "once all hosts have the same glibc and ICU, run REINDEX DATABASE there, and then " +
		"ALTER DATABASE ... REFRESH COLLATION VERSION, or ALTER COLLATION ... REFRESH VERSION"
)

// Findings returns the faults of each kind. Their texts are the same on all hosts that share them.
func (v *Survey) Findings() map[replication.FindingKind][]replication.Finding {
	all := map[replication.FindingKind][]replication.Finding{replication.CannotServe: nil, replication.CollationDiffers: nil, replication.NeedsReindex: nil}
	add := func(kind replication.FindingKind, hint, format string, args ...any) {
		if f := (replication.Finding{Kind: kind, Text: fmt.Sprintf(format, args...), Hint: hint}); len(all[kind]) < mostOfAKind && !slices.Contains(all[kind], f) {
			all[kind] = append(all[kind], f)
		}
	}
	for _, location := range v.Tablespaces {
		add(replication.CannotServe, provideHint, "the tablespace %q is missing or not mounted", location)
	}
	for _, d := range v.newestFirst() {
		for _, why := range d.Lacks {
			add(replication.CannotServe, provideHint, "database %q: %s", d.Name, why)
		}
		for _, name := range d.Libraries {
			add(replication.CannotServe, provideHint, "the extension library %.200q is missing", name)
		}
		for _, m := range d.Mismatches {
			add(replication.CollationDiffers, collationHint, "database %q needs version %.40q of the collation %s, and the host has %q", d.Name, m.Recorded, m.Collation, m.Actual)
		}
		if d.Damage != nil {
			add(replication.NeedsReindex, reindexHint, "database %q was served with another collation version, so its indexes may give wrong results until a REINDEX", d.Name)
		}
	}
	return all
}
