package cluster

import (
	"errors"
	"fmt"
	"slices"

	"linuxha/internal/cluster/volume"
)

// This file connects package volume to the state. A volume is a primitive of a promotable clone, and
// is named by the primitive's ID throughout.

// VolumeAgent is ha:volume, the agent of mirrored volumes.
var VolumeAgent = Agent{Class: "ha", Type: "volume"}

// BanNoCopy is the cause of a StartBan, as 'ha explain' shows it.
const BanNoCopy = "the lack of a usable copy"

// VolumeChange changes the record of a volume (FormatVolumes).
type VolumeChange struct {
	Resource string        `json:"resource"`
	Change   volume.Change `json:"change,omitzero"`
	// From is the daemon whose driver proposes the change. It is zero for an administrator's change.
	From Incarnation `json:"from,omitzero"`
	By   string      `json:"by,omitempty"` // the administrator
	// Forced, in place of Change, reports that quorum was forced.
	Forced *ForcedQuorum `json:"forced,omitempty"`
}

// ForcedQuorum names the nodes that an administrator has excluded.
type ForcedQuorum struct {
	Off []string `json:"off,omitempty"`
}

// VolumeCommand returns the command for a change that a daemon's driver proposes.
func VolumeCommand(id string, from Incarnation, change volume.Change) Command {
	return Command{Volume: &VolumeChange{Resource: id, Change: change, From: from}}
}

// ForceVolumes returns the commands that tell each record that quorum was forced without the nodes in off.
func ForceVolumes(s *State, off []string) []Command {
	var commands []Command
	for _, r := range s.Volumes {
		commands = append(commands, Command{Volume: &VolumeChange{Resource: r.Resource, Forced: &ForcedQuorum{Off: off}}})
	}
	return commands
}

// VolumeIDs returns the configured volumes, in the order of the configuration.
func VolumeIDs(s *State) []string { return s.Agreed().volumes }

// IsVolume reports whether a resource or an instance is a configured volume.
func IsVolume(s *State, id string) bool { return slices.Contains(VolumeIDs(s), ConfiguredID(id)) }

// VolumeRecord returns the record of a volume. Before the creation it has only the resource's ID.
func VolumeRecord(s *State, id string) volume.Record {
	if i := volumeIndex(s, id); i >= 0 {
		return s.Volumes[i]
	}
	return volume.Record{Resource: id}
}

// VolumeView returns what the state contributes to the view of a node's driver. The caller adds
// CanCommit and Now.
func VolumeView(s *State, id, node string) volume.View {
	view := volume.View{Record: VolumeRecord(s, id), Node: node, Promoted: mayWriteAlone(s, id, node)}
	_, peer := volume.CopiesOf(view.Record, node)
	m := s.Member(peer.Node)
	view.PeerLost = m == nil || m.State == NodeLost || m.State == NodeFenced
	return view
}

func volumeIndex(s *State, id string) int {
	return slices.IndexFunc(s.Volumes, func(r volume.Record) bool { return r.Resource == id })
}

// isVolume reports whether r is a primitive of ha:volume.
func isVolume(c *Config, r *Resource) bool {
	if r.Kind != Primitive || r.Agent != VolumeAgent && r.Template == "" {
		return false
	}
	agent, _ := c.ParamsOf(r)
	return agent == VolumeAgent
}

func usesVolumes(c *Config) (found bool) {
	c.EachPath(func(path []*Resource) { found = found || isVolume(c, path[len(path)-1]) })
	return found
}

func setsVolumeParam(c *Config, name string) (found bool) {
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		found = found || isVolume(c, r) && c.Param(r, name) != ""
	})
	return found
}

// volumeGrant returns a node's grant for a volume, or nil. Unlike GrantFor, it also finds that of an
// instance whose clone has been removed from the configuration.
func volumeGrant(s *State, id, node string) *Grant {
	for _, g := range s.GrantsOf(id) {
		if g.HeldBy(node) {
			return g
		}
	}
	return nil
}

// mayWriteAlone reports whether a node has the promoted grant, and can be expected to keep it. A node
// that is about to be fenced would take the only current copy with it.
func mayWriteAlone(s *State, id, node string) bool {
	m, g := s.Member(node), volumeGrant(s, id, node)
	if m == nil || g == nil || g.Role != GrantPromoted {
		return false
	}
	return m.State != NodeLost && s.OpenFencing(node) == nil && !s.LossIsFinal(m)
}

func volumeContext(s *State, id, node string) volume.Context {
	ctx := volume.Context{Promoted: mayWriteAlone(s, id, node), Configured: IsVolume(s, id)}
	ctx.MayBeClear = encryptionOf(s, id) == volume.EncryptionNone
	for i := range s.Members {
		m := &s.Members[i]
		// A node that has not reported may run the instance without a grant.
		isUnreported := m.State == NodeJoining && !s.IsWitness(m)
		if isUnreported || volumeGrant(s, id, m.Name) != nil {
			ctx.Active = append(ctx.Active, m.Name)
		}
	}
	for _, other := range s.Volumes {
		if other.Resource != id {
			ctx.Others = append(ctx.Others, other)
		}
	}
	return ctx
}

// volumePermission lets a daemon make changes in its own name, and an administrator make those that
// have a command. Only the leader reports that quorum was forced.
func volumePermission(c *Command, from Incarnation) RequestPermission {
	switch change := c.Volume; {
	case change.Forced != nil:
		return RequestNever
	case volume.IsAdministrative(change.Change):
		return RequestUnlessStopping
	case change.From == from:
		return RequestAlways
	}
	return RequestNever
}

func (a *applier) volumeChange(c *VolumeChange) *Rejection {
	record := VolumeRecord(a.s, c.Resource)
	if c.Forced != nil && volume.Exists(record) {
		a.putVolume(volume.ForceQuorum(record, c.Forced.Off))
		return nil
	}
	if r := checkVolumeNodes(a.s, c); r != nil {
		return r
	}
	next, err := volume.Apply(record, c.Change, volumeContext(a.s, c.Resource, c.Change.Node))
	switch {
	case errors.Is(err, volume.ErrOutdated):
		return reject(RefusedConflict, "volume %s: %v", c.Resource, err)
	case err != nil:
		return reject(RefusedUnsafe, "volume %s: %v", c.Resource, err)
	}
	a.volumeEvent(c, record, next)
	a.putVolume(next)
	return nil
}

// checkVolumeNodes rejects a change from a former daemon, or for a node that cannot keep a copy.
func checkVolumeNodes(s *State, c *VolumeChange) *Rejection {
	var keepers []string
	switch change := c.Change; {
	case c.Resource == "":
		return reject(RefusedInvalid, "a volume needs a name")
	case change.Kind == volume.Create:
		keepers = []string{change.Node, change.Peer}
	case change.Kind == volume.Rebuild:
		keepers = []string{change.Node}
	case !volume.IsAdministrative(change):
		if m := s.Member(change.Node); m == nil || m.Incarnation != c.From {
			return reject(RefusedConflict, "volume %s: the change does not come from the newest incarnation of %s", c.Resource, change.Node)
		}
	}
	for _, node := range keepers {
		m := s.Member(node)
		if m == nil {
			return reject(RefusedNotFound, "volume %s: there is no node %s", c.Resource, node)
		}
		if s.IsWitness(m) {
			return reject(RefusedInvalid, "volume %s: %s is a witness, and keeps no data", c.Resource, node)
		}
	}
	return nil
}

// volumeEvent logs the changes that an administrator should know of.
func (a *applier) volumeEvent(c *VolumeChange, before, next volume.Record) {
	id, node := c.Resource, c.Change.Node
	e := Event{Kind: "resource", Resource: id, Node: node}
	_, peer := volume.CopiesOf(next, node)
	switch kind := c.Change.Kind; {
	case kind == volume.Create:
		e.Text = fmt.Sprintf("%s creates volume %s with the data on %s, and a copy on %s", c.By, id, node, peer.Node)
	case kind == volume.Rebuild:
		e.Text = fmt.Sprintf("%s rebuilds the copy of %s on %s", c.By, id, node)
	case kind == volume.AcceptLoss:
		e.Severity = "warning"
		e.Text = fmt.Sprintf("%s lets %s be promoted on %s although %s may have newer writes", c.By, id, node, peer.Node)
	case kind == volume.Forget:
		e.Severity = "warning"
		e.Text = fmt.Sprintf("%s deletes the record of volume %s; its data stays on the disks", c.By, id)
	case kind == volume.Encrypt:
		e.Text = fmt.Sprintf("the replication of %s is encrypted", id)
	case kind == volume.Decrypt:
		e.Text = fmt.Sprintf("the replication of %s is no longer encrypted, as configured", id)
	case kind == volume.WriteAlone && peerWasCurrent(before, node):
		e.Text = fmt.Sprintf("%s has one current copy, on %s", id, node)
	case volume.IsWhole(next) && !volume.IsWhole(before):
		e.Text = fmt.Sprintf("both copies of %s are current", id)
	default:
		return
	}
	a.event(e)
}

func peerWasCurrent(before volume.Record, node string) bool {
	_, peer := volume.CopiesOf(before, node)
	return peer.Current
}

// putVolume stores a record, or deletes one that no longer exists.
func (a *applier) putVolume(r volume.Record) {
	i := volumeIndex(a.s, r.Resource)
	volumes := slices.Clone(a.s.Volumes)
	switch {
	case i < 0:
		volumes = append(volumes, r)
	case volume.Exists(r):
		volumes[i] = r
	default:
		volumes = slices.Delete(volumes, i, i+1)
	}
	a.s.Volumes = volumes
}

// checkVolumePromotion refuses the promoted grant for a copy that may lack acknowledged writes. The
// node's WriteAlone would be refused too, but only after the promotion has begun.
func checkVolumePromotion(s *State, id, node string) *Rejection {
	if IsVolume(s, id) && !volume.MayPromote(VolumeRecord(s, id), node) {
		return reject(RefusedUnsafe, "grant of %s to %s as promoted: its copy may lack acknowledged writes", id, node)
	}
	return nil
}

// followVolumes clears each primary whose promoted grant has ended.
func (a *applier) followVolumes() {
	for _, r := range a.s.Volumes {
		if r.Primary == "" {
			continue
		}
		if g := volumeGrant(a.s, r.Resource, r.Primary); g == nil || g.Role != GrantPromoted {
			a.putVolume(volume.EndPrimary(r))
		}
	}
}

// replaceVolumeHost follows a join with a token.
func (a *applier) replaceVolumeHost(node string) {
	for _, r := range a.s.Volumes {
		a.putVolume(volume.ReplaceHost(r, node))
	}
}
