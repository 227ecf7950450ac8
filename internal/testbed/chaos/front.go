package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// frontAddress is the virtual IP that moves by VRRP.
var frontAddress = lab.ServiceTarget.Addr().Next()

// dropsAdvertisements reports whether two hosts may hold a VRRP address after a fault.
func dropsAdvertisements(f fault) bool {
	network := []string{"cut all links", "cut incoming", "cut outgoing", "unplug one link", "cut two apart", "loss", "dead fence device",
		lab.NetworkAway.Name, lab.CarrierFlap.Name}
	return slices.Contains(network, f.name)
}

// checkFront ends a round. One host must hold the VRRP address and serve the client, and two may
// have held it only if advertisements were lost.
func (c *chaos) checkFront(ctx context.Context) {
	if c.front == nil || c.report.Unrecovered != "" {
		return
	}
	for deadline := time.Now().Add(recoveryTime); ; {
		holder := c.front.Current()
		if holder != "" && c.lab.AskServer(ctx, frontAddress) == holder || lab.Sleep(ctx, 100*time.Millisecond) != nil {
			break
		}
		if time.Now().After(deadline) {
			c.report.Unrecovered = fmt.Sprintf("after %v the VRRP address is not served by one host; the holders are %q", recoveryTime, holder)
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
