package cluster

import (
	"strconv"
	"strings"

	"linuxha/internal/cluster/settings"
)

// ReplicaCount returns the number of containers.
func (b *BundleSpec) ReplicaCount() int {
	return int(settings.IntOr(b.Replicas, max(settings.IntOr(b.PromotedMax, 0, 0), 1), 1))
}

// PerHost returns how many containers may share a node.
func (b *BundleSpec) PerHost() int { return int(settings.IntOr(b.ReplicasPerHost, 1, 1)) }

// Addresses returns the address of each replica, "" for one that has none.
func (b *BundleSpec) Addresses() []string {
	addresses, next := make([]string, b.ReplicaCount()), b.IPRangeStart
	for i := range addresses {
		addresses[i], next = next, nextAddress(next)
	}
	return addresses
}

// PublishedPorts returns the port mappings with both Port and InternalPort set.
func (b *BundleSpec) PublishedPorts() (ports []PortMapping) {
	for _, p := range b.Ports {
		switch {
		case p.Port == "":
			p.Port, p.InternalPort = p.Range, p.Range
		case p.InternalPort == "":
			p.InternalPort = p.Port
		}
		ports = append(ports, p)
	}
	return ports
}

// nextAddress counts an IPv4 address up: the last octet to 254, then the third.
// "" where there is none.
func nextAddress(address string) string {
	parts := strings.Split(address, ".")
	if len(parts) != 4 {
		return ""
	}
	var octets [4]int64
	for i, p := range parts {
		octets[i] = settings.IntOr(p, -1, 0)
		if octets[i] < 0 || octets[i] > 255 {
			return ""
		}
	}
	switch {
	case octets[3] < 254:
		octets[3]++
	case octets[2] < 253:
		octets[2]++
		octets[3] = 1
	default:
		return ""
	}
	for i := range octets {
		parts[i] = strconv.FormatInt(octets[i], 10)
	}
	return strings.Join(parts, ".")
}
