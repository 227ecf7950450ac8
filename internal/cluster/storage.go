package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/settings"
)

// NoData is the value of the meta attribute data for a resource whose files need not follow it.
const NoData = "none"

// LeftBehindPrefix marks a directory in that attribute whose files need not follow the resource.
const LeftBehindPrefix = "!"

// StorageReport is what a node has found out about the storage of a primitive.
type StorageReport struct {
	Mounted bool `json:"mounted,omitempty"` // the cluster has its exclusive disk mounted here
	// Stray is where that disk is mounted here, although the cluster has not mounted it.
	Stray string `json:"stray,omitempty"`
	// Fstab is the mount point of a line in /etc/fstab that mounts that disk automatically.
	Fstab string `json:"fstab,omitempty"`
	// MountUnit is a systemd unit that does so, and MountUnitSource the file from which that is generated, if any.
	MountUnit       string `json:"mount_unit,omitempty"`
	MountUnitSource string `json:"mount_unit_source,omitempty"`
	// SetAside are directories with files that something had written to the mount point before a mount.
	SetAside []string `json:"set_aside,omitempty"`

	// On the node that runs the primitive:
	Full      []string `json:"full,omitempty"`       // mount points
	ReadOnly  []string `json:"read_only,omitempty"`  // mount points that are meant to be writable
	Unshared  []string `json:"unshared,omitempty"`   // declared data directories that no other node has
	LocalData []string `json:"local_data,omitempty"` // undeclared ones
	HostNamed []string `json:"host_named,omitempty"` // paths in its data that contain this host's name
	Openers   []string `json:"openers,omitempty"`    // processes that would keep the provider of its disk from stopping
	// MissingPart is a part of its wrapper unit that it had on another node, and lacks here.
	MissingPart string `json:"missing_part,omitempty"`

	// On that node, the parts of its service that the inspection cannot see:
	Engine           string   `json:"engine,omitempty"`            // the container engine that runs it
	ForeignListeners []string `json:"foreign_listeners,omitempty"` // its checked ports that other programs serve

	// On a spare. If it could not use the storage, it reports the primitive as unprepared instead.
	Verified   bool   `json:"verified,omitempty"`
	Unverified string `json:"unverified,omitempty"`  // the reason
	BelowMount string `json:"below_mount,omitempty"` // a file that something has written to the empty mount point
}

// EngineRemedy tells what to do about a unit whose service a container engine runs.
const EngineRemedy = "for a Compose project: ha unprotect UNIT, then ha protect DIRECTORY; for other containers, use ha:container; if they keep no data: ha protect UNIT --no-data"

// AutomaticMountRemedy tells how to end the automatic mount of a report.
func AutomaticMountRemedy(r StorageReport) string {
	switch {
	case r.Fstab != "":
		return "remove that line, or give it the option noauto and no x-systemd option that starts it; then run 'systemctl daemon-reload'"
	case r.MountUnitSource != "":
		return "remove it from " + r.MountUnitSource + ", and run 'systemctl daemon-reload'"
	case strings.HasSuffix(r.MountUnit, ".automount"):
		return "run there: systemctl disable --now " + settings.QuoteIfNeeded(r.MountUnit)
	}
	return "remove any dependency of other units on it, and run there: systemctl disable " + settings.QuoteIfNeeded(r.MountUnit)
}

// StorageOn returns what m has reported of a primitive's storage.
func StorageOn(m *Member, id string) StorageReport { return storageReport.Get(m, id) }

// WithStorageReport returns the primitives for which m has one.
func WithStorageReport(m *Member) []string { return storageReport.keys(m) }

// SetStorageReports returns the commands after which m has these reports and no others.
func SetStorageReports(m *Member, reports map[string]StorageReport) []Command {
	return storageReport.replace(m, reports)
}

// DiskIsFull reports whether m has no space left for a primitive, the rest of its service, or its volumes.
// Only storage that follows the service counts, so a move would not help.
func DiskIsFull(s *State, m *Member, id string) bool {
	v := s.Agreed().ServiceOf(id)
	if v == nil || m == nil {
		return false
	}
	parts := v.Parts
	for _, volume := range VolumesBelow(s, v) {
		for _, mounts := range volume.Mounts {
			parts = slices.Concat(parts, mounts.Parts)
		}
	}
	return slices.ContainsFunc(parts, func(part string) bool { return StorageOn(m, part).Full != nil })
}

// MountedOn returns the online nodes on which the cluster has a primitive's exclusive disk mounted.
func MountedOn(s *State, id string) (nodes []string) {
	for i := range s.Members {
		if m := &s.Members[i]; m.State == NodeOnline && m.MayRun(id) && StorageOn(m, id).Mounted {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// InspectsStorage reports whether a primitive's files, if it has any, must follow it to another node.
func InspectsStorage(s *State, id string) bool {
	r := s.Agreed().resources[id]
	return r.service != nil && r.service.Kind != Clone && r.Unique && !DeclaresNoData(s, id)
}

// DeclaresNoData reports whether the configuration lets a failover leave a primitive's files behind.
func DeclaresNoData(s *State, id string) bool { return s.Agreed().resources[id].data == NoData }

// DataDirectories returns those in a primitive's meta attribute data. Only services inherit them from
// a group, because its other members may be the ones that provide them.
func DataDirectories(s *State, id string) []string { return s.Agreed().dataDirectories(&s.Config, id) }

func (a *Agreed) dataDirectories(c *Config, id string) (directories []string) {
	value := a.resources[id].data
	if value == "" {
		return nil
	}
	r := c.FindResource(id)
	agent, _ := c.ParamsOf(r)
	if IsMountAgent(agent) || !agent.MayBeUnit() && Value(r.Meta, settings.Data.Name) == "" {
		return nil
	}
	for _, word := range DataWords(value) {
		if strings.HasPrefix(word, "/") { // the configuration's check reports others
			directories = append(directories, word)
		}
	}
	return directories
}

// LeftBehind returns the directories in a primitive's meta attribute data that need not follow it.
func LeftBehind(s *State, id string) (directories []string) {
	for _, word := range DataWords(s.Agreed().resources[id].data) {
		if path, marked := strings.CutPrefix(word, LeftBehindPrefix); marked {
			directories = append(directories, path)
		}
	}
	return directories
}

// StorageRecord is the storage with which a primitive last served. It outlasts that node.
type StorageRecord struct {
	Resource string `json:"resource"`
	// FileSystems has the identity of each data directory, and under "" that of a mount's device.
	FileSystems map[string]string `json:"file_systems,omitempty"`
	// Accounts has the IDs of the data's owners, by "user NAME" or "group NAME".
	Accounts map[string]string `json:"accounts,omitempty"`
	// Parts are those of a wrapper unit. Another part may open other data on the same disk (FormatUnitParts).
	Parts []string `json:"parts,omitempty"`
	// PartsOf is the node whose unit had them. The other nodes are compared with it.
	PartsOf string `json:"parts_of,omitempty"`
	// MountedTwice is a node that had the disk mounted at the same time as another one. As a command,
	// a record with it changes nothing else.
	MountedTwice string `json:"mounted_twice,omitempty"`
}

// StorageRecordOf returns the record of a primitive, which may be empty.
func StorageRecordOf(s *State, id string) StorageRecord {
	for _, r := range s.Storage {
		if r.Resource == id {
			return r
		}
	}
	return StorageRecord{Resource: id}
}

func (a *applier) recordStorage(c *StorageRecord) *Rejection {
	if a.s.Config.FindResource(c.Resource) == nil {
		return reject(RefusedNotFound, "there is no resource %s", c.Resource)
	}
	r := StorageRecordOf(a.s, c.Resource)
	if c.MountedTwice != "" {
		r.MountedTwice = c.MountedTwice
	} else {
		r.FileSystems, r.Accounts = c.FileSystems, c.Accounts
		r.Parts, r.PartsOf = c.Parts, c.PartsOf
	}
	a.dropStorage(func(old StorageRecord) bool { return old.Resource == r.Resource })
	a.s.Storage = append(a.s.Storage, r)
	return nil
}

func (a *applier) dropStorage(drop func(StorageRecord) bool) {
	a.s.Storage = slices.DeleteFunc(slices.Clone(a.s.Storage), drop)
}

func (a *applier) dropStorageOfRemoved() {
	a.dropStorage(func(r StorageRecord) bool { return a.s.Config.FindResource(r.Resource) == nil })
}

// cleanUpStorage acknowledges a double mount, and lets a service that is down start with other storage.
// One that serves keeps its record, or a routine cleanup would leave the next failover unguarded.
func (a *applier) cleanUpStorage(c *HistoryForget) {
	if !c.Failcount {
		return // a probe accepts nothing
	}
	a.dropStorage(func(r StorageRecord) bool {
		serves := a.s.Facts.Service(a.s.Agreed().ServiceOf(r.Resource)).Serving()
		return matchesResource(r.Resource, c.Resource) && !serves
	})
	for i := range a.s.Storage { // dropStorage has copied them
		if r := &a.s.Storage[i]; matchesResource(r.Resource, c.Resource) {
			r.MountedTwice = ""
		}
	}
}
