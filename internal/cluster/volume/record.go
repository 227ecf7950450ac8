package volume

import "slices"

// Record is what the log holds about a volume. It outlasts the removal of the resource, so that no
// stale copy is promoted when the resource is added again.
type Record struct {
	// Resource is the ID of the primitive.
	Resource string `json:"resource"`
	// Port is the TCP port of the replication, on both nodes.
	Port int `json:"port"`
	// Minor is the number of the DRBD device, on both nodes.
	Minor int `json:"minor"`
	// Serial grows with every change. It is 0 only for a volume that was not created.
	Serial uint64 `json:"serial"`
	// Primary is the node that may write, from its WriteAlone to the end of its promoted grant.
	Primary string `json:"primary,omitempty"`
	// Copies are the two halves of the mirror.
	Copies [2]Copy `json:"copies"`

	// Encrypted means that both nodes send only ESP, and connect in no other way.
	Encrypted bool `json:"encrypted,omitempty"`
	// EncryptAt is when a volume of an older format is to become encrypted, in Unix seconds.
	EncryptAt int64 `json:"encrypt_at,omitempty"`
}

// Copy is what the record holds about the disk of one node.
type Copy struct {
	Node string `json:"node"`
	// ID is random, and is also stored in DRBD's metadata. A disk with another ID is never attached.
	ID string `json:"id"`
	// FormerID is the ID before the last rebuild. It identifies a disk that the rebuild may overwrite.
	FormerID string `json:"former_id,omitempty"`

	// Current means that the copy has every acknowledged write, provided that its instance has run
	// since, and that DRBD shows its disk as Consistent or UpToDate.
	Current bool `json:"current,omitempty"`
	// Alone means that no write can reach the other copy, so this one stays current through a reboot.
	Alone bool `json:"alone,omitempty"`
	// Connecting means that the node has not reported a connection since its last Reconnect. What the
	// peer sees of this copy may therefore date from an earlier connection.
	Connecting bool `json:"connecting,omitempty"`
	// Doubted replaces Current in the primary's copy when quorum is forced. The log may then lack a
	// failover, unless DRBD has been primary here throughout.
	Doubted bool `json:"doubted,omitempty"`

	// LossAccepted means that an administrator has made this copy alone. It may be promoted although
	// DRBD shows it as Outdated.
	LossAccepted bool `json:"loss_accepted,omitempty"`
	// SetAside means that the loss of this copy's newer writes was accepted. The disk stays detached
	// until a rebuild, so that those writes can be salvaged.
	SetAside bool `json:"set_aside,omitempty"`
}

// Exists reports whether the volume was created.
func Exists(r Record) bool { return r.Serial != 0 }

// CopiesOf returns the copy of a node, and the other one. Both are zero if the node has no copy.
func CopiesOf(r Record, node string) (own, peer Copy) {
	ownCopy, peerCopy := copiesIn(&r, node)
	if ownCopy == nil {
		return Copy{}, Copy{}
	}
	return *ownCopy, *peerCopy
}

// copiesIn is CopiesOf for a record that is being changed. It returns nil if the node has no copy.
func copiesIn(r *Record, node string) (own, peer *Copy) {
	if !Exists(*r) {
		return nil, nil
	}
	for i := range r.Copies {
		if r.Copies[i].Node == node {
			return &r.Copies[i], &r.Copies[1-i]
		}
	}
	return nil, nil
}

// MayStart reports whether a node has a copy that it may attach.
func MayStart(r Record, node string) bool {
	own, _ := CopiesOf(r, node)
	return own.Node != "" && !own.SetAside
}

// MayPromote reports whether a node may get the promoted grant, or keep it.
func MayPromote(r Record, node string) bool {
	own, _ := CopiesOf(r, node)
	return own.Current || own.Doubted
}

// IsWhole reports whether both copies are current, so that the volume survives the loss of either.
func IsWhole(r Record) bool {
	return r.Copies[0].Current && r.Copies[1].Current
}

// EndPrimary returns the record after the primary's promoted grant has ended. The new serial voids
// the changes that were proposed under that grant.
func EndPrimary(r Record) Record {
	clearPrimary(&r)
	r.Serial++
	return r
}

func clearPrimary(r *Record) {
	if own, _ := copiesIn(r, r.Primary); own != nil {
		own.Doubted = false
	}
	r.Primary = ""
}

// ForceQuorum returns the record after quorum was forced without the nodes in off. The log may lack a
// WriteAlone of one of those, or a loss that was accepted there. It may also end with a WriteAlone that
// the cluster never accepted. No copy therefore stays current, and only a primary that still serves can
// become so again by itself.
func ForceQuorum(r Record, off []string) Record {
	for i := range r.Copies {
		c := &r.Copies[i]
		if slices.Contains(off, c.Node) {
			clearFlags(c)
			continue
		}
		c.Doubted = c.Node == r.Primary && (c.Current || c.Doubted)
		c.Current, c.Alone, c.LossAccepted = false, false, false
	}
	r.Serial++
	return r
}

// ReplaceHost returns the record after a new host has joined under the name of a node. Nothing is
// known about its disk until the peer has confirmed it.
func ReplaceHost(r Record, node string) Record {
	own, _ := copiesIn(&r, node)
	if own == nil {
		return r
	}
	clearFlags(own)
	r.Serial++
	return r
}

// clearFlags forgets what was known about the data of a copy whose instance does not run.
func clearFlags(c *Copy) {
	*c = Copy{Node: c.Node, ID: c.ID, FormerID: c.FormerID, SetAside: c.SetAside}
}
