package status

import (
	"slices"
	"strconv"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
)

func (v *View) volumes() (out []client.Volume) {
	for _, id := range cluster.VolumeIDs(v.State) {
		record := cluster.VolumeRecord(v.State, id)
		if !volume.Exists(record) {
			out = append(out, v.uncreatedVolume(id))
			continue
		}
		x := client.Volume{ID: id, Primary: record.Primary}
		x.Encrypted = record.Encrypted
		report := cluster.VolumeReportOn(v.State.Member(record.Primary), id)
		x.Frozen, x.Different = report.Frozen || v.freezesWithoutQuorum(record), report.Different
		x.Comparing, x.ComparedPercent = report.Comparison.IsRunning, report.Comparison.Percent
		if last := cluster.LastComparison(v.State, id, v.Time); last.HasRun {
			x.Compared = last.Time
		}
		for _, c := range record.Copies {
			x.Copies = append(x.Copies, v.volumeCopy(record, c))
		}
		out = append(out, x)
	}
	return out
}

// freezesWithoutQuorum reports whether this node is a primary that has lost a current copy, and can
// commit neither its exclusion nor a report of the freeze.
func (v *View) freezesWithoutQuorum(record volume.Record) bool {
	_, peer := volume.CopiesOf(record, v.Node)
	if v.Quorate || record.Primary != v.Node || !peer.Current {
		return false
	}
	spare := v.Member(peer.Node)
	return spare != nil && !spare.Reachable && slices.Contains(v.Primitive(record.Resource).PromotedOn(), v.Node)
}

func (v *View) uncreatedVolume(id string) client.Volume {
	x := client.Volume{ID: id, Copies: []client.VolumeCopy{}}
	_, pairs := v.State.Config.ParamsOf(v.State.Config.FindResource(id))
	params, _, _ := builtin.ParseVolume(pairs) // Invalid parameters name no copies.
	for _, disk := range params.Disks {
		c := client.VolumeCopy{Node: disk.Node, State: client.VolumeCopyMissing}
		c.Fault, c.Problem = v.whyDetached(id, disk.Node)
		x.Copies = append(x.Copies, c)
	}
	return x
}

func (v *View) volumeCopy(record volume.Record, c volume.Copy) client.VolumeCopy {
	_, peer := volume.CopiesOf(record, c.Node)
	report := cluster.VolumeReportOn(v.State.Member(c.Node), record.Resource)
	peerReport := cluster.VolumeReportOn(v.State.Member(peer.Node), record.Resource)
	x := client.VolumeCopy{Node: c.Node, State: client.VolumeCopyStale}
	x.Rehearsal = cluster.RehearsalOn(v.State.Member(c.Node), record.Resource)
	switch {
	case c.SetAside:
		x.State = client.VolumeCopySetAside
		return x
	case c.Current:
		x.State = client.VolumeCopyCurrent
	case report.Synchronising:
		x.State, x.Percent = client.VolumeCopySynchronising, report.Percent
	}
	// The node that notices a split brain first disconnects, so the other one may not notice it.
	hasDiverged := report.Diverged || peerReport.Diverged
	switch {
	case report.DiskHangs:
		x.Fault, x.Problem = client.VolumeDiskHangs, "its disk does not respond"
	case hasDiverged && x.State == client.VolumeCopyStale:
		x.Fault, x.Problem = client.VolumeDiverged, "it has diverged from the other copy"
	default:
		x.Fault, x.Problem = v.whyDetached(record.Resource, c.Node)
	}
	return x
}

// whyDetached returns the fault that keeps an online node from running its instance of a volume, if any.
func (v *View) whyDetached(id, node string) (client.VolumeFault, string) {
	m := v.State.Member(node)
	if m == nil || m.State != cluster.NodeOnline || cluster.InstanceOn(v.State, m, id).Serves() {
		return "", ""
	}
	if m.IsUnprepared(id) {
		return client.VolumeUnprepared, v.State.WhyUnprepared(node, id)
	}
	for _, f := range v.Failures {
		if f.Node == node && cluster.ConfiguredID(f.Resource) == id {
			cause, _, _ := strings.Cut(f.Outcome, "; ") // The agent's advice follows.
			return client.VolumeFailed, cause
		}
	}
	return "", ""
}

// mountsStoppedVolume reports whether a primitive belongs to a volume whose mirror was stopped. Its user
// has stopped the whole block.
func mountsStoppedVolume(s *cluster.State, id string) bool {
	volume := cluster.VolumeOf(s, id)
	return volume != nil && volume.Mirror.Stopped
}

// VolumeText describes a volume in one line, without its name.
func VolumeText(x client.Volume) string {
	if len(x.Copies) != 2 || x.Copies[0].State == client.VolumeCopyMissing {
		return "not created"
	}
	first, second := x.Copies[0], x.Copies[1]
	isHealthy := func(c client.VolumeCopy) bool { return c.State == client.VolumeCopyCurrent && c.Problem == "" }
	text := VolumeCopyText(first) + "; " + VolumeCopyText(second)
	if isHealthy(first) && isHealthy(second) {
		text = "mirrored on " + first.Node + " and " + second.Node + ", " + encryptionText(x)
	}
	if x.Comparing {
		text += "; comparing the copies, " + strconv.Itoa(x.ComparedPercent) + " %"
	}
	if x.Different > 0 {
		text += "; the copies differ in " + strconv.FormatInt(x.Different>>10, 10) + " KiB"
	}
	if x.Frozen {
		text += "; writes are frozen"
	}
	return text
}

func encryptionText(x client.Volume) string {
	if x.Encrypted {
		return "encrypted"
	}
	return "not encrypted"
}

// VolumeCopyText describes one copy.
func VolumeCopyText(c client.VolumeCopy) string {
	text := c.Node + " is " + string(c.State)
	switch c.State {
	case client.VolumeCopyMissing:
		text = c.Node + " has no copy yet"
	case client.VolumeCopySynchronising:
		text += ", " + strconv.Itoa(c.Percent) + " %"
	case client.VolumeCopyStale:
		text = c.Node + " may lack writes"
	case client.VolumeCopySetAside:
		text = c.Node + " is set aside"
	}
	if c.Problem != "" {
		text += " (" + c.Problem + ")"
	}
	return text
}

// Volume returns the volume with an ID, or nil.
func Volume(s *client.Status, id string) *client.Volume {
	if i := slices.IndexFunc(s.Volumes, func(v client.Volume) bool { return v.ID == id }); i >= 0 {
		return &s.Volumes[i]
	}
	return nil
}
