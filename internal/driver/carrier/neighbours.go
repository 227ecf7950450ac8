package carrier

import (
	"slices"
	"time"

	"github.com/vishvananda/netlink"
)

// The pauses between retries double from the first to the last. A switch port or the other end
// of a cable may begin to forward a little after the carrier is back.
const (
	firstPause = 20 * time.Millisecond
	lastPause  = 640 * time.Millisecond
)

// resolver repeats ARP and NDP requests after a carrier has returned. The kernel forgets an
// interface's neighbours with its carrier, loses the request that it sends meanwhile, and
// repeats it only after a second: long enough for a node to be taken for lost.
type resolver struct {
	due        <-chan time.Time // when to call retry; nil: never
	pause      time.Duration
	interfaces []int
}

func (r *resolver) start(interfaces []int) {
	r.interfaces, r.pause = interfaces, firstPause
	r.retry()
}

// retry restarts every pending resolution. If that fails, the kernel's own retry remains.
func (r *resolver) retry() {
	neighbours, _ := netlink.NeighList(0, netlink.FAMILY_ALL)
	for _, n := range neighbours {
		if n.State != netlink.NUD_INCOMPLETE || !slices.Contains(r.interfaces, n.LinkIndex) {
			continue
		}
		// Deleting the entry would drop the packets that wait for it, and fail other programs'
		// connection attempts. Resetting and then using it keeps them.
		entry := netlink.Neigh{LinkIndex: n.LinkIndex, Family: n.Family, IP: n.IP, State: netlink.NUD_NONE}
		if netlink.NeighSet(&entry) == nil {
			entry.Flags = netlink.NTF_USE
			netlink.NeighSet(&entry)
		}
	}
	r.due = nil
	if r.pause <= lastPause {
		r.due = time.After(r.pause)
		r.pause *= 2
	}
}
