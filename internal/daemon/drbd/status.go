package drbd

import (
	"context"
	"os"
	"slices"
	"strings"

	"linuxha/internal/host/drbdevents"
)

const upToDate = "UpToDate"

// status is what the kernel shows of one resource. The lists have an entry for each volume.
type status struct {
	primary   bool
	frozen    bool // writes wait for the fence-peer handler
	minors    []string
	disks     []string
	peerDisks []string
}

func allUpToDate(disks []string) bool {
	return len(disks) > 0 && !slices.ContainsFunc(disks, func(disk string) bool { return disk != upToDate })
}

// writesAlone reports whether this node may have writes that its peer lacks.
func (s status) writesAlone() bool {
	return s.primary && allUpToDate(s.disks) && !allUpToDate(s.peerDisks)
}

// isWhole reports whether both copies are equal. DRBD calls a peer's disk up to date only while it is connected.
func (s status) isWhole() bool { return allUpToDate(s.disks) && allUpToDate(s.peerDisks) }

// isVersion8 reports whether the kernel runs that version of DRBD. A later one can have more peers than one.
func isVersion8() bool {
	text, _ := os.ReadFile("/proc/drbd") // the module may not be loaded
	return strings.HasPrefix(string(text), "version: 8.")
}

// readStatus returns the zero status for a resource that is down.
func readStatus(ctx context.Context, name string) (status, error) {
	events, err := run(ctx, "drbdsetup", "events2", "--now", name)
	return parseStatus(events), err
}

func parseStatus(events string) (s status) {
	for kind, fields := range drbdevents.Objects(events) {
		switch kind {
		case "resource":
			s.primary, s.frozen = fields["role"] == "Primary", fields["suspended"] == "fencing"
		case "device":
			s.minors, s.disks = append(s.minors, fields["minor"]), append(s.disks, fields["disk"])
		case "peer-device":
			s.peerDisks = append(s.peerDisks, fields["peer-disk"])
		}
	}
	return s
}
