// Package upgrade says what stands in the way of running this version of ha on the nodes
// of a cluster. It needs only what daemons of every version tell: their state and status.
package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/fencing"
	"linuxha/internal/ops"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// Report is how far an upgrade has come, and whether the next node may have its turn.
type Report struct {
	Version     string    `json:"version"`       // of this program
	Format      int       `json:"format"`        // the newest that it knows
	FormatInUse int       `json:"format_in_use"` // a version that knows less cannot take part
	Node        string    `json:"node"`          // who was asked
	Nodes       []Node    `json:"nodes"`
	Obstacles   []Finding `json:"obstacles"` // to be removed first
	Notes       []Finding `json:"notes"`     // worth knowing
}

// Node is what a member ran when it was last heard.
type Node struct {
	Name     string `json:"name"`
	State    string `json:"state"`
	Version  string `json:"version"`
	Format   int    `json:"format"`
	Upgraded bool   `json:"upgraded"`
}

// Finding is one fact, and what to do about it.
type Finding struct {
	Code string `json:"code"` // stable
	Text string `json:"text"`
	Hint string `json:"hint"`
}

// oldestRollingFormat is that of version 0.7, the oldest beside which this version can run.
// packaging/preinstall repeats the number.
const oldestRollingFormat = 18

const oldMembersHint = "upgrade all nodes to 0.8 first; or stop the cluster with its present version, install this one on every node, and start them"

// OldMembers names the members that may be running a version before 0.7. It returns "" if there are none.
func OldMembers(state *cluster.State) string {
	var old []string
	for i := range state.Members {
		m := &state.Members[i]
		if !m.Off() && m.Format < oldestRollingFormat {
			old = append(old, fmt.Sprintf("%s (%s)", m.Name, m.Version))
		}
	}
	return strings.Join(old, ", ")
}

// Check judges a cluster for this program, which is of the given version.
func Check(version string, state *cluster.State, status *client.Status) *Report {
	r := &Report{
		Version: version, Format: cluster.Format, FormatInUse: state.FormatInUse(), Node: status.Node,
		Nodes: []Node{}, Obstacles: []Finding{}, Notes: []Finding{},
	}
	if r.FormatInUse > r.Format {
		r.obstacle("too-old", "keep the running version: a downgrade is not possible", "the cluster uses format %d, which version %s cannot read", r.FormatInUse, version)
	}
	if !status.Quorate || status.Leader == "" {
		r.obstacle("no-quorum", "'ha status' shows which nodes are missing", "%s has no quorum", status.Node)
	}
	if status.Stop != nil {
		r.obstacle("stopping", "wait for the shutdown, or run 'ha cluster start'", "the whole cluster is stopping")
	}
	for _, n := range status.Nodes {
		if m := state.Member(n.Name); m != nil {
			r.checkNode(n, m)
		}
	}
	if len(r.Obstacles) == 0 { // else the plan is about those, and not about the version
		r.checkPlan(state, status)
	}
	if old := OldMembers(state); old != "" {
		r.obstacle("needs-stop", oldMembersHint, "version %s cannot run beside %s: a rolling upgrade starts from 0.7 or later", version, old)
	}
	r.checkFenceDevices(state, status)
	r.noteUntestedStore(state)
	r.checkDRBD(state)
	r.checkContainers(state)
	for _, p := range ops.Problems(state, &state.Config) {
		if !p.Remark {
			r.note("configuration", "it stays in force, but a new cluster would refuse it", "%s: %s", p.At, p.Text)
		}
	}
	r.noteEncryption(state)
	r.noteLastNode()
	return r
}

// Left lists the nodes that run another version.
func (r *Report) Left() []string {
	var left []string
	for _, n := range r.Nodes {
		if !n.Upgraded {
			left = append(left, n.Name)
		}
	}
	return left
}

func (r *Report) checkNode(n client.Node, m *cluster.Member) {
	upgraded := m.Version == r.Version && m.Format == r.Format
	r.Nodes = append(r.Nodes, Node{Name: n.Name, State: n.State, Version: m.Version, Format: max(m.Format, 1), Upgraded: upgraded})
	switch {
	case m.Off():
		if !upgraded {
			r.note("node-off", hintForNodeOff(m), "%s is off, and the upgrade is not complete without it", n.Name)
		}
	case n.State == "unclean":
		r.obstacle("node-unclean", "wait until it is fenced or back, or verify that it is off and run: ha fence confirm "+n.Name, "%s is lost", n.Name)
	case m.State != cluster.NodeOnline || !m.Reported || !n.Reachable:
		r.obstacle("node-changing", "wait for it", "the daemon of %s is starting, stopping or unreachable", n.Name)
	case len(n.Starting) > 0:
		r.obstacle("starting", "wait until it runs", "%s is starting on %s", n.Starting[0], n.Name)
	}
}

func hintForNodeOff(m *cluster.Member) string {
	steps := "upgrade and start it"
	if m.Format < oldestRollingFormat {
		steps = "boot it, stop its old daemon at once, and then " + steps
	}
	return fmt.Sprintf("%s, or run 'ha node remove %s'", steps, m.Name)
}

func (r *Report) checkFenceDevices(state *cluster.State, status *client.Status) {
	unsafe := fencesafety.Check(&state.Config, state.Members)
	for _, d := range state.Config.FenceDevices() {
		if f, found := unsafe[d.ID]; found {
			r.obstacle("unsafe-fence-device", f.Hint, "version %s never uses fence device %s: %s", r.Version, d.ID, f.Reason)
			continue
		}
		if node := fencesafety.InferredTarget(&state.Config, state.Members, d); node != "" {
			r.note("fixed-plug", fmt.Sprintf("if that is right, set hosts = [%q]", node), "fence device %s has a fixed plug, so version %s uses it only for %s", d.ID, r.Version, node)
		}
		agent, params := state.Config.ParamsOf(d)
		if fencesafety.LeavesRunning(agent.Type, params, string(state.Agreed().FenceAction)) && !state.Agreed().Unfences(d.ID) {
			report := r.note
			if state.Config.Watchdog == nil && state.FormatInUse() < cluster.FormatFacts && lacksPowerFencing(state, d.ID) {
				report = r.obstacle // versions before 0.6 may have failed over by it
			}
			report("not-power-fencing", "automatic failover also needs a power fence device or watchdogs", "version %s does not count fence device %s as power fencing", r.Version, d.ID)
		}
	}
	for _, d := range status.Devices {
		if d.State == "lies" {
			r.obstacle("unsafe-fence-device", "correct the device, then change its settings or its name", "version %s does not use a device that has left its target running: %s", r.Version, d.Error)
		}
	}
}

// lacksPowerFencing reports whether a device fences some node that no route can power off or unfence.
func lacksPowerFencing(state *cluster.State, device string) bool {
	unfences := slices.ContainsFunc(state.Devices, func(d cluster.DeviceState) bool { return d.ID == device && d.Unfences })
	return !unfences && slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
		routes := fencing.Configured(state, m.Name)
		return slices.ContainsFunc(routes, func(r fencing.Route) bool { return r.Uses(device) }) &&
			!slices.ContainsFunc(routes, fencing.Route.EndsBoot)
	})
}

// noteUntestedStore warns that version 0.5 accepted S3 servers on which simultaneous writes all succeed.
func (r *Report) noteUntestedStore(state *cluster.State) {
	store := state.Config.Tiebreaker
	runsThatVersion := func(n Node) bool { return strings.HasPrefix(n.Version, "0.5.") }
	if store != nil && store.S3 != nil && slices.ContainsFunc(r.Nodes, runsThatVersion) {
		r.note("tiebreaker-test", "run 'ha tiebreaker test' after the upgrade", "version 0.5 did not test the S3 server with simultaneous writes")
	}
}

// checkPlan asks this version's scheduler what it would do as the leader. In a cluster
// at rest, all that it would do is the upgrade's doing.
func (r *Report) checkPlan(state *cluster.State, status *client.Status) {
	upgraded := *state
	upgraded.Format = r.Format
	state = upgraded.WithConfig(state.Config) // a format may change what the configuration means
	now := placement.Status(state, status.Time)
	now.Quorate, now.Coordinator = true, status.Leader
	plan, err := scheduler.Schedule(placement.Config(state), now, status.Time, scheduler.Options{Reasons: true})
	if err != nil {
		r.obstacle("no-plan", "correct the configuration first", "version %s cannot plan for this cluster: %v", r.Version, err)
		return
	}
	for _, m := range ops.NewPlan(state, &state.Config, plan).Moves {
		r.obstacle("would-act", "if that is in progress, wait; otherwise this version's 'ha simulate' shows why", "version %s would %s %s", r.Version, m.What, m.Instance)
	}
}

// noteEncryption announces that the volumes of an older version will need another rule in the firewall.
func (r *Report) noteEncryption(state *cluster.State) {
	if r.FormatInUse >= cluster.FormatEncryption {
		return
	}
	for _, id := range cluster.VolumeIDs(state) {
		hint := volume.ESPAdvice(builtin.VolumeLink(&state.Config, id)) + " within that time"
		r.note("volume-encryption", hint, "%.0f minutes after the last node is upgraded, the replication of %s becomes encrypted by %s, without a disconnect",
			volume.EncryptionDelay.Minutes(), id, volume.ESPName)
	}
}

// noteLastNode warns of the step that takes a newer format into use.
func (r *Report) noteLastNode() {
	var holding []Node
	for _, n := range r.Nodes {
		if n.Format <= r.FormatInUse {
			holding = append(holding, n)
		}
	}
	if r.Format > r.FormatInUse && len(holding) == 1 {
		r.note("last-node", "test the new version on the other nodes first", "once %s is upgraded, no node can be downgraded to %s", holding[0].Name, holding[0].Version)
	}
}

func (r *Report) obstacle(code, hint, format string, args ...any) {
	r.Obstacles = append(r.Obstacles, Finding{code, fmt.Sprintf(format, args...), hint})
}

func (r *Report) note(code, hint, format string, args ...any) {
	r.Notes = append(r.Notes, Finding{code, fmt.Sprintf(format, args...), hint})
}
