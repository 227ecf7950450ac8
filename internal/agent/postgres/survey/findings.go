package survey

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster/replication"
)

// A report has the texts of a few findings of each kind, and the digests of some more.
const mostOfAKind, mostOmitted = 3, 100

const (
	provideHint   = "install or mount on that host what the others have"
	collationHint = "give all hosts the same version of glibc and ICU"
	reindexHint   = "once all hosts have the same glibc and ICU, run REINDEX DATABASE there, and then " +
		"ALTER DATABASE ... REFRESH COLLATION VERSION, or ALTER COLLATION ... REFRESH VERSION"
)

// Findings returns the faults of each kind, first those that the fewest peers have. The text of a host's
// fault names only its cause, so it does not depend on which databases the host has visited so far.
func (v *Survey) Findings(peers []replication.Faults) map[replication.FindingKind][]replication.Finding {
	all := map[replication.FindingKind][]replication.Finding{replication.CannotServe: nil, replication.CollationDiffers: nil, replication.NeedsReindex: nil}
	sharers := map[string]int{}
	add := func(kind replication.FindingKind, hint, format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		if _, known := sharers[text]; known {
			return
		}
		all[kind], sharers[text] = append(all[kind], replication.Finding{Kind: kind, Text: text, Hint: hint}), 0
		for _, peer := range peers {
			if peer.Has(replication.FaultDigest(text)) {
				sharers[text]++
			}
		}
	}
	for _, location := range v.Tablespaces {
		add(replication.CannotServe, provideHint, "the tablespace %q is missing or not mounted", location)
	}
	for _, d := range v.newestFirst() {
		where := fmt.Sprintf(" (found in database %q)", d.Name)
		for _, why := range slices.Concat(d.Lacks, d.Unloadable) {
			add(replication.CannotServe, provideHint+where, "%s", why)
		}
		for _, name := range d.Libraries {
			add(replication.CannotServe, provideHint+where, "the extension library %.200q is missing", name)
		}
		for _, m := range d.Mismatches {
			add(replication.CollationDiffers, fmt.Sprintf("%s (found in database %q, collation %s)", collationHint, d.Name, m.Collation), "the data needs collation version %.40q, and the host has %q", m.Recorded, m.Actual)
		}
		if d.Damage != nil {
			add(replication.NeedsReindex, reindexHint, "database %q was served with another collation version, so its indexes may give wrong results until a REINDEX", d.Name)
		}
	}
	for kind, found := range all {
		if len(found) <= mostOfAKind {
			continue
		}
		if kind != replication.NeedsReindex { // which makes no copy unfit
			// The choice of the digests ignores the peers, or each report could change the next one.
			slices.SortFunc(found, func(a, b replication.Finding) int { return cmp.Compare(a.Text, b.Text) })
			found = first(found, mostOfAKind+mostOmitted)
			slices.SortStableFunc(found, func(a, b replication.Finding) int { return sharers[a.Text] - sharers[b.Text] })
			for _, f := range found[mostOfAKind:] {
				found[0].Omitted += replication.FaultDigest(f.Text) + " "
			}
		}
		all[kind] = found[:mostOfAKind]
	}
	return all
}

func first[T any](list []T, n int) []T { return list[:min(n, len(list))] }
