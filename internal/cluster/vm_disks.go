package cluster

import (
	"slices"
	"strings"
)

// GuestDisks are the disks of a guest that have moved to other images than its definition may name,
// as after an external snapshot. They outlast the guest's node and its resource.
type GuestDisks struct {
	UUID     string      `json:"uuid"`
	Resource string      `json:"resource"`
	Disks    []GuestDisk `json:"disks,omitempty"`
}

// GuestDisk is one disk, as the guest used it last.
type GuestDisk struct {
	Target string   `json:"target"` // such as vda
	Image  string   `json:"image"`
	Former []string `json:"former,omitempty"` // images that lack its newest writes

	// What libvirt needs to open Image: the types of the disk and of its driver, and the other elements.
	Type   string `json:"type"`
	Format string `json:"format"`
	XML    string `json:"xml"`
}

// Equal reports whether two disks are the same in every field.
func (d GuestDisk) Equal(o GuestDisk) bool {
	return d.Target == o.Target && d.Image == o.Image && d.Type == o.Type && d.Format == o.Format && d.XML == o.XML && slices.Equal(d.Former, o.Former)
}

// OutdatedIn returns the former image that a definition still names, or "".
func (d GuestDisk) OutdatedIn(definition VMDefinition) string {
	for image := range strings.SplitSeq(definition.Images, "\n") {
		if slices.Contains(d.Former, image) {
			return image
		}
	}
	return ""
}

// GuestDisksChange replaces the record of a guest. Without disks it deletes it.
type GuestDisksChange struct {
	GuestDisks
	Node string `json:"node,omitempty"` // that runs the guest; "": an administrator's request
}

// DisksOf returns the recorded disks of a guest.
func (s *State) DisksOf(uuid string) []GuestDisk {
	if i := slices.IndexFunc(s.GuestDisks, func(g GuestDisks) bool { return g.UUID == uuid }); i >= 0 {
		return s.GuestDisks[i].Disks
	}
	return nil
}

// DisksToRecord returns the disks for which some node's definition is outdated or unknown, and
// whether one is known to be outdated.
func (s *State) DisksToRecord(g GuestDisks) (disks []GuestDisk, outdated bool) {
	for _, disk := range g.Disks {
		needed := false
		for i := 0; i < len(s.Members) && len(disk.Former) > 0; i++ {
			m := &s.Members[i]
			if d := m.VMDefinition(ConfiguredID(g.Resource)); disk.OutdatedIn(d) != "" {
				needed, outdated = true, true
			} else if d.Images == "" && !m.Witness {
				needed = true
			}
		}
		if needed {
			disks = append(disks, disk)
		}
	}
	return disks, outdated
}

func (a *applier) guestDisks(c *GuestDisksChange) *Rejection {
	if c.Node != "" && a.s.GrantFor(c.Resource, c.Node) == nil {
		return reject(RefusedConflict, "%s does not run %s", c.Node, c.Resource)
	}
	var records []GuestDisks
	for _, g := range a.s.GuestDisks {
		if g.UUID != c.UUID {
			records = append(records, g)
		}
	}
	if len(c.Disks) > 0 {
		records = append(records, c.GuestDisks)
	}
	a.s.GuestDisks = records
	return nil
}
