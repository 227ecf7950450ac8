package volume

import (
	"errors"
	"fmt"
	"slices"
)

// ChangeKind names a change of the record. The values are stored in the log.
type ChangeKind string

// The changes that a node's Driver proposes for its own copy.
const (
	// Attach precedes the attachment of the disk, and the start of a copy that is alone. Its acceptance
	// proves that the node has read the newest record. It ends the node's own time as Primary.
	Attach ChangeKind = "attach"
	// WriteAlone precedes every promotion, and every release of frozen writes. It makes the copy the
	// only current one.
	WriteAlone ChangeKind = "write-alone"
	// Reconnect precedes every connection and resize, and ends the start of a copy that is not alone.
	// It leaves only a copy current that is primary or alone.
	Reconnect ChangeKind = "reconnect"
	// Connected reports that the connection which a Reconnect has permitted is established.
	Connected ChangeKind = "connected"
	// Confirm makes the peer's copy current.
	Confirm ChangeKind = "confirm"
)

// The changes that either node proposes when both send ESP, and accept clear packets too.
const (
	Encrypt ChangeKind = "encrypt"
	Decrypt ChangeKind = "decrypt"
)

// The changes that an administrator requests.
const (
	// Create makes the record. The node's copy must already be formatted, and begins alone.
	Create ChangeKind = "create"
	// AcceptLoss makes the node's copy alone, and sets the other one aside.
	AcceptLoss ChangeKind = "accept-loss"
	// Rebuild replaces the copy that is not the primary's with an empty one on the node. It must be
	// committed before the disk is overwritten.
	Rebuild ChangeKind = "rebuild"
	// Forget deletes the record of a volume that is not configured.
	Forget ChangeKind = "forget"
)

// Change is a compare-and-set of the record.
type Change struct {
	Kind ChangeKind `json:"kind"`
	// Serial is that of the record which the author read before it looked at DRBD.
	Serial uint64 `json:"serial,omitempty"`
	// Node has the copy that the change is about. For Confirm, it is the node that confirms its peer.
	Node string `json:"node,omitempty"`

	// Serving, in a WriteAlone, means that DRBD is already primary on the node.
	Serving bool `json:"serving,omitempty"`
	// ID is the ID of the node's new copy, for Create and Rebuild.
	ID string `json:"id,omitempty"`

	// The remaining fields are for Create.
	Peer      string `json:"peer,omitempty"`
	PeerID    string `json:"peer_id,omitempty"`
	Port      int    `json:"port,omitempty"`
	Minor     int    `json:"minor,omitempty"`
	Encrypted bool   `json:"encrypted,omitempty"`
}

// IsAdministrative reports whether a change comes from an administrator, and not from a Driver.
func IsAdministrative(c Change) bool {
	return slices.Contains([]ChangeKind{Create, AcceptLoss, Rebuild, Forget}, c.Kind)
}

// Context is what the rest of the cluster's state contributes to a change.
type Context struct {
	// Promoted is true if the change's node has the promoted grant, and is neither lost nor being fenced.
	Promoted bool
	// Active are the nodes on which an instance of the volume may be running.
	Active []string
	// Configured is true if the configuration has the volume.
	Configured bool
	// MayBeClear is true if the configuration turns the volume's encryption off.
	MayBeClear bool
	// Others are the records of all other volumes.
	Others []Record
}

// ErrOutdated refuses a change whose author has read an earlier record.
var ErrOutdated = errors.New("its record has changed meanwhile: try again")

// The ranges of the numbers that identify a volume on its hosts.
const (
	maxPort  = 1<<16 - 1
	maxMinor = 1<<20 - 1
)

// Apply returns the record after a change, or why the change is refused. After Forget, the record
// does not exist.
func Apply(r Record, c Change, ctx Context) (Record, error) {
	if c.Serial != r.Serial {
		return r, ErrOutdated
	}
	next := r
	next.Serial++

	var err error
	switch {
	case c.Kind == Create && Exists(r):
		err = errors.New("it exists already")
	case c.Kind == Create:
		err = create(&next, c, ctx)
	case !Exists(r):
		err = errors.New("it was not created")
	case c.Kind == Forget:
		err = forget(&next, ctx)
	case c.Kind == Encrypt:
		next.Encrypted, next.EncryptAt = true, 0
	case c.Kind == Decrypt:
		err = decrypt(&next, ctx)
	case c.Kind == Rebuild:
		err = rebuild(&next, c, ctx)
	default:
		err = changeCopy(&next, c, ctx)
	}
	if err != nil {
		return r, err
	}
	return next, nil
}

// changeCopy applies the changes whose node must already have a copy.
func changeCopy(r *Record, c Change, ctx Context) error {
	own, peer := copiesIn(r, c.Node)
	if own == nil {
		return fmt.Errorf("%s has no copy", c.Node)
	}
	if own.SetAside && c.Kind != AcceptLoss {
		return fmt.Errorf("the copy on %s is set aside until it is rebuilt", c.Node)
	}
	switch c.Kind {
	case Attach:
		// The promoted grant can outlast a restart of the instance, but the disk may have missed writes.
		if r.Primary == c.Node {
			clearPrimary(r)
		}
	case WriteAlone:
		return writeAlone(r, c, ctx)
	case Reconnect:
		reconnect(r, own, peer)
	case Connected:
		own.Connecting = false
	case Confirm:
		return confirm(own, peer)
	case AcceptLoss:
		return acceptLoss(r, c, ctx)
	default:
		return fmt.Errorf("there is no change %q", c.Kind)
	}
	return nil
}

func writeAlone(r *Record, c Change, ctx Context) error {
	own, peer := copiesIn(r, c.Node)
	hasEveryWrite := own.Current || own.Doubted && c.Serving
	switch {
	case !ctx.Promoted:
		return fmt.Errorf("%s does not hold the promoted role", c.Node)
	case r.Primary == peer.Node:
		return fmt.Errorf("%s is still its primary", peer.Node)
	case !hasEveryWrite:
		return fmt.Errorf("the copy on %s may lack acknowledged writes", c.Node)
	}
	r.Primary = c.Node
	own.Current, own.Alone, own.Doubted = true, true, false
	peer.Current, peer.Alone = false, false
	return nil
}

// reconnect withdraws Current from both secondaries, because a connection can make a stale copy
// UpToDate, and a resync can end without a call of the handler.
func reconnect(r *Record, own, peer *Copy) {
	own.Alone, own.LossAccepted = false, false
	own.Connecting = true
	if r.Primary != own.Node {
		own.Current = false
	}
	if r.Primary != peer.Node && !peer.Alone {
		peer.Current = false
	}
}

func confirm(own, peer *Copy) error {
	if peer.Connecting || peer.SetAside {
		return fmt.Errorf("%s has not reported a connection to %s", peer.Node, own.Node)
	}
	peer.Current, peer.Doubted = true, false
	return nil
}

func acceptLoss(r *Record, c Change, ctx Context) error {
	own, peer := copiesIn(r, c.Node)
	if r.Primary != "" {
		return fmt.Errorf("%s is its primary", r.Primary)
	}
	if slices.Contains(ctx.Active, peer.Node) {
		return fmt.Errorf("it may still be running on %s: stop it there, or confirm that the node is off", peer.Node)
	}
	clearFlags(own)
	own.Current, own.Alone, own.LossAccepted, own.SetAside = true, true, true, false
	clearFlags(peer)
	peer.SetAside = true
	return nil
}

// RequestAcceptLoss returns the change that lets a node's copy be promoted although the other one may
// have newer writes. status is what DRBD showed on that node after the record was read.
func RequestAcceptLoss(r Record, node string, status Status) (Change, error) {
	own, _ := CopiesOf(r, node)
	// A copy that is set aside cannot be attached. Its node still refuses to promote an Inconsistent disk.
	if status.Disk < Outdated && !own.SetAside {
		return Change{}, fmt.Errorf("the disk on %s is %s, so it has no usable data", node, status.Disk)
	}
	return Change{Kind: AcceptLoss, Serial: r.Serial, Node: node}, nil
}

func create(r *Record, c Change, ctx Context) error {
	switch {
	case c.Node == "" || c.Peer == "" || c.Node == c.Peer:
		return errors.New("it needs two different nodes")
	case c.ID == "" || c.PeerID == "" || c.ID == c.PeerID:
		return errors.New("each copy needs its own ID")
	case c.Port < 1 || c.Port > maxPort:
		return fmt.Errorf("port %d is out of range", c.Port)
	case c.Minor < 0 || c.Minor > maxMinor:
		return fmt.Errorf("minor number %d is out of range", c.Minor)
	}
	r.Port, r.Minor, r.Encrypted = c.Port, c.Minor, c.Encrypted
	r.Copies[0] = Copy{Node: c.Node, ID: c.ID, Current: true, Alone: true}
	r.Copies[1] = Copy{Node: c.Peer, ID: c.PeerID}
	return checkNumbers(*r, ctx.Others)
}

// checkNumbers keeps the port and the minor number unique in the cluster, so that a rebuild can move
// a copy to any node.
func checkNumbers(r Record, others []Record) error {
	for _, other := range others {
		if other.Port == r.Port {
			return fmt.Errorf("port %d belongs to volume %s", r.Port, other.Resource)
		}
		if other.Minor == r.Minor {
			return fmt.Errorf("minor number %d belongs to volume %s", r.Minor, other.Resource)
		}
	}
	return nil
}

func rebuild(r *Record, c Change, ctx Context) error {
	source, target := copiesIn(r, r.Primary)
	switch {
	case source == nil || !source.Current:
		return errors.New("a copy is rebuilt only while the other one serves")
	case c.Node == source.Node:
		return fmt.Errorf("%s is its primary", c.Node)
	case c.Node != target.Node && slices.Contains(ctx.Active, target.Node):
		return fmt.Errorf("it may still be running on %s: run 'ha node standby %[1]s', or confirm that the node is off", target.Node)
	case c.ID == "" || c.ID == target.ID || c.ID == source.ID:
		return errors.New("the rebuilt copy needs a new ID")
	}
	// The former disk may still be connected. Connecting keeps the primary from confirming that one,
	// because only a node that has attached the new ID reports a connection.
	*target = Copy{Node: c.Node, ID: c.ID, FormerID: target.ID, Connecting: true}
	return nil
}

func forget(r *Record, ctx Context) error {
	if ctx.Configured {
		return errors.New("it is still configured: remove its volume block first")
	}
	if len(ctx.Active) > 0 {
		return fmt.Errorf("it may still be running on %s: wait until it has stopped", ctx.Active[0])
	}
	*r = Record{Resource: r.Resource}
	return nil
}
