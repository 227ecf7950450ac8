package cli

import (
	"fmt"
	"io"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// printBalancers prints a line with the shares of each balanced virtual IP.
func printBalancers(out io.Writer, resources []client.Resource, now time.Time) {
	for _, r := range resources {
		printBalancers(out, r.Members, now)
		var parts []string
		for _, b := range r.Backends {
			text := b.Node
			if b.Share > 0 {
				text += fmt.Sprintf(" %d %%", b.Share)
			}
			switch cluster.BackendState(b.State) {
			case cluster.BackendServing:
			case cluster.BackendDraining:
				text += fmt.Sprintf(" draining (%d open, %s left)", b.Connections, max(b.Until.Sub(now), 0).Round(time.Second))
			default:
				text += " " + b.State
			}
			parts = append(parts, text)
		}
		if parts != nil {
			fmt.Fprintf(out, "%s balances: %s\n", r.ID, strings.Join(parts, ", "))
		}
	}
}
