package ip

import "time"

// A node from which an address was revoked may answer for it until its lease ends. The next holder
// takes the address all the same, and keeps drawing the neighbours to itself (SAFETY.md#revocation, S3).

// revokedPause is the longest pause between announcements during that lease.
const revokedPause = 500 * time.Millisecond

// revoked reports whether a resource was revoked from a node that has not stopped it yet, and the
// length of that node's lease.
func (a *Agent) revoked(resource string) (lease time.Duration, is bool) {
	state := a.o.Host.State()
	for _, node := range state.RevokedFrom(resource) {
		lease = max(lease, state.Member(node).Gate(resource).Expiry())
		is = true
	}
	return lease, is
}

// pauseBefore returns the wait before an announcement; 0: there is none.
func (a *Agent) pauseBefore(h *holding, round int) time.Duration {
	pause := h.config.pauseBefore(round)
	if lease, is := a.revoked(h.resource); is && time.Since(h.since) < lease && (pause == 0 || pause > revokedPause) {
		return revokedPause
	}
	return pause
}
