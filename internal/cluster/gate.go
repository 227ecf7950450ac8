package cluster

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// PromoteAfter is what a database or a volume waits for before it replaces a lost primary (SAFETY.md#revocation).
type PromoteAfter string

const (
	AfterFencing PromoteAfter = "fencing"
	AfterSealing PromoteAfter = "sealing"
	AfterLease   PromoteAfter = "lease"
)

const (
	// PromoteAfterParam is the parameter of a replicated resource or a volume that has a PromoteAfter.
	PromoteAfterParam = "promote_after"
	// ReadAddressSuffix follows the name of a database's clone in the name of its read address.
	ReadAddressSuffix = "-read-address"
	// PostgresPort is the default of the parameter port.
	PostgresPort = "5432"
)

// Gate is a packet filter that cuts a node's database, or the virtual IPs of a volume's services, off from
// the network when the node's lease ends. Apply decides which gates a member has, and the node follows that.
type Gate struct {
	Resource string `json:"resource"`
	// Parts are the primitives of the block: Resource, the mounts and services of a volume, and the virtual IPs.
	Parts     []string `json:"parts"`
	Port      uint16   `json:"port"`
	Addresses []string `json:"addresses,omitempty"`
	// Volume is true if Resource is a volume. It has no port, and its revocation ends the node's boot.
	Volume bool `json:"volume,omitempty"`
	// Lease is the longest for which the node may have opened it.
	Lease time.Duration `json:"lease"`

	State GateState `json:"state"`
	Index uint64    `json:"index"` // of the entry that set State
	// Deposed is true if it was revoked from the last primary, and not just from the holder of an address.
	Deposed bool `json:"deposed,omitempty"`
	// Problem is why the node cannot load it.
	Problem string `json:"problem,omitempty"`
}

// GateState is what the cluster may assume about a gate.
type GateState string

const (
	GateWanted  GateState = "wanted"  // nothing
	GateLoaded  GateState = "loaded"  // it closes with the lease
	GateClosing GateState = "closing" // the server has failed to stop, and no further lease opens it
	GateRevoked GateState = "revoked" // nor does one now; the promoted role and the addresses are free
)

// Barred reports whether no lease opens the gate.
func (g *Gate) Barred() bool { return g.State == GateClosing || g.State == GateRevoked }

// Expiry is how long after the last lease was given the gate must have closed, on another node's clock.
func (g *Gate) Expiry() time.Duration { return g.Lease + g.Lease/50 }

func (g *Gate) coversSame(o *Gate) bool {
	return g.Port == o.Port && slices.Equal(g.Parts, o.Parts) && slices.Equal(g.Addresses, o.Addresses)
}

// addAddress makes a virtual IP a part of the block, if it stops answering when the lease ends.
func (g *Gate) addAddress(ip VirtualIP) {
	text, _, _ := strings.Cut(ip.Address, "/")
	address, err := netip.ParseAddr(text)
	if err == nil {
		g.Addresses = append(g.Addresses, address.String())
	}
	// A claimed one may have no address to filter, and claims only under a lease.
	if (err == nil || ip.Claimed) && !slices.Contains(g.Parts, ip.ID) {
		g.Parts = append(g.Parts, ip.ID)
	}
}

// Gate returns the member's gate for a part of a block, or for an instance of one. It may be nil, as may m.
func (m *Member) Gate(part string) *Gate {
	for i := 0; m != nil && i < len(m.Gates); i++ {
		if slices.Contains(m.Gates[i].Parts, ConfiguredID(part)) {
			return &m.Gates[i]
		}
	}
	return nil
}

// Revoked reports whether a part of a block was taken from m, which may still run it behind its gate.
func (m *Member) Revoked(part string) bool {
	g := m.Gate(part)
	return g != nil && g.State == GateRevoked
}

// revokedParts returns what m may still run without a grant.
func (m *Member) revokedParts() (parts []string) {
	for _, g := range m.Gates {
		if g.State == GateRevoked {
			parts = append(parts, g.Parts...)
		}
	}
	return parts
}

// BarredGates returns the replicated resources whose gates no lease of m opens.
func (m *Member) BarredGates() (ids []string) {
	for i := range m.Gates {
		if m.Gates[i].Barred() {
			ids = append(ids, m.Gates[i].Resource)
		}
	}
	return ids
}

// block is a replicated resource or a volume that can be revoked.
type block struct {
	after PromoteAfter
	gate  Gate
	nodes []string // that keep a copy of a database; none: all
}

// PromoteAfter returns that option of a replicated resource or a volume, as far as it is in effect.
func (a *Agreed) PromoteAfter(id string) PromoteAfter {
	return cmp.Or(a.blocks[id].after, AfterFencing)
}

// Revocable returns the replicated resources and volumes that do not wait for fencing.
func (a *Agreed) Revocable() []string { return a.revocable }

// Block returns the parts of such a resource's gate, or nil for any other.
func (a *Agreed) Block(id string) []string { return a.blocks[id].gate.Parts }

// blockOf returns the revocable resource whose block has a primitive or an instance, or "".
func (a *Agreed) blockOf(part string) string {
	for _, id := range a.revocable {
		if slices.Contains(a.Block(id), ConfiguredID(part)) {
			return id
		}
	}
	return ""
}

// isVolumeBlock reports whether a revocable resource is a volume.
func (a *Agreed) isVolumeBlock(id string) bool { return a.blocks[id].gate.Volume }

func (a *agreement) findBlocks() {
	for _, id := range a.replicated {
		param := func(name string) string { return a.config.Param(a.config.FindResource(id), name) }
		after, clone := PromoteAfter(param(PromoteAfterParam)), a.ServiceOf(id)
		port, err := strconv.ParseUint(cmp.Or(param("port"), PostgresPort), 10, 16)
		revokes := after == AfterSealing || after == AfterLease
		if a.format < FormatRevocation || !revokes || err != nil || clone == nil {
			continue
		}
		gate := Gate{Resource: id, Parts: []string{id}, Port: uint16(port)}
		for _, ip := range a.config.VirtualIPs() {
			isReadAddress := ip.Serves == "" && ip.ID == clone.ID+ReadAddressSuffix
			if a.ServiceOf(ip.Serves) != clone && !isReadAddress {
				continue
			}
			own := a.ServiceOf(ip.ID)
			movesByItself := own != nil && own.Kind == Primitive && !ip.VRRP
			if movesByItself {
				gate.addAddress(ip)
			}
		}
		a.revocable, a.blocks = append(a.revocable, id), withEntry(a.blocks, id, block{after, gate, strings.Fields(param(NodesParam))})
	}
}
