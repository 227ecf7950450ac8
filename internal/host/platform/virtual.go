package platform

import (
	"context"
	"strings"

	"linuxha/internal/host/spawn"
)

// Hypervisor returns systemd's name for what this host runs on, such as "kvm". It is "none" on a
// physical machine, and "" if systemd cannot tell.
func Hypervisor(ctx context.Context) string {
	output, _ := spawn.Command(ctx, "systemd-detect-virt", "--vm").Output() // It exits with 1 after "none".
	return strings.TrimSpace(string(output))
}
