package read

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readStatus turns node states, transient attributes and operation history into
// what is active where, and what has failed (SCHEDULER.md 7 to 9).
func (rn *Input) readStatus() {
	for i := range rn.Status.Tickets {
		t := &rn.Status.Tickets[i]
		rn.tickets[t.ID] = t
	}
	rn.presumeUnseen()
	states := rn.readNodeStates()
	for rn.readReadyHistories(states) {
		// reading one node's history may have made others ready
	}
	if rn.Options.Fencing {
		for _, n := range states {
			if !n.HistoryRead {
				rn.readNodeHistory(n)
			}
		}
	}
	for _, r := range rn.stopLater {
		if n := r.Current(); n != nil {
			rn.NewAction(r, model.TaskStop, 0, n, false)
		}
	}
	for _, n := range rn.Nodes {
		if !n.BehindConnection() {
			continue
		}
		if n.Shutdown && n.Connection != nil {
			n.Connection.NextRole = settings.RoleStopped
		}
		if !n.HistoryRead {
			rn.readConnectedNode(n)
		}
	}
}

// presumeUnseen makes nodes of which nothing is known unclean, if the options
// say so; remote nodes only if something connects to them.
func (rn *Input) presumeUnseen() {
	for _, n := range rn.Nodes {
		if n.IsCluster() || n.IsRemote() && n.Connection != nil {
			n.Unseen = true
			n.Unclean = rn.Options.StartupFencing && rn.Options.Fencing
		}
	}
}

// readNodeStates reads what the status says of the nodes themselves, and
// returns the known ones in the order of the status.
func (rn *Input) readNodeStates() []*model.Node {
	var states []*model.Node
	for i := range rn.Status.Nodes {
		s := &rn.Status.Nodes[i]
		n := rn.NodeByID[s.ID]
		if n == nil {
			n = rn.Node(s.Name)
		}
		if n == nil || n.Status != nil {
			continue
		}
		n.Status = s
		states = append(states, n)
		if n.BehindConnection() {
			n.WasFenced = settings.IntOr(s.NodeFenced, 0, 0) > 0 || settings.IsTrue(s.NodeFenced)
			continue
		}
		rn.readNodeAttributes(n)
		n.Unclean, n.Unseen = false, false
		rn.readNodeState(n)
		if !n.Online || n.Shutdown {
			n.Score = -model.Infinity // so instances of clones go on from here last
		}
		if s.FenceReason != "" && n.Online && rn.CanFence(n) {
			rn.FenceNode(n, s.FenceReason, false)
		}
		if !rn.Quorate && n.Online && rn.Options.NoQuorum == settings.QuorumFence {
			rn.FenceNode(n, "cluster does not have quorum", false)
		}
	}
	return states
}

// readNodeAttributes overlays the transient attributes, and takes from them
// what scheduling itself knows.
func (rn *Input) readNodeAttributes(n *model.Node) {
	transient := map[string]string{}
	rn.Eval.Overlay(n.Status.Attributes, transient)
	for name, value := range transient {
		n.Attrs[name] = value
	}
	n.Shutdown = n.ShutdownRequested()
	n.Standby = n.Standby || settings.IsTrue(n.Attrs["standby"])
	n.Maintenance = n.Maintenance || n.Status.Detached || settings.IsTrue(n.Attrs["maintenance"])
	n.Avoided = transient[cluster.AvoidAttribute] != ""
	readFailures(n, transient)
	for _, a := range rn.ReadAmounts(n.Status.Utilization) {
		if n.Utilization.Find(a.Name) == nil { // the configuration's word on a capacity stands
			n.Utilization = append(n.Utilization, a)
		}
	}
	slices.SortFunc(n.Utilization, model.ByName)
}

// readNodeState decides whether a cluster node is up, and whether it must be
// fenced (SCHEDULER.md 7).
func (rn *Input) readNodeState(n *model.Node) {
	s := n.Status
	member, process := memberSince(s.InCCM), processSince(s.Crmd)
	n.ExpectedUp = !n.Shutdown && s.Expected == "member"
	if !rn.Options.Fencing {
		switch {
		case member <= 0:
		case process > 0:
			n.Online = s.Join == "member"
		case n.ExpectedUp:
			rn.FenceNode(n, "peer is unexpectedly down", false)
		}
		return
	}
	if n.Shutdown {
		n.Online = process > 0
		return
	}
	n.Online = member > 0
	switch {
	case member < 0:
		rn.FenceNode(n, "peer has not been seen by the cluster", false)
	case s.Join == "banned":
		rn.FenceNode(n, "peer failed membership criteria", false)
	case terminate(n):
		if member > 0 || process > 0 || s.Join != "down" {
			rn.FenceNode(n, "fencing was requested", false)
		}
	case s.Expected == "down" || s.Expected == "":
		switch {
		case rn.pendingTooLong(member, process):
			rn.FenceNode(n, "peer pending timed out on joining the process group", true)
		case member > 0 || process > 0:
			n.Standby, n.Pending = true, true
		}
	case member <= 0:
		rn.FenceNode(n, "peer is no longer part of the cluster", true)
	case process <= 0:
		rn.FenceNode(n, "peer process is no longer available", false)
	case s.Join == "member":
	case s.Join == "pending" || s.Join == "down":
		n.Standby, n.Pending = true, true
	default:
		rn.FenceNode(n, "peer was in an unknown state", false)
	}
}

// memberSince is when a node became a member of the cluster: -1 if nothing is
// known, 0 if it is none, 1 if the moment is not known.
func memberSince(text string) int64 {
	switch {
	case text == "":
		return -1
	case settings.IsTrue(text):
		return 1
	}
	return settings.IntOr(text, 0, 0)
}

// processSince is when a node's daemon came up: 0 if it is down.
func processSince(text string) int64 {
	if text == "online" {
		return 1
	}
	return settings.IntOr(text, 0, 0)
}

// terminate tells whether somebody asked for the node to be fenced.
func terminate(n *model.Node) bool {
	v := n.Attrs["terminate"]
	return settings.IsTrue(v) || settings.IntOr(v, 0, 0) > 0
}

// pendingTooLong tells whether a member's daemon should have come up by now.
func (rn *Input) pendingTooLong(member, process int64) bool {
	if rn.Options.PendingTimeout <= 0 || member <= 1 || process > 0 {
		return false
	}
	deadline := member + settings.Seconds(rn.Options.PendingTimeout.Milliseconds())
	if rn.Now.Unix() >= deadline {
		return true
	}
	rn.Eval.RecheckAt(time.Unix(deadline, 0))
	return false
}

// readReadyHistories reads the history of every node that is ready for it, and
// tells whether there was one (SCHEDULER.md 8, "Reading order").
func (rn *Input) readReadyHistories(states []*model.Node) bool {
	any := false
	for _, n := range states {
		if !n.HistoryRead && rn.readyForHistory(n) {
			rn.readNodeHistory(n)
			any = true
		}
	}
	return any
}

func (rn *Input) readyForHistory(n *model.Node) bool {
	switch {
	case n.IsGuest():
		c := n.Connection
		return c != nil && c.Role == settings.RoleStarted && c.Container != nil && c.Container.Role == settings.RoleStarted
	case n.IsRemote():
		c := n.Connection
		return c != nil && (rn.Options.ShutdownLock || c.Role == settings.RoleStarted)
	}
	return rn.Options.Fencing || rn.Options.ShutdownLock || n.Online || n.Status.Detached
}

func (rn *Input) readNodeHistory(n *model.Node) {
	n.HistoryRead = true
	if n.BehindConnection() {
		rn.readConnectedNode(n)
		rn.readConnectedAttributes(n)
	}
	fillers := false
	for i := range n.Status.History {
		h := &n.Status.History[i]
		if r := rn.readResourceHistory(n, h); r != nil && r.RemovedFiller {
			fillers = true
		}
	}
	if fillers {
		rn.linkRemovedContents(n)
	}
}

// readConnectedNode decides by the state of its connection whether a remote or
// guest node is up.
func (rn *Input) readConnectedNode(n *model.Node) {
	c := n.Connection
	if c == nil { // an entry of a former remote node
		n.Online = false
		return
	}
	var host *model.Node
	if c.Container != nil && len(c.Active) == 1 {
		host = c.Active[0]
	}
	n.Online = n.Online || c.Role == settings.RoleStarted
	if c.Role == settings.RoleStarted && c.NextRole == settings.RoleStopped {
		n.Shutdown = true
	}
	switch {
	case c.Container != nil && c.Container.Failed:
		n.Online, n.RequiresReset = false, true
	case c.Failed:
		n.Online = false
	case c.Role < settings.RoleStarted || c.Container != nil && c.Container.Role < settings.RoleStarted:
		n.Online, n.RequiresReset = false, false
	case host != nil && !host.Online && host.Unclean:
		n.Online, n.RequiresReset = false, true
	}
}

func (rn *Input) readConnectedAttributes(n *model.Node) {
	if n.Connection == nil {
		return
	}
	if !n.RequiresReset {
		n.Unclean, n.Unseen = false, false
	}
	leaving := n.Shutdown
	rn.readNodeAttributes(n)
	n.Shutdown = n.Shutdown || leaving
	if !n.Connection.Managed {
		n.Maintenance = true
	}
	if v, set := n.Attrs["resource-discovery-enabled"]; set && !settings.IsTrue(v) && (n.IsGuest() || rn.Options.Fencing) {
		n.NoProbes = true
	}
}

// linkRemovedContents connects removed resources with the containers that their
// history names.
func (rn *Input) linkRemovedContents(n *model.Node) {
	for i := range n.Status.History {
		h := &n.Status.History[i]
		r, container := rn.ByID[h.ID], rn.ByID[h.Container]
		if r == nil || container == nil || !r.RemovedFiller {
			continue
		}
		r.RemovedFiller = false
		if r.Container == nil {
			r.Container = container
			container.Contents = append(container.Contents, r)
		}
	}
}

// readFailures indexes fail-count-NAME#OP_INTERVAL and last-failure-... by NAME
// without instance number.
func readFailures(n *model.Node, attrs map[string]string) {
	for key, value := range attrs {
		name, isCount := strings.CutPrefix(key, "fail-count-")
		if !isCount {
			var isLast bool
			if name, isLast = strings.CutPrefix(key, "last-failure-"); !isLast {
				continue
			}
		}
		hash := strings.LastIndexByte(name, '#')
		if hash < 0 || !endsInInterval(name[hash+1:]) {
			continue
		}
		name = name[:hash]
		if n.Failures == nil {
			n.Failures = map[string][]model.FailureCount{}
		}
		f := model.FailureCount{Name: name}
		if isCount {
			f.Count = model.ParseScore(value, 0)
		} else {
			f.Last = settings.IntOr(value, 0, 0)
		}
		base := model.BaseID(name)
		n.Failures[base] = append(n.Failures[base], f)
	}
}

// endsInInterval tells whether text is an operation's name, "_", and a number.
func endsInInterval(text string) bool {
	i := strings.LastIndexByte(text, '_')
	if i < 1 {
		return false
	}
	_, err := strconv.ParseUint(text[i+1:], 10, 64)
	return err == nil
}
