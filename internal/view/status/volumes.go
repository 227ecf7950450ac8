package status

import (
	"strconv"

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
		x.Frozen = cluster.VolumeReportOn(v.State.Member(record.Primary), id).Frozen
		for _, c := range record.Copies {
			x.Copies = append(x.Copies, volumeCopy(c, cluster.VolumeReportOn(v.State.Member(c.Node), id)))
		}
		out = append(out, x)
	}
	return out
}

func (v *View) uncreatedVolume(id string) client.Volume {
	x := client.Volume{ID: id, Copies: []client.VolumeCopy{}}
	_, pairs := v.State.Config.FenceParams(v.State.Config.FindResource(id))
	params, _, _ := builtin.ParseVolume(pairs) // Invalid parameters name no copies.
	for _, disk := range params.Disks {
		x.Copies = append(x.Copies, client.VolumeCopy{Node: disk.Node, State: client.VolumeCopyMissing})
	}
	return x
}

func volumeCopy(c volume.Copy, report cluster.VolumeReport) client.VolumeCopy {
	x := client.VolumeCopy{Node: c.Node, State: client.VolumeCopyStale}
	switch {
	case c.SetAside:
		x.State = client.VolumeCopySetAside
	case c.Current:
		x.State = client.VolumeCopyCurrent
	case report.Synchronising:
		x.State, x.Percent = client.VolumeCopySynchronising, report.Percent
	}
	switch {
	case report.DiskHangs:
		x.Problem = "its disk does not respond"
	case report.Diverged && !c.Current:
		x.Problem = "it has diverged from the other copy"
	}
	return x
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
		text = "mirrored on " + first.Node + " and " + second.Node
	}
	if x.Frozen {
		text += "; writes are frozen"
	}
	return text
}

// VolumeCopyText describes one copy.
func VolumeCopyText(c client.VolumeCopy) string {
	text := c.Node + " is " + string(c.State)
	switch c.State {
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
