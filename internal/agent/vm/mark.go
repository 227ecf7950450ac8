package vm

import (
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/digitalocean/go-libvirt"
)

// mark is the cluster's element in a running guest's <metadata>. It migrates with the guest, and
// libvirt keeps it on file, so it identifies a guest whose definition and record are both gone.
type mark struct {
	XMLName  xml.Name `xml:"guest"`
	Resource string   `xml:"resource,attr"`
	// ResumeOn is the node on which the guest waits for the cluster to resume it. libvirt cannot
	// tell that from an administrator's pause.
	ResumeOn string `xml:"resume-on,attr,omitempty"`
	// HoldsTPM marks the persistent definition that holdTPM has made.
	HoldsTPM bool `xml:"holds-tpm,attr,omitempty"`
}

const markNamespace = "urn:linux-ha:vm"

// mark returns the zero value for a guest that has none.
func (s *session) mark(uuid string) (m mark, err error) {
	// DomainGetMetadata would make libvirt log an error for each guest without a mark.
	text, err := s.DomainGetXMLDesc(domainOf(uuid), 0)
	if err != nil {
		return m, err
	}
	var domain markedDomain
	err = xml.Unmarshal([]byte(text), &domain)
	return domain.Metadata.Mark, err
}

func (s *session) setMark(uuid string, m mark) error {
	text, err := xml.Marshal(m)
	if err != nil {
		return err
	}
	return s.DomainSetMetadata(domainOf(uuid), int32(libvirt.DomainMetadataElement), libvirt.OptString{string(text)},
		libvirt.OptString{"ha"}, libvirt.OptString{markNamespace}, libvirt.DomainAffectLive)
}

type markedDomain struct {
	UUID     string `xml:"uuid"`
	Metadata struct {
		Mark mark `xml:"urn:linux-ha:vm guest"`
	} `xml:"metadata"`
}

// withMark returns a definition with m as its only mark. One from 'virsh dumpxml' may have another.
func withMark(definition string, m mark) (string, error) {
	var element strings.Builder
	fmt.Fprintf(&element, `<ha:guest xmlns:ha=%q resource="`, markNamespace)
	xml.EscapeText(&element, []byte(m.Resource))
	element.WriteString(`" resume-on="`)
	xml.EscapeText(&element, []byte(m.ResumeOn))
	if m.HoldsTPM {
		element.WriteString(`" holds-tpm="true`)
	}
	element.WriteString(`"/>`)

	d := xml.NewDecoder(strings.NewReader(definition))
	for depth := 0; ; {
		before := d.InputOffset()
		token, err := d.Token()
		if err != nil {
			return "", err
		}
		switch t := token.(type) {
		case xml.StartElement:
			if depth++; depth == 2 && t.Name.Local == "metadata" {
				if strings.HasSuffix(definition[:d.InputOffset()], "/>") {
					return definition[:before] + "<metadata>" + element.String() + "</metadata>" + definition[d.InputOffset():], nil
				}
				// Of several elements in one namespace, libvirt keeps the first.
				return definition[:d.InputOffset()] + element.String() + definition[d.InputOffset():], nil
			}
		case xml.EndElement:
			if depth--; depth == 0 {
				return definition[:before] + "<metadata>" + element.String() + "</metadata>" + definition[before:], nil
			}
		}
	}
}

// savedStates returns the last state that libvirt has saved of each active guest, by UUID and
// without the reasons. These files are how libvirt itself finds its guests after a restart.
func (a *Agent) savedStates() (map[string]state, error) {
	paths, err := filepath.Glob(filepath.Join(a.libvirt, "qemu", "*.xml"))
	if err != nil {
		return nil, err
	}
	states := map[string]state{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		var saved struct {
			State  string       `xml:"state,attr"`
			Domain markedDomain `xml:"domain"`
		}
		if xml.Unmarshal(text, &saved) != nil { // not libvirt's, which replaces its files atomically
			continue
		}
		s := state{mark: saved.Domain.Metadata.Mark}
		switch saved.State {
		case "running":
			s.DomainState = libvirt.DomainRunning
		case "paused":
			s.DomainState = libvirt.DomainPaused
		}
		states[saved.Domain.UUID] = s
	}
	return states, nil
}

// held reports whether a guest has never run here: it waits for the cluster to resume it.
func (a *Agent) held(s state) bool {
	return s.mark.ResumeOn == a.host.Node && s.DomainState == libvirt.DomainPaused
}
