package health

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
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
		return f.uncreatedVolume(v), true
	}
	mayBePromoted := func(c client.VolumeCopy) bool {
		node := f.Member(c.Node)
		return c.State == client.VolumeCopyCurrent && c.Fault == "" && node != nil && f.absence(node) == nil
	}
	if !f.Primitive(v.ID).Wanted || slices.ContainsFunc(v.Copies, mayBePromoted) {
		return p, false
	}
	runs := func(c client.VolumeCopy) bool {
		return f.isOnline(c.Node) && cluster.InstanceOn(f.State, f.State.Member(c.Node), v.ID).Serves()
	}
	for i, stale := range v.Copies {
		switch other := v.Copies[1-i]; {
		case stale.State == client.VolumeCopyCurrent || !runs(stale):
		case !runs(other):
			return f.volumeWithStaleCopy(v, stale, other), true
		case other.State != client.VolumeCopyCurrent:
			return f.volumeWithoutCurrentCopy(v), true
		}
	}
	for _, c := range v.Copies {
		if c.State == client.VolumeCopyCurrent && c.Fault != "" && !slices.ContainsFunc(v.Copies, runs) {
			return f.volumeProblem(v, v.ID+" has no usable copy: "+status.VolumeText(v), f.toBringBackCopy(v, c)), true
		}
	}
	return p, false
}

func (f *facts) uncreatedVolume(v client.Volume) problem {
	create := "ha volume create " + v.ID
	p := f.volumeProblem(v, v.ID+" was not created", "to format its disks, run: "+create)
	p.fix = command(create)
	if i := slices.IndexFunc(v.Copies, func(c client.VolumeCopy) bool { return c.Fault != "" }); i >= 0 {
		p.hint = fmt.Sprintf("repair %s (%s); then, %s", v.Copies[i].Node, v.Copies[i].Problem, p.hint)
	}
	return p
}

// isInconsistent reports whether a copy is in the middle of a resync, so that no loss can be accepted for it.
func (f *facts) isInconsistent(v client.Volume, c client.VolumeCopy) bool {
	return cluster.VolumeReportOn(f.State.Member(c.Node), v.ID).Inconsistent
}

func acceptLoss(v client.Volume, node string) string {
	return fmt.Sprintf("ha volume promote %s %s --accept-loss", v.ID, node)
}

// volumeWithStaleCopy is for a volume of which only a copy runs that is not current.
func (f *facts) volumeWithStaleCopy(v client.Volume, stale, other client.VolumeCopy) problem {
	text := fmt.Sprintf("%s waits for %s, which may have newer writes", v.ID, other.Node)
	if other.Problem != "" {
		text += " (" + other.Problem + ")"
	}
	if f.isInconsistent(v, stale) {
		return f.volumeProblem(v, text, f.toBringBackCopy(v, other)+"; the copy on "+stale.Node+" is unusable until its resync has ended")
	}
	if m := f.State.Member(other.Node); m != nil && m.State == cluster.NodeLost { // The log would refuse to accept the loss.
		return f.volumeProblem(v, text, f.toBringBackCopy(v, other)+"; its writes can be given up only when it is fenced")
	}
	return f.volumeProblem(v, text, f.toBringBackCopy(v, other)+"; or, to lose those writes, run: "+acceptLoss(v, stale.Node))
}

// volumeWithoutCurrentCopy is for two copies that run, of which neither can confirm the other.
func (f *facts) volumeWithoutCurrentCopy(v client.Volume) problem {
	first, second := v.Copies[0], v.Copies[1]
	if f.isInconsistent(v, first) {
		first, second = second, first
	}
	choose := fmt.Sprintf("choose the copy to keep, and for %s run: ha node standby %s; %s", first.Node, second.Node, acceptLoss(v, first.Node))
	if first.Fault == client.VolumeDiverged {
		return f.volumeProblem(v, "the copies of "+v.ID+" have diverged (split brain)", choose)
	}
	text := fmt.Sprintf("%s waits until its copies on %s and %s are connected", v.ID, first.Node, second.Node)
	return f.volumeProblem(v, text, "if this lasts, check "+f.replicationPath(v)+"; or "+choose)
}

// toBringBackCopy returns what makes a copy run again with the data that it has.
func (f *facts) toBringBackCopy(v client.Volume, c client.VolumeCopy) string {
	switch {
	case !f.isOnline(c.Node):
		return "start " + c.Node
	case f.State.Standby(c.Node):
		return "run: ha node online " + c.Node
	case c.Fault != "":
		return fmt.Sprintf("repair that on %s, and run: ha resource cleanup %s", c.Node, v.ID)
	}
	return "bring back the copy on " + c.Node
}

func (f *facts) replicationPath(v client.Volume) string {
	link, port := builtin.VolumeLink(&f.State.Config, v.ID), cluster.VolumeRecord(f.State, v.ID).Port
	if v.Encrypted {
		return fmt.Sprintf("link %d, TCP port %d and %s between the nodes", link, port, volume.ESPName)
	}
	return fmt.Sprintf("link %d and TCP port %d between the nodes", link, port)
}

// blockedVolumeBelow returns the problem of a volume that keeps a top-level resource down, or nil.
func (f *facts) blockedVolumeBelow(service string) *problem {
	for _, volume := range cluster.VolumesBelow(f.State, f.State.Agreed().ServiceOf(service)) {
		if p, blocked := f.blockedVolume(*status.Volume(&f.Status, volume.ID)); blocked {
			p.fix = cmp.Or(p.fix, explain(volume.ID))
			return &p
		}
		if p, stopped := f.stoppedVolume(volume); stopped && f.Service(service).Wanted {
			return &p
		}
	}
	return nil
}

// stoppedVolume explains the outage of the resources on a volume that an administrator has stopped.
func (f *facts) stoppedVolume(volume *cluster.NamedVolume) (p problem, stopped bool) {
	for _, v := range volume.Resources() {
		if v.Stopped {
			id := v.ID
			if part := f.Primitive(v.Parts[0]); part.Target != "" {
				id = part.ID
			}
			return problem{text: id + " is stopped, as requested", fix: command("ha resource start " + id)}, true
		}
	}
	return p, false
}

func findFrozenVolumes(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		// Without quorum, the report of another node may be outdated.
		if !v.Frozen || !f.Current() && v.Primary != f.Node {
			continue
		}
		text := fmt.Sprintf("writes to %s are frozen, because %s has lost the other copy", v.ID, v.Primary)
		hint := "they continue when the cluster has excluded that copy; if this lasts, run on " + v.Primary + ": journalctl -u ha"
		if !f.Current() {
			lack := f.lackOfQuorum()
			text, hint = text+"; "+lack.reason, cmp.Or(lack.remedy, "they continue when it has quorum")
		}
		out = append(out, f.volumeProblem(v, text, hint))
	}
	return out
}

// singleVolumeCopies finds the volumes that serve from their only current copy.
func (f *facts) singleVolumeCopies() (out []problem) {
	for _, v := range f.Volumes {
		if p, found := f.singleVolumeCopy(v); found {
			out = append(out, p)
		}
	}
	return out
}

func (f *facts) singleVolumeCopy(v client.Volume) (p problem, found bool) {
	if !f.active() || v.Primary == "" {
		return p, false
	}
	for _, c := range v.Copies {
		// A node that is offline is a problem of its own.
		isRepairable := f.isOnline(c.Node) || c.State == client.VolumeCopySetAside
		if c.Node != v.Primary && c.State != client.VolumeCopyCurrent && isRepairable {
			hint, fix := f.toRepairCopy(v, c)
			p = f.volumeProblem(v, v.ID+" has one current copy: "+status.VolumeCopyText(c), hint)
			p.fix = fix
			return p, true
		}
	}
	return p, false
}

// toRepairCopy returns what makes the spare of a serving primary current.
func (f *facts) toRepairCopy(v client.Volume, c client.VolumeCopy) (hint string, fix *client.Mend) {
	rebuild := command(fmt.Sprintf("ha volume rebuild %s %s", v.ID, c.Node))
	switch {
	case c.State == client.VolumeCopySetAside && !f.isOnline(c.Node):
		return "start " + c.Node + ", salvage what you need from its disk, and run: " + rebuild.Command, nil
	case c.State == client.VolumeCopySetAside:
		return "salvage what you need from its disk, and run: " + rebuild.Command, rebuild
	case c.Fault == client.VolumeDiverged:
		return "to discard the writes that only " + c.Node + " has, run: " + rebuild.Command, rebuild
	case c.Fault == client.VolumeFailed, c.Fault == client.VolumeDiskHangs:
		return "repair the disk on " + c.Node + "; after you have replaced it, run: " + rebuild.Command, rebuild
	case c.Fault == client.VolumeUnprepared:
		return "repair that on " + c.Node + "; only a new disk needs: " + rebuild.Command, nil
	case c.State == client.VolumeCopySynchronising:
		return "wait for the resync", nil
	case f.State.Standby(c.Node):
		online := f.standby(c.Node).fix
		return "the resync begins after: " + online.Command, online
	}
	return "if no resync begins, check " + f.replicationPath(v), nil
}

func findDifferingVolumes(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		p, found := f.differingVolume(v)
		if !found {
			p, found = f.unsettledVolume(v)
		}
		if found {
			out = append(out, p)
		}
	}
	return out
}

// unsettledVolume outlasts the resync after a failover or move, which may have kept the damaged version.
func (f *facts) unsettledVolume(v client.Volume) (p problem, found bool) {
	for _, c := range v.Copies {
		if cluster.VolumeReportOn(f.State.Member(c.Node), v.ID).Unsettled {
			text := fmt.Sprintf("the copies of %s have differed, and the damaged version may have been kept", v.ID)
			hint := fmt.Sprintf("compare the versions in %s on %s, and then delete that directory on both nodes", builtin.SavedBlocks(v.ID), c.Node)
			return f.volumeProblem(v, text, hint), true
		}
	}
	return p, false
}

// differingVolume offers no fix, because the primary's version may be the damaged one.
func (f *facts) differingVolume(v client.Volume) (p problem, found bool) {
	if v.Different == 0 {
		return p, false
	}
	text := fmt.Sprintf("the copies of %s differ in %d KiB", v.ID, v.Different>>10)
	hint := fmt.Sprintf("compare the versions in %s; to keep those of %s, run: ha volume verify %s --repair", builtin.SavedBlocks(v.ID), v.Primary, v.ID)
	return f.volumeProblem(v, text, hint), true
}

// lackOfCopy returns the risk of a service on a volume that has one current copy, or two that differ, or nil.
func (f *facts) lackOfCopy(s *service) *diagnosis {
	for _, volume := range cluster.VolumesBelow(f.State, s.Main) {
		v := *status.Volume(&f.Status, volume.ID)
		p, found := f.singleVolumeCopy(v)
		if !found {
			p, found = f.differingVolume(v)
		}
		if found {
			return &diagnosis{reason: p.text, remedy: p.hint, fix: p.fix}
		}
	}
	return nil
}

// remarksOnVolumes names the volumes of a pair that depends on its fence devices for quorum.
func (f *facts) remarksOnVolumes() (remarks []client.Trouble) {
	if voters, _ := f.Voters(); len(voters) != 2 || f.State.Tiebreaker != nil {
		return nil
	}
	for _, v := range f.Volumes {
		remarks = append(remarks, client.Trouble{
			Level: client.LevelOK, Code: "no-witness", Object: v.ID, Text: "Writes to " + v.ID + " wait if the spare and its fence device fail together.",
			Detail: "They continue only after 'ha quorum force'. A witness or a tie-breaker avoids that.",
		})
	}
	return remarks
}
