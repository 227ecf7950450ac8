package builtin

import "cmp"

// DomainDisk is a disk of a guest, or one of its backing images.
type DomainDisk struct {
	Type   string `xml:"type,attr"`
	Device string `xml:"device,attr"`
	Driver struct {
		Type string `xml:"type,attr"`
	} `xml:"driver"`
	Source struct {
		File          string `xml:"file,attr"`
		Dev           string `xml:"dev,attr"`
		Pool          string `xml:"pool,attr"`
		Volume        string `xml:"volume,attr"`
		Protocol      string `xml:"protocol,attr"`
		Name          string `xml:"name,attr"`
		StartupPolicy string `xml:"startupPolicy,attr"`
		Host          struct {
			Name   string `xml:"name,attr"`
			Port   string `xml:"port,attr"`
			Socket string `xml:"socket,attr"`
		} `xml:"host"`
	} `xml:"source"`
	Target struct {
		Dev string `xml:"dev,attr"`
	} `xml:"target"`
	Backing   *DomainDisk `xml:"backingStore"`
	ReadOnly  *struct{}   `xml:"readonly"`
	Transient *struct{}   `xml:"transient"`
}

// Image names the disk's source, alike in a definition and in the XML of the running guest. It is
// "" for an empty drive.
func (d DomainDisk) Image() string {
	switch s := d.Source; {
	case s.Volume != "":
		return s.Pool + "/" + s.Volume
	case s.Protocol == "nbd": // an export needs no name
		return "nbd://" + cmp.Or(s.Host.Socket, s.Host.Name+":"+cmp.Or(s.Host.Port, "10809")) + "/" + s.Name
	case s.Protocol != "":
		return s.Protocol + "://" + s.Host.Name + "/" + s.Name
	default:
		return cmp.Or(s.File, s.Dev)
	}
}

// BackingChain returns the images below the disk's own.
func (d DomainDisk) BackingChain() (images []string) {
	for b := d.Backing; b != nil && b.Image() != ""; b = b.Backing {
		images = append(images, b.Image())
	}
	return images
}

// KeepsWrites reports whether it is a fixed disk whose writes are meant to outlast a stop.
func (d DomainDisk) KeepsWrites() bool {
	return d.Image() != "" && d.Device != "cdrom" && d.Device != "floppy" && d.ReadOnly == nil && d.Transient == nil
}

// Images returns those of the disks that keep their writes.
func (d *Domain) Images() (images []string) {
	for _, disk := range d.Disks {
		if disk.KeepsWrites() {
			images = append(images, disk.Image())
		}
	}
	return images
}
