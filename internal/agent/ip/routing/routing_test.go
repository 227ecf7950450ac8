package routing

import (
	"testing"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"linuxha/internal/driver/nettest"
)

// A test cannot boot a kernel without IPv6, so this one names another family that has no routes.
func TestARouteOfAMissingFamilyIsAbsent(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	request, message := nl.NewNetlinkRequest(unix.RTM_DELROUTE, unix.NLM_F_ACK), nl.NewRtDelMsg()
	message.Family = unix.AF_IPX
	request.AddData(message)
	if _, err := request.Execute(unix.NETLINK_ROUTE, 0); !isAbsent(err) {
		t.Errorf("a stop would fail with: %v", err)
	}
}
