package status

import (
	"fmt"

	"linuxha/internal/cluster/replication"
)

// LossText says what a forced promotion gives up. It follows "which" or "this".
func LossText(l replication.Loss) string {
	if l.Known == 0 {
		return fmt.Sprintf("loses commits only if another node has some after WAL position %s (the cluster cannot tell)", l.Kept)
	}
	return fmt.Sprintf("loses every commit after WAL position %s (at least %s of WAL)", l.Kept, Size(l.Known))
}

// LeastLoss returns the node whose forced promotion would keep the most, or "".
func LeastLoss(r replication.Record, context replication.Context) (best string, least replication.Loss) {
	for _, node := range context.Nodes {
		if loss := r.Loss(node, context); loss.Refusal == "" && (best == "" || loss.Known < least.Known) {
			best, least = node, loss
		}
	}
	return best, least
}

// Size returns a number of bytes in a unit that suits it.
func Size(bytes uint64) string {
	if bytes < 1<<10 {
		return fmt.Sprintf("%d B", bytes)
	}
	size, units := float64(bytes)/(1<<10), []string{"KiB", "MiB", "GiB", "TiB"}
	for ; size >= 1<<10 && len(units) > 1; units = units[1:] {
		size /= 1 << 10
	}
	return fmt.Sprintf("%.1f %s", size, units[0])
}
