package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// CheckVirtualDomains remarks on the known faults of ocf:heartbeat:VirtualDomain, once for all
// guests that use it.
func CheckVirtualDomains(cfg *cluster.Config) []Problem {
	guests := slices.DeleteFunc(Uses(cfg), func(u Use) bool { return u.Agent != cluster.VirtualDomainAgent })
	if len(guests) == 0 {
		return nil
	}
	subject := "VirtualDomain"
	if len(guests) > 1 {
		subject = fmt.Sprintf("VirtualDomain (%d resources)", len(guests))
	}
	remark := func(text, hint string) Problem {
		return Problem{At: guests[0].At, Member: "agent", Remark: true, Text: subject + " " + text, Hint: `use agent = "ha:vm", or ` + hint}
	}
	return []Problem{
		remark("reports a running guest as stopped if its XML file is unreadable, so the guest can run twice on one disk",
			"keep the XML file on each node's own disk"),
		remark("fails a move to a node whose libvirt is down, which restarts the guest and can get that node fenced",
			"run 'ha ready' before each move"),
		remark("reports a paused guest as running, so 'ha status' and 'ha check' show no problem",
			"add a check block for a service in the guest"),
	}
}
