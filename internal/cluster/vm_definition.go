package cluster

import "fmt"

// VMDefinition is what a node has read of a guest's XML. That is usually a file on each node, so
// the configuration does not have it.
type VMDefinition struct {
	UUID      string `json:"uuid"`
	Name      string `json:"name"`
	CPUs      int    `json:"cpus"`
	MemoryMiB int    `json:"memory"`
	Digest    string `json:"digest"`              // of the whole text
	Autostart bool   `json:"autostart,omitempty"` // libvirt starts a guest of that name at boot
	Images    string `json:"images,omitempty"`    // of its writable disks, one in each line
}

// VMDefinition returns what m has reported of a guest; the zero value if nothing.
func (m *Member) VMDefinition(id string) VMDefinition {
	return definitionReport.Get(m, id)
}

// SetVMDefinitions returns the commands after which m has reported these definitions and no others.
// A guest that runs on m keeps its size: an edit takes effect at the next start, and must not evict it.
func (m *Member) SetVMDefinitions(definitions map[string]VMDefinition) []Command {
	values := map[string]VMDefinition{}
	for id, d := range definitions {
		if old := m.VMDefinition(id); old.UUID != "" && m.MayRun(id) {
			d.CPUs, d.MemoryMiB = old.CPUs, old.MemoryMiB
		}
		values[id] = d
	}
	return definitionReport.replace(m, values)
}

// Shared returns what makes two definitions the same guest to libvirt, or "".
func (d VMDefinition) Shared(other VMDefinition) string {
	switch {
	case d.UUID == "" || other.UUID == "":
	case d.UUID == other.UUID:
		return "the UUID " + d.UUID
	case d.Name == other.Name:
		return fmt.Sprintf("the name %q", d.Name)
	}
	return ""
}

// BanDuplicateGuest is the cause of a StartBan, as 'ha explain' shows it.
const BanDuplicateGuest = "duplicate guest"
