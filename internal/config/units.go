package config

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
)

// CheckUnits warns about a systemd unit that several resources manage.
func CheckUnits(cfg *cluster.Config) (out []Problem) {
	owners := map[string]string{}
	for _, u := range Uses(cfg) {
		if u.Agent.Class != "systemd" && u.Agent.Class != "service" {
			continue
		}
		unit := strings.TrimSuffix(u.Agent.Type, ".service")
		if owner, taken := owners[unit]; taken {
			out = append(out, Problem{
				At: u.At, Remark: true,
				Text: fmt.Sprintf("resource %q also manages the unit %q, so stopping one stops the other", owner, unit),
				Hint: "keep one of them; to run the unit on several nodes, use a clone",
			})
		}
		owners[unit] = u.Resource
	}
	return out
}
