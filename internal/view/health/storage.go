package health

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/readiness"
)

// eachStorage collects the problems in the reports of online nodes. The resources on one file system
// report the same, which counts once.
func (f *facts) eachStorage(find func(id, node string, r cluster.StorageReport) []problem) (out []problem) {
	for i := range f.State.Members {
		m := &f.State.Members[i]
		for _, id := range cluster.WithStorageReport(m) {
			if m.State != cluster.NodeOnline || !cluster.InspectsStorage(f.State, id) {
				continue
			}
			for _, p := range find(id, m.Name, cluster.StorageOn(m, id)) {
				p.object, p.resource, p.resources = id+" on "+m.Name, id, f.State.Config.Dependents()(id)
				if !slices.ContainsFunc(out, func(known problem) bool { return known.text == p.text }) {
					out = append(out, p)
				}
			}
		}
	}
	return out
}

func findStrayMounts(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		if r.Stray == "" {
			return nil
		}
		p := problem{
			text: fmt.Sprintf("the disk of %s is mounted on %s outside the cluster's control, at %s", id, node, r.Stray),
			hint: "unmount it on " + node + "; two mounts at once corrupt a file system",
		}
		if on := f.State.ActiveOn(f.State.Config.FindResource(id)); len(on) > 0 {
			p.text += ", and also on " + readiness.List(on)
		} else {
			p.severity = warning // as for a repair
		}
		return []problem{p}
	})
}

func findDoubleMounts(f *facts) (out []problem) {
	for _, r := range f.State.Storage {
		out = append(out, when(r.MountedTwice != "", problem{
			object: r.Resource, resource: r.Resource,
			text: fmt.Sprintf("the disk of %s has been mounted on %s and another node at once, and may be damaged", r.Resource, r.MountedTwice),
			hint: fmt.Sprintf("run 'ha resource stop %s', check the disk with fsck, start it again, and run 'ha resource cleanup %[1]s'", r.Resource),
		})...)
	}
	return out
}

func findAutomaticMounts(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		p := problem{hint: cluster.AutomaticMountRemedy(r)}
		switch {
		case r.Fstab != "":
			p.text = fmt.Sprintf("/etc/fstab on %s mounts %s automatically, even while %s runs on another node", node, r.Fstab, id)
		case r.MountUnit != "":
			p.text = fmt.Sprintf("%s on %s mounts the disk of %s automatically, even while that runs on another node", r.MountUnit, node, id)
		}
		return when(p.text != "", p)
	})
}

func findDiskOpeners(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		return when(r.Openers != nil, problem{
			text: fmt.Sprintf("the device of %s on %s is held open by %s", id, node, readiness.List(r.Openers)),
			hint: "make it close the device, as with a blacklist for multipathd; planned moves are refused, and any other stop ends it",
		})
	})
}

// volumeMountedAt returns the mirrored volume that has a path, or "".
func volumeMountedAt(s *cluster.State, path string) string {
	for _, id := range cluster.VolumeIDs(s) {
		contains := func(directory string) bool { return cluster.PathWithin(path, directory) }
		if contains(config.VolumeMountPoint(id)) || slices.ContainsFunc(config.VolumeDirectories(&s.Config, id), contains) {
			return id
		}
	}
	return ""
}

func findUnwritableData(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) (out []problem) {
		for _, path := range r.Full {
			if volume := volumeMountedAt(f.State, path); volume != "" { // Its mount points share one file system.
				out = append(out, problem{
					text: fmt.Sprintf("the volume %s is full", volume),
					hint: "free space or inodes, or enlarge both disks and run 'ha volume grow " + volume + "'; a move would not help",
				})
				continue
			}
			out = append(out, problem{
				text: fmt.Sprintf("the file system %s on %s is full", path, node),
				hint: "free space or inodes, or enlarge it; a move would not help",
			})
		}
		for _, path := range r.ReadOnly {
			out = append(out, problem{
				text: fmt.Sprintf("the file system %s on %s has become read-only", path, node),
				hint: "look for disk errors with dmesg, then run 'ha resource restart " + id + "'",
			})
		}
		return out
	})
}

func findUnsharedData(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		return when(r.Unshared != nil, problem{
			text: fmt.Sprintf("the data of %s in %s on %s is not on shared storage", id, readiness.List(r.Unshared), node),
			hint: "stop it, save what it has written there, and mount its storage again",
		})
	})
}

func findLocalData(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		return when(r.LocalData != nil, problem{
			text: fmt.Sprintf("%s writes files in %s on %s, which a failover would leave behind", id, readiness.List(r.LocalData), node),
			hint: `move them to shared storage, or if it can do without them, add "!DIRECTORY" to its meta attribute data`,
		})
	})
}

func findMountPointFiles(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		written := when(r.BelowMount != "", problem{
			text: fmt.Sprintf("%s on %s was written while %s was not mounted there, so the service lacks that write", r.BelowMount, node, id),
			hint: "stop what writes there, save what the service needs, and delete the file; the next mount would set it aside",
		})
		return append(written, when(r.SetAside != nil, problem{
			text: fmt.Sprintf("files that were written to the mount point of %s on %s are set aside in %s, and the service lacks them", id, node, readiness.List(r.SetAside)),
			hint: "copy what the service needs to its disk, and then delete or rename that directory",
		})...)
	})
}

func findMissingParts(f *facts) []problem {
	return f.eachStorage(func(id, node string, r cluster.StorageReport) []problem {
		return when(r.MissingPart != "", problem{
			text: fmt.Sprintf("%s runs on %s without its part %s", id, node, r.MissingPart),
			hint: fmt.Sprintf("add and start that part there, or move the service back; to do without it, run 'ha resource cleanup %s' while the service is stopped", id),
		})
	})
}

// findContainerEngines reports the units that 'ha protect' would refuse.
func findContainerEngines(f *facts) []problem {
	return f.eachStorage(func(id, _ string, r cluster.StorageReport) []problem {
		return when(r.Engine != "", problem{
			text: fmt.Sprintf("%s runs the containers of %s: their volumes may stay behind in a failover, and a restart policy starts them on a spare", r.Engine, id),
			hint: cluster.EngineRemedy,
		})
	})
}

// findStorageWarnings reports the results of path checks that cause no recovery.
func findStorageWarnings(f *facts) (out []problem) {
	f.eachFinding(func(id, node string, x cluster.Finding) {
		full := cluster.FoundNoSpace(x)
		if x.State != cluster.CheckWarns || full && cluster.DiskIsFull(f.State, f.State.Member(node), id) {
			return
		}
		p := problem{object: id, resource: id, text: fmt.Sprintf("%s on %s: %s", id, node, x.Reason), hint: "check that file system and its disks"}
		if full {
			p.severity = critical
		}
		out = append(out, p)
	})
	return out
}

// findSingleCopies finds the promotable clones whose other instances run, but could not take over.
func findSingleCopies(f *facts) (out []problem) {
	out = f.singleVolumeCopies()
	for _, v := range f.State.Agreed().Services() {
		if !v.Promotable || !f.active() || cluster.IsVolume(f.State, v.Parts[0]) {
			continue
		}
		table := fitness.In(f.State)
		for _, id := range v.Parts {
			var faults []string
			nodes := f.State.ActiveOn(f.State.Config.FindResource(id))
			for _, node := range nodes {
				if why := table.UnusableCopy(f.State.Member(node), id); why != "" {
					faults = append(faults, "the one on "+node+" "+why)
				}
			}
			if faults != nil && len(nodes)-len(faults) < 2 {
				out = append(out, problem{
					object: v.ID, resource: id, resources: f.State.Config.Dependents()(id),
					text: fmt.Sprintf("%s has no usable second copy: %s", v.ID, strings.Join(faults, "; ")),
					hint: "check the replication there, for DRBD with 'drbdadm status'; this ends at the first monitor after the resync",
				})
			}
		}
	}
	return out
}
