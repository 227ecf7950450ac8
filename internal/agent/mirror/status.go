package mirror

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/drbdevents"
)

// kernelStatus is what 'drbdsetup events2 --now --statistics' shows of one resource.
type kernelStatus struct {
	volume.Status
	minor       string // empty if the resource has no device
	replication string
	// unacknowledged is the number of requests that the peer has yet to answer.
	unacknowledged int64
	// The amounts are in KiB.
	size, outOfSync int64
	// wantedEnds are the addresses that the cluster's state specified at the time. Only drbd.status sets them.
	wantedEnds linkEnds
}

func (s kernelStatus) hasDisk() bool { return s.Disk > volume.Diskless }

func (s kernelStatus) receivesResync() bool {
	return s.replication == "SyncTarget" || s.replication == "PausedSyncT"
}

var diskStates = map[string]volume.Disk{
	"Diskless": volume.Diskless, "Failed": volume.Diskless, "Detaching": volume.Diskless,
	"Inconsistent": volume.Inconsistent, "Outdated": volume.Outdated, "Consistent": volume.Consistent, "UpToDate": volume.UpToDate,
}

// parseStatus fails on incomplete output, because a missing line would read as StandAlone or as stopped.
func parseStatus(output string) (s kernelStatus, err error) {
	s.Disk = volume.Diskless
	connection, complete := "StandAlone", false
	for kind, fields := range drbdevents.Objects(output) {
		switch kind {
		case "resource":
			s.Exists = true
			s.Primary = fields["role"] == "Primary"
			s.Frozen = strings.Contains(fields["suspended"], "fencing")
		case "connection":
			connection = fields["connection"]
		case "device":
			s.minor, s.Disk = fields["minor"], diskStates[fields["disk"]]
			s.size, _ = strconv.ParseInt(fields["size"], 10, 64) // A device without a disk has none.
		case "peer-device":
			s.replication, s.PeerDisk = fields["replication"], diskStates[fields["peer-disk"]]
			s.outOfSync, _ = strconv.ParseInt(fields["out-of-sync"], 10, 64)
			s.unacknowledged, _ = strconv.ParseInt(fields["pending"], 10, 64)
		case "-":
			complete = true
		}
	}
	if !complete {
		return s, fmt.Errorf("drbdsetup has printed an incomplete state: %.200q", output)
	}
	// DRBD shows Connected before the nodes have compared their data. Replication is Off until then.
	hasCompared := s.replication != "" && s.replication != "Off"
	switch {
	case connection == "StandAlone":
		s.Connection = volume.StandAlone
	case connection == "Connected" && hasCompared:
		s.Connection = volume.Established
	default:
		s.Connection = volume.Waiting
	}
	return s, nil
}

// kernelSetup is what 'drbdsetup show' prints of one resource.
type kernelSetup struct {
	disk string // empty if none is attached
	// own and peer are the ends of the connection, in the form that drbdsetup takes. They are empty if the
	// resource is StandAlone.
	own, peer string
	// resyncLimit is in KiB per second, or 0 for DRBD's default.
	resyncLimit int
}

func parseSetup(output string) (s kernelSetup) {
	var address *string
	for line := range strings.Lines(output) {
		words := strings.Fields(strings.TrimSuffix(strings.TrimSpace(line), ";"))
		switch {
		case len(words) == 0:
		case words[0] == "_this_host":
			address = &s.own
		case words[0] == "_remote_host":
			address = &s.peer
		case words[0] == "address" && len(words) == 3 && address != nil:
			*address = words[1] + ":" + words[2]
		case words[0] == "c-max-rate" && len(words) > 1:
			s.resyncLimit, _ = strconv.Atoi(strings.TrimRight(words[1], "k;"))
		case words[0] == "disk" && len(words) == 2 && strings.HasPrefix(words[1], `"`):
			s.disk = strings.Trim(words[1], `"`)
		}
	}
	return s
}

// connects reports whether the connection has these two ends.
func (s kernelSetup) connects(ends linkEnds) bool { return ends == s.ends() }

func (s kernelSetup) ends() linkEnds {
	parse := func(end string) netip.AddrPort {
		_, text, _ := strings.Cut(end, ":")
		address, _ := netip.ParseAddrPort(text) // An invalid one equals no link's address.
		return address
	}
	return linkEnds{parse(s.own), parse(s.peer)}
}
