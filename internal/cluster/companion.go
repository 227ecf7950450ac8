package cluster

import (
	"fmt"
	"net/netip"
	"strings"
)

// CompanionParams are the parameters of ha:ip that list the addresses which move with it by VRRP.
var CompanionParams = []string{"vrrp_addresses", "vrrp_unadvertised"}

// Companion is an entry of such a list.
type Companion struct {
	Addr        netip.Addr
	Bits        int // -1: those of the interface's network
	Link, Label string
}

// CompanionsOf returns the valid addresses that move with a virtual IP.
func CompanionsOf(cfg *Config, ip VirtualIP) (all []Companion) {
	for _, param := range CompanionParams {
		for word := range strings.FieldsSeq(cfg.Param(cfg.FindResource(ip.ID), param)) {
			if c, err := ParseCompanion(word); err == nil {
				all = append(all, c)
			}
		}
	}
	return all
}

// ParseCompanion reads ADDRESS[/BITS][@LINK[:LABEL]].
func ParseCompanion(word string) (Companion, error) {
	address, label, placed := strings.Cut(word, "@")
	prefix, err := ParseAddress(address)
	if err != nil {
		return Companion{}, err
	}
	c := Companion{Addr: prefix.Addr(), Bits: prefix.Bits()}
	var labelled bool
	if c.Link, _, labelled = strings.Cut(label, ":"); labelled {
		c.Label = label
	}
	switch {
	case placed && !IsInterfaceName(c.Link) || len(c.Label) > MaxInterfaceName:
		return Companion{}, fmt.Errorf("%q: an interface or a label such as eth0:web must follow the @, with at most %d characters", word, MaxInterfaceName)
	case labelled && c.Addr.Is6():
		return Companion{}, fmt.Errorf("%q: only IPv4 addresses have labels", word)
	}
	return c, nil
}
