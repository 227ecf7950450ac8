package builtin

import (
	"encoding/hex"
	"encoding/xml"
	"errors"
	"fmt"
	"math"
	"strings"
)

// Domain is what the cluster reads of a guest's libvirt XML.
type Domain struct {
	XMLName xml.Name `xml:"domain"`
	Type    string   `xml:"type,attr"` // kvm or qemu
	Name    string   `xml:"name"`
	UUID    string   `xml:"uuid"` // in lower case with hyphens, as on QEMU's command line
	VCPUs   int      `xml:"vcpu"`
	Memory  struct {
		Unit  string `xml:"unit,attr"`
		Value uint64 `xml:",chardata"`
	} `xml:"memory"`
	MemoryBytes uint64 `xml:"-"`
	OS          struct {
		Arch    string `xml:"arch,attr"`
		Machine string `xml:"machine,attr"`
	} `xml:"os>type"`
	CPU struct {
		Mode  string `xml:"mode,attr"`
		Model string `xml:"model"`
		Inner string `xml:",innerxml"`
	} `xml:"cpu"`
	Emulator   string            `xml:"devices>emulator"`
	Disks      []DomainDisk      `xml:"devices>disk"`
	Interfaces []DomainInterface `xml:"devices>interface"`
	TPM        struct {
		Type   string    `xml:"type,attr"`
		Source *struct{} `xml:"source"` // of its state, if that is not in libvirt's directory
	} `xml:"devices>tpm>backend"`
}

// DomainInterface is a network interface, with what it needs of its host.
type DomainInterface struct {
	Source struct {
		Dev     string `xml:"dev,attr"`
		Bridge  string `xml:"bridge,attr"`
		Network string `xml:"network,attr"`
	} `xml:"source"`
}

// ParseDomain reads a guest's definition. libvirt checks the rest of it at the start.
func ParseDomain(text string) (*Domain, error) {
	if !strings.Contains(text, "<") {
		return nil, errors.New(`it is not XML; to read a file, write file("/path/guest.xml")`)
	}
	var d Domain
	if err := xml.Unmarshal([]byte(text), &d); err != nil {
		return nil, fmt.Errorf("it is not a libvirt domain: %w", err)
	}
	if d.Type != "kvm" && d.Type != "qemu" {
		return nil, fmt.Errorf("the domain has type %q; only kvm and qemu are supported", d.Type)
	}
	if d.Name == "" {
		return nil, errors.New("the domain has no <name>")
	}
	given := strings.TrimSpace(d.UUID)
	if given == "" {
		return nil, errors.New("the domain has no <uuid>, by which the cluster recognizes the guest; add one from 'uuidgen'")
	}
	id, err := hex.DecodeString(strings.ReplaceAll(given, "-", ""))
	if err != nil || len(id) != 16 {
		return nil, fmt.Errorf("%q is not a UUID; use one from 'uuidgen'", given)
	}
	d.UUID = fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	d.VCPUs = max(d.VCPUs, 1)
	unit := memoryUnit(d.Memory.Unit)
	if unit == 0 || d.Memory.Value > math.MaxInt64/unit {
		return nil, fmt.Errorf("%d %s is not a memory size", d.Memory.Value, d.Memory.Unit)
	}
	d.MemoryBytes = d.Memory.Value * unit
	return &d, nil
}

// memoryUnit returns the bytes in one of libvirt's units, or 0 if there is no such unit.
func memoryUnit(name string) uint64 {
	name = strings.ToLower(name)
	switch name {
	case "":
		return 1024
	case "b", "byte", "bytes":
		return 1
	}
	base := map[string]uint64{"": 1024, "ib": 1024, "b": 1000}[name[1:]]
	unit := base
	for _, prefix := range []byte("kmgtpe") {
		if name[0] == prefix {
			return unit
		}
		unit *= base
	}
	return 0
}
