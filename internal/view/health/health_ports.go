package health

import (
	"fmt"
	"maps"
	"slices"
)

func findUnboundPorts(h *Host) []problem {
	var found, ids []string
	for _, port := range slices.Sorted(maps.Keys(h.UnboundPorts)) {
		if id := h.State.Config.HealthPorts()[port]; id != "" {
			found = append(found, fmt.Sprintf("%s cannot open health_port %d of %s: %v", h.Node, port, id, h.UnboundPorts[port]))
			ids = append(ids, id)
		}
	}
	return when(found != nil, problem{
		resources: ids, text: firstFew(found),
		hint: "load balancers get no valid answer there; stop the program that has the port ('ss -ltnp' names it), or choose another port",
	})
}
