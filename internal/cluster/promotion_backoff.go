package cluster

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// Each promotion uses up a timeline, and restarts the server if it fails. So a node whose promotions
// keep failing is tried last, and after a pause that doubles.

const (
	promptPromotions      = 2
	longestPromotionPause = 30 * time.Second
)

// countPromotions returns Database.FailedPromotions for the next record.
func countPromotions(d Database, next replication.Record) map[string]int {
	switch {
	case next.Phase == replication.Serving || next.System == "":
		return nil
	case d.Record.Phase != replication.Granted || next.IsOpen():
		return d.FailedPromotions
	}
	counts := map[string]int{}
	maps.Copy(counts, d.FailedPromotions)
	node := d.Record.Primary.Node
	if PromotionKeepsFailing(d, node) {
		counts[node] = slices.Max(slices.Collect(maps.Values(counts)))
	}
	counts[node]++
	return counts
}

// PromotionKeepsFailing reports whether a node has used up its prompt attempts.
func PromotionKeepsFailing(d Database, node string) bool {
	return d.FailedPromotions[node] >= promptPromotions
}

// PromotionPause returns how much longer a node's next promotion has to wait.
func PromotionPause(d Database, node string, now time.Time) time.Duration {
	if d.Record.IsOpen() || !PromotionKeepsFailing(d, node) {
		return 0
	}
	doublings := min(d.FailedPromotions[node]-promptPromotions, 8)
	return remainsOf(min(2*time.Second<<doublings, longestPromotionPause), now.Sub(d.Closed))
}
