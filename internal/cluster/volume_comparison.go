package cluster

import (
	"time"

	"linuxha/internal/cluster/volume"
)

// CompareParam is the parameter of ha:volume that can turn the monthly comparison of its copies off.
const CompareParam = "compare"

// Comparison is the last complete comparison of a volume's copies.
type Comparison struct {
	// Time is that of its end. Before the first one, HasRun is false, and Time is when the first month began.
	Time   time.Time `json:"time"`
	HasRun bool      `json:"has_run,omitempty"`
	// Different is the number of bytes that differed.
	Different int64 `json:"different,omitempty"`
}

// ComparisonProgress describes a comparison that the primary runs.
type ComparisonProgress struct {
	IsRunning bool `json:"running,omitempty"`
	Percent   int  `json:"percent,omitempty"`
}

// LastComparison returns the newest one that any node has reported, even one that is off. It ignores one that a
// wrong clock has dated far after now.
func LastComparison(s *State, id string, now time.Time) (last Comparison) {
	for i := range s.Members {
		if c := comparisonReport.Get(&s.Members[i], id); c.Time.After(last.Time) && !IsFromWrongClock(c.Time, now) {
			last = c
		}
	}
	return last
}

// SetComparison returns the commands that record a comparison on m.
func SetComparison(m *Member, id string, c Comparison) []Command {
	return comparisonReport.store(m, id, comparisonReport.Encode(c))
}

// ForgetComparisons returns the commands that delete m's comparisons of volumes that no longer exist.
func ForgetComparisons(s *State, m *Member) (commands []Command) {
	for _, id := range comparisonReport.keys(m) {
		if !volume.Exists(VolumeRecord(s, id)) {
			commands = append(commands, comparisonReport.store(m, id, "")...)
		}
	}
	return commands
}

// PackagesOn returns the versions that m has of the packages of a volume's services. That of a missing package is empty.
func PackagesOn(m *Member, id string) map[string]string {
	if m == nil {
		return nil
	}
	return packagesReport.Get(m, id)
}

// SetPackages returns the commands after which m has reported these versions by volume, and no others.
func SetPackages(m *Member, versions map[string]map[string]string) []Command {
	return packagesReport.replace(m, versions)
}
