package chaos

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// frontAddress returns the virtual IP that moves by VRRP.
func (o Options) frontAddress() netip.Addr {
	if o.IPv6 {
		return lab.ServiceAddress6
	}
	return lab.ServiceTarget.Addr().Next()
}

// dropsAdvertisements reports whether two hosts may hold a VRRP address after a fault.
func dropsAdvertisements(f fault) bool {
	network := []string{"cut all links", "cut incoming", "cut outgoing", "unplug one link", "cut two apart", "loss", "dead fence device",
		lab.NetworkAway.Name, lab.CarrierFlap.Name}
	return slices.Contains(network, f.name)
}

// frontServes reports whether the holder answers the client, or with a balancer every host that
// runs resources.
func (c *chaos) frontServes(ctx context.Context, holder string) bool {
	if !c.balanced {
		return c.lab.AskServer(ctx, c.frontAddress) == holder
	}
	status, err := c.lab.ClusterStatus(ctx)
	if err != nil {
		return false
	}
	var want []string
	for _, n := range status.Nodes {
		if !n.Witness {
			want = append(want, n.Name)
		}
	}
	slices.Sort(want)
	return slices.Equal(c.lab.AskServers(ctx, c.frontAddress), want)
}

// checkFront ends a round. One host must hold the VRRP address and serve the client, and two may
// have held it only if advertisements were lost.
func (c *chaos) checkFront(ctx context.Context) {
	if c.front == nil || c.report.Unrecovered != "" {
		return
	}
	for deadline := time.Now().Add(recoveryTime); ; {
		holder := c.front.Current()
		if holder != "" && c.frontServes(ctx, holder) || lab.Sleep(ctx, 100*time.Millisecond) != nil {
			break
		}
		if time.Now().After(deadline) {
			c.report.Unrecovered = fmt.Sprintf("after %v the VRRP address is not served as configured; the holders are %q", recoveryTime, holder)
			break
		}
	}
	for _, shared := range c.front.Shared() {
		if !c.lossy {
			c.report.Violations = append(c.report.Violations, Violation{At: shared.At, What: "VRRP address", Owners: strings.Fields(shared.Hosts)})
		}
	}
	c.lossy = false
}
