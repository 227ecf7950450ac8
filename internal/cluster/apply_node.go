package cluster

import (
	"fmt"
	"slices"
)

// Same tells whether i names the same daemon start as other; a member that was
// never started is named by its node alone.
func (i Incarnation) Same(other Incarnation) bool {
	if i.Counter == 0 && other.Counter == 0 && i.Boot == "" && other.Boot == "" {
		return true
	}
	return i == other
}

// Off tells whether m's newest incarnation is over. Nothing of it can be running then,
// unless it is Cut or Detached.
func (m *Member) Off() bool { return m.State == NodeOffline || m.State == NodeFenced }

// Unseen reports whether the log does not follow what a member runs. That lasts until its report,
// except in a restart of its daemon, which keeps the history.
func (m *Member) Unseen() bool {
	if m.State == NodeJoining && len(m.History) == 0 {
		return true
	}
	return m.Cut || m.State == NodeLost || m.Off()
}

// IsUp reports whether the log has a member as joining, online or leaving.
func (m *Member) IsUp() bool { return m.State == NodeJoining || m.HasJoined() }

// HasJoined reports whether the log has a member as online or leaving.
func (m *Member) HasJoined() bool { return m.State == NodeOnline || m.State == NodeLeaving }

// HasLeft is the reason of a node that is offline since its daemon was told to end.
const HasLeft = "left"

// WatchdogWaited begins the reason of a node that was recovered after its watchdog's waiting time.
// Stored events are recognized by it, so it must not be reworded.
const WatchdogWaited = "it has stopped everything, or its watchdog has reset it: "

// WatchdogFirst is the error of a fencing that was still open at the end of that time.
const WatchdogFirst = "the watchdog's waiting time ended before a fence device had succeeded"

func (a *applier) init(c *Init) *Rejection {
	if a.s.Lineage.ID != "" {
		return reject(RefusedConflict, "the cluster exists already")
	}
	if c.Lineage.ID == "" || c.First.Name == "" || c.First.RaftID == 0 {
		return reject(RefusedInvalid, "init needs a lineage, and a name and Raft id of the first node")
	}
	first := c.First
	first.Voter, first.Voted = true, true
	if first.State == "" {
		first.State = NodeOffline
	}
	if first.Since.IsZero() {
		first.Since = a.time
	}
	a.s.Lineage = c.Lineage
	a.s.setConfig(c.Config)
	a.s.Revision = a.s.Index
	a.s.Members = []Member{first}
	a.ownMembers = true
	a.event(Event{Kind: "config", Node: first.Name, Text: fmt.Sprintf("cluster begun on %s", first.Name)})
	return nil
}

func (a *applier) admit(c *Admit) *Rejection {
	m := c.Member
	if m.Name == "" || m.RaftID == 0 {
		return reject(RefusedInvalid, "a node needs a name and a Raft id to join")
	}
	if r := a.tooOld(m.Name, m.Format); r != nil {
		return r
	}
	token := -1
	if c.TokenHash != "" {
		token = slices.IndexFunc(a.s.Tokens, func(t Token) bool { return t.Hash == c.TokenHash && t.Expires.After(a.time) })
		if token < 0 {
			return reject(RefusedNotFound, "the join token is unknown, used or too old: make a new one")
		}
	}
	if slices.ContainsFunc(a.s.Removed, func(r Removed) bool { return r.RaftID == m.RaftID }) {
		return reject(RefusedConflict, "Raft id %x has left the cluster: join with a fresh one", m.RaftID)
	}
	if slices.ContainsFunc(a.s.Members, func(o Member) bool { return o.RaftID == m.RaftID }) {
		return reject(RefusedConflict, "Raft id %x is in use: join with a fresh one", m.RaftID)
	}
	old := a.member(m.Name)
	if old == nil && token < 0 {
		return reject(RefusedUnsafe, "%s is not a member: it needs a join token", m.Name)
	}
	if old != nil && !old.Replaceable() {
		return reject(RefusedConflict, "a node called %s is a member and %s: stop it first, or use another name", m.Name, old.State)
	}
	if token >= 0 {
		a.s.Tokens = slices.Delete(slices.Clone(a.s.Tokens), token, token+1)
		a.noteNewHost(m.Name)
		a.replaceVolumeHost(m.Name)
	}
	if old == nil {
		i, _ := slices.BinarySearchFunc(a.s.Members, m.Name, func(o Member, name string) int { return compareText(o.Name, name) })
		m.State, m.Since, m.Reason = NodeOffline, a.time, "joined the cluster"
		m.Incarnation, m.Voter, m.Reported = Incarnation{}, false, false
		a.s.Members = slices.Insert(slices.Clone(a.s.Members), i, m)
		a.ownMembers = true
		a.event(Event{Kind: "node", Node: m.Name, Text: fmt.Sprintf("%s joined the cluster", m.Name)})
		return nil
	}
	a.forgetRaftID(old.RaftID, old.Name)
	old.RaftID, old.Voter, old.Witness = m.RaftID, false, m.Witness
	if m.CertHash != "" {
		old.CertHash = m.CertHash
	}
	if len(m.Links) > 0 {
		old.Links = m.Links
	}
	if m.Version != "" {
		old.Version, old.Format = m.Version, m.Format
	}
	a.event(Event{Kind: "node", Node: m.Name, Text: fmt.Sprintf("%s joined the cluster again", m.Name)})
	return nil
}

// forgetRaftID makes sure that an id is never heard again.
func (a *applier) forgetRaftID(id uint64, node string) {
	a.s.Removed = append(slices.Clone(a.s.Removed), Removed{RaftID: id, Node: node})
}

// remove enforces that a node that is not confirmed off stays a member.
func (a *applier) remove(c *Remove) *Rejection {
	m := a.member(c.Node)
	switch {
	case m == nil || m.RaftID != c.RaftID:
		return reject(RefusedNotFound, "there is no node %s", c.Node)
	case !m.Off():
		return reject(RefusedUnsafe, "%s is %s: only a node that is confirmed off can be removed; stop it, or fence it first", c.Node, m.State)
	case m.Cut:
		return reject(RefusedUnsafe, "%s may still be running because only its storage or network was cut: power it off, then run: ha fence confirm %s", c.Node, c.Node)
	case m.Detached:
		return reject(RefusedUnsafe, "services were left running on %s: start ha there and end the maintenance, or power it off, then run: ha fence confirm %s", c.Node, c.Node)
	case a.s.OpenFencing(c.Node) != nil:
		return reject(RefusedUnsafe, "%s is being fenced: wait until the fencing has finished", c.Node)
	case slices.ContainsFunc(a.s.Grants, func(g Grant) bool { return g.HeldBy(c.Node) }):
		return reject(RefusedUnsafe, "%s still holds resources", c.Node)
	case m.Voter && (a.s.FormatInUse() < FormatThirdVote || a.s.VoterCount() != 3): // a third voter keeps its vote until it is removed
		return reject(RefusedConflict, "%s still votes: it must leave the voters first", c.Node)
	}
	a.forgetRaftID(m.RaftID, m.Name)
	a.s.Members = slices.DeleteFunc(a.s.Members, func(o Member) bool { return o.Name == c.Node })
	a.s.Facts.editNode(c.Node).retire()
	a.event(Event{Kind: "node", Node: c.Node, Text: fmt.Sprintf("%s left the cluster for good", c.Node)})
	return nil
}

func (a *applier) voters(c *Voters) *Rejection {
	if len(c.IDs) == 0 {
		return reject(RefusedInvalid, "a cluster needs a voter")
	}
	for i := range a.s.Members {
		votes := slices.Contains(c.IDs, a.s.Members[i].RaftID)
		if a.s.Members[i].Voter != votes {
			m := a.member(a.s.Members[i].Name)
			m.Voter, m.Voted = votes, m.Voted || votes
		}
	}
	return nil
}

func (a *applier) attribute(c *AttributeChange) *Rejection {
	m := a.member(c.Node)
	if m == nil {
		return reject(RefusedNotFound, "there is no node %s", c.Node)
	}
	if c.Name == "" {
		return reject(RefusedInvalid, "a node attribute needs a name")
	}
	a.notifyOfAttribute(m, c)
	a.findingEvent(m, c)
	a.checkEvents(m, c)
	m.noteRepair(c)
	m.changeAttribute(c)
	return nil
}

func (m *Member) changeAttribute(c *AttributeChange) {
	if c.Delete {
		m.deleteAttributes(func(name string) bool { return name == c.Name })
	} else {
		m.setAttribute(c.Name, c.Value)
	}
}

// Attribute returns a transient attribute of m, "" if it is not set.
func (m *Member) Attribute(name string) string {
	i, found := slices.BinarySearchFunc(m.Attributes, name, func(p NVPair, name string) int { return compareText(p.Name, name) })
	if !found {
		return ""
	}
	return m.Attributes[i].Value
}

func (m *Member) setAttribute(name, value string) {
	i, found := slices.BinarySearchFunc(m.Attributes, name, func(p NVPair, name string) int { return compareText(p.Name, name) })
	if found && m.Attributes[i].Value == value {
		return
	}
	m.Attributes = slices.Clone(m.Attributes)
	if !found {
		m.Attributes = slices.Insert(m.Attributes, i, NVPair{Name: name})
	}
	m.Attributes[i].Value = value
}

func (m *Member) deleteAttributes(match func(name string) bool) {
	if slices.ContainsFunc(m.Attributes, func(p NVPair) bool { return match(p.Name) }) {
		m.Attributes = slices.DeleteFunc(slices.Clone(m.Attributes), func(p NVPair) bool { return match(p.Name) })
	}
}

// FormatInUse is the format of entries and states that all members use.
func (s *State) FormatInUse() int { return max(s.Format, 1) }

// FormatKnown is the newest format that every member knows, as it has said; 0 if
// what the daemon of some member knows is not sure now.
func (s *State) FormatKnown() int {
	lowest := 0
	for i := range s.Members {
		m := &s.Members[i]
		if m.State != NodeOnline && !m.Off() {
			return 0
		}
		if knows := max(m.Format, 1); lowest == 0 || knows < lowest {
			lowest = knows
		}
	}
	return lowest
}

// tooOld refuses a daemon that does not know the format in use.
func (a *applier) tooOld(node string, knows int) *Rejection {
	if max(knows, 1) < a.s.FormatInUse() {
		return reject(RefusedConflict, "%s knows format %d, this cluster uses %d: install a newer version of ha there", node, max(knows, 1), a.s.FormatInUse())
	}
	return nil
}

// format takes a newer format into use, once every member knows it.
func (a *applier) format(c *FormatChange) *Rejection {
	switch {
	case c.Format <= a.s.FormatInUse():
		return reject(RefusedConflict, "format %d is in use", a.s.FormatInUse())
	case c.Format > a.s.FormatKnown():
		return reject(RefusedConflict, "not every member is known to read format %d", c.Format)
	}
	if a.s.FormatInUse() < FormatFailedDevices && c.Format >= FormatFailedDevices {
		a.nameFailedDevices()
	}
	if a.s.FormatInUse() < FormatEncryption && c.Format >= FormatEncryption {
		a.scheduleEncryption()
	}
	if a.s.Format = c.Format; c.Facts != nil {
		a.s.Facts, a.s.FalseReports = *c.Facts, nil
	}
	a.s.setConfig(a.s.Config) // The agreed facts depend on the format.
	a.event(Event{Kind: "config", Text: fmt.Sprintf("every node knows format %d: it is used from now on, older versions of ha cannot take part any more", c.Format)})
	return nil
}

// Replaceable reports whether a host may be admitted under the member's name.
func (m *Member) Replaceable() bool { return m.Off() || m.State == NodeLost }
