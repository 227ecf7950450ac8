package mirror

import (
	"fmt"
	"strconv"
	"strings"

	"linuxha/internal/cluster/volume"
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
	for line := range strings.Lines(output) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != "exists" {
			continue
		}
		fields := map[string]string{}
		for _, word := range words[2:] {
			name, value, _ := strings.Cut(word, ":")
			fields[name] = value
		}
		switch words[1] {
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

// parseAddresses returns the two ends of the connection in the output of 'drbdsetup show', in the form
// that drbdsetup takes. They are empty if the resource is StandAlone.
func parseAddresses(output string) (own, peer string) {
	var address *string
	for line := range strings.Lines(output) {
		words := strings.Fields(strings.TrimSuffix(strings.TrimSpace(line), ";"))
		switch {
		case len(words) == 0:
		case words[0] == "_this_host":
			address = &own
		case words[0] == "_remote_host":
			address = &peer
		case words[0] == "address" && len(words) == 3 && address != nil:
			*address = words[1] + ":" + words[2]
		}
	}
	return own, peer
}
