package health

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

func (f *facts) isOnline(node string) bool {
	m := f.State.Member(node)
	return m != nil && m.State == cluster.NodeOnline
}

func (f *facts) volumeProblem(v client.Volume, text, hint string) problem {
	return problem{object: v.ID, resource: v.ID, resources: f.State.Config.Dependents()(v.ID), text: text, hint: hint}
}

// findBlockedVolumes finds the volumes that get no primary without an administrator.
func findBlockedVolumes(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		if p, blocked := f.blockedVolume(v); blocked {
			out = append(out, p)
		}
	}
	return out
}

func (f *facts) blockedVolume(v client.Volume) (p problem, blocked bool) {
	if !f.active() || v.Primary != "" || len(v.Copies) != 2 {
		return p, false
	}
	if v.Copies[0].State == client.VolumeCopyMissing {
		p = f.volumeProblem(v, v.ID+" was not created", "to format its disks, run: ha volume create "+v.ID)
		p.fix = command("ha volume create " + v.ID)
		return p, true
	}
	runs := func(c client.VolumeCopy) bool {
		m := f.State.Member(c.Node)
		return f.isOnline(c.Node) && cluster.InstanceOn(f.State, m, v.ID).Runs()
	}
	for i, stale := range v.Copies {
		other := v.Copies[1-i]
		if stale.State != client.VolumeCopyCurrent && runs(stale) && !runs(other) {
			text := fmt.Sprintf("%s waits for %s, which may have newer writes", v.ID, other.Node)
			hint := fmt.Sprintf("bring back the copy on %s, or run: ha volume promote %s %s --accept-loss", other.Node, v.ID, stale.Node)
			return f.volumeProblem(v, text, hint), true
		}
	}
	return p, false
}

// blockedVolumeBelow returns the problem of a volume that keeps another service down, or nil.
func (f *facts) blockedVolumeBelow(service string) *problem {
	isPart := func(id string) bool { return f.serviceOf(id) == service }
	for _, v := range f.Volumes {
		if p, blocked := f.blockedVolume(v); blocked && !isPart(v.ID) && slices.ContainsFunc(p.resources, isPart) {
			p.fix = cmp.Or(p.fix, explain(v.ID))
			return &p
		}
	}
	return nil
}

func findFrozenVolumes(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		if v.Frozen && f.active() {
			text := fmt.Sprintf("writes to %s are frozen, because %s has lost the other copy", v.ID, v.Primary)
			out = append(out, f.volumeProblem(v, text, "see why with 'journalctl -u ha' on "+v.Primary))
		}
	}
	return out
}

// singleVolumeCopies finds the volumes that serve from their only current copy.
func (f *facts) singleVolumeCopies() (out []problem) {
	for _, v := range f.Volumes {
		for _, c := range v.Copies {
			isSpare := v.Primary != "" && c.Node != v.Primary
			// A node that is offline is a problem of its own.
			needsRebuild := c.State == client.VolumeCopySetAside
			if f.active() && isSpare && c.State != client.VolumeCopyCurrent && (f.isOnline(c.Node) || needsRebuild) {
				out = append(out, f.volumeProblem(v, v.ID+" has one current copy: "+status.VolumeCopyText(c), f.volumeCopyHint(v, c)))
			}
		}
	}
	return out
}

func (f *facts) volumeCopyHint(v client.Volume, c client.VolumeCopy) string {
	rebuild := fmt.Sprintf("ha volume rebuild %s %s", v.ID, c.Node)
	switch {
	case c.State == client.VolumeCopySynchronising:
		return "wait for the resync"
	case c.State == client.VolumeCopySetAside:
		return "salvage what you need from its disk, and run: " + rebuild
	case f.State.Standby(c.Node):
		return "the resync begins after: ha node online " + c.Node
	}
	return "check the replication's link and port, and the disk on " + c.Node + "; after a new disk or a split brain, run: " + rebuild
}
