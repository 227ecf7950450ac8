package vm

import (
	"cmp"
	"encoding/xml"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// An external snapshot, a block commit or a block copy moves a running guest to another image. libvirt
// notes that in the definition of a persistent guest. For a transient one the cluster has to, or the
// next start would lose all writes since.

// maxFormer bounds the images that are remembered of a disk, besides its backing chain, and the
// detached disks of a guest.
const maxFormer = 32

// takeImage returns a <disk> without the elements that describe its image, and those elements.
func takeImage(disk string) (rest, image string) {
	for _, name := range []string{"source", "backingStore", "auth", "encryption"} {
		disk, _ = replaceElements(disk, "disk/"+name, func(e element) string { image += e.text; return "" }) // it has been parsed before
	}
	return disk, image
}

// replaceDisks replaces each disk of a definition whose writes are meant to last.
func replaceDisks(definition string, replace func(builtin.DomainDisk, string) string) (string, error) {
	return replaceElements(definition, "domain/devices/disk", func(e element) string {
		var disk builtin.DomainDisk
		if xml.Unmarshal([]byte(e.text), &disk) != nil || !disk.KeepsWrites() {
			return e.text
		}
		return replace(disk, e.text)
	})
}

// currentDisks returns those of a running guest. seen are the same process's disks at the last look,
// and recorded are the cluster's, which may be from before an edit of the definition.
func currentDisks(live string, seen, recorded []cluster.GuestDisk) (disks []cluster.GuestDisk, err error) {
	known := slices.Concat(seen, recorded)
	_, err = replaceDisks(live, func(d builtin.DomainDisk, text string) string {
		disk := cluster.GuestDisk{Target: d.Target.Dev, Image: d.Image(), Type: d.Type, Format: d.Driver.Type}
		_, disk.XML = takeImage(text)
		if i := slices.IndexFunc(seen, func(o cluster.GuestDisk) bool { return o.Target == disk.Target && !o.Detached }); i >= 0 {
			disk.Former = append(slices.Clone(seen[i].Former), seen[i].Image)
		} else if i := slices.IndexFunc(known, func(o cluster.GuestDisk) bool { return o.Image == disk.Image }); i >= 0 {
			disk.Former = slices.Clone(known[i].Former)
		}
		chain := d.BackingChain()
		disk.Former = slices.DeleteFunc(disk.Former, func(image string) bool { return image == disk.Image || slices.Contains(chain, image) })
		if excess := len(disk.Former) - maxFormer; excess > 0 {
			disk.Former = slices.Delete(disk.Former, 1, 1+excess) // the first is probably the definition's
		}
		disk.Former = append(disk.Former, chain...)
		disks = append(disks, disk)
		return ""
	})
	attached := len(disks)
	for _, old := range known { // the definition may still have a disk that was detached
		replaces := func(o cluster.GuestDisk) bool { return o.Image == old.Image || slices.Contains(o.Former, old.Image) }
		if len(old.Former) > 0 && len(disks) < attached+maxFormer && !slices.ContainsFunc(disks, replaces) {
			old.Detached, old.Former = true, slices.Clone(old.Former)
			disks = append(disks, old)
		}
	}
	for i := range disks { // an image may have been attached again as another disk
		disks[i].Former = slices.DeleteFunc(disks[i].Former, func(image string) bool {
			return slices.ContainsFunc(disks[:attached], func(o cluster.GuestDisk) bool { return o.Image == image })
		})
	}
	return disks, err
}

// withCurrentDisks returns a definition in which each image that the guest has left is replaced by
// the one that it used last. Any other image is the administrator's choice.
func withCurrentDisks(definition string, recorded []cluster.GuestDisk) (string, error) {
	used := map[string]bool{} // two disks on one image would corrupt it
	if _, err := replaceDisks(definition, func(d builtin.DomainDisk, _ string) string { used[d.Image()] = true; return "" }); err != nil {
		return "", err
	}
	return replaceDisks(definition, func(d builtin.DomainDisk, text string) string {
		i := slices.IndexFunc(recorded, func(o cluster.GuestDisk) bool { return slices.Contains(o.Former, d.Image()) })
		if i < 0 || used[recorded[i].Image] {
			return text
		}
		current := recorded[i]
		used[current.Image] = true
		driver := element{StartElement: xml.StartElement{Name: xml.Name{Local: "driver"}}}
		text, _ = takeImage(text)
		text, _ = replaceElements(text, "disk/driver", func(e element) string { driver = e; return "" })
		text, _ = replaceElements(text, "disk", func(e element) string {
			e.inner += driver.with("type", cmp.Or(current.Format, "raw")) + current.XML
			return e.with("type", current.Type)
		})
		return text
	})
}

// complete returns the XML from which a guest is started.
func (a *Agent) complete(uuid, definition string) (string, error) {
	definition, err := withCurrentDisks(definition, a.recordedDisks(uuid))
	if err != nil {
		return "", err
	}
	return withPersistentTPM(definition)
}
