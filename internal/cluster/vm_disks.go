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
	// Detached: the guest no longer had it, and Target may be another disk's.
	Detached bool `json:"detached,omitempty"`

	// What libvirt needs to open Image: the types of the disk and of its driver, and the other elements.
	Type   string `json:"type"`
	Format string `json:"format"`
	XML    string `json:"xml"`
}

// Equal reports whether two disks are the same in every field.
func (d GuestDisk) Equal(o GuestDisk) bool {
	return d.Target == o.Target && d.Detached == o.Detached && d.Image == o.Image && d.Type == o.Type && d.Format == o.Format && d.XML == o.XML && slices.Equal(d.Former, o.Former)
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
	Node string `json:"node,omitempty"` // that ran the guest last; "": an administrator's request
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

// BanUnrecordedDisks is the cause of a StartBan, as 'ha explain' shows it.
const BanUnrecordedDisks = "disks not recorded"

// DisksKnownOnlyTo returns the node without which a guest would start from outdated images on m, or "".
func (s *State) DisksKnownOnlyTo(id string, m *Member) string {
	for i := range s.Members {
		if last := &s.Members[i]; unrecordedReport.Has(last, id) {
			// An absent node cannot confirm that the file has been corrected.
			d := m.VMDefinition(id)
			if edited := d.UUID != "" && d.Digest != last.VMDefinition(id).Digest; last.State != NodeOffline || !edited {
				return last.Name
			}
		}
	}
	return ""
}

// TakenOverFrom reports whether another node runs a guest, or has run it last. What node knows of its
// disks is outdated then.
func (s *State) TakenOverFrom(node, guest string) bool {
	if s.GrantFor(guest, node) != nil {
		return false
	}
	for range s.GrantsOf(ConfiguredID(guest)) {
		return true
	}
	last := s.Facts.Service(s.Agreed().ServiceOf(guest)).LastOn
	return len(last) > 0 && !slices.Contains(last, node)
}

func (a *applier) guestDisks(c *GuestDisksChange) *Rejection {
	if c.Node != "" && a.s.TakenOverFrom(c.Node, c.Resource) { // until then it may catch up, also after the stop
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
