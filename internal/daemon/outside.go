package daemon

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

// outside is a daemon without a state that it may use. It asks the members to let it in
// again, and says so; what it runs goes on, as long as a node without quorum may keep it.
type outside struct {
	reason  string // why it has no state
	refusal error  // what came of the last request; nil: nothing yet
	running []string
	peers   []string
	since   time.Time
}

// errStopped says that the daemon was asked to stop before its core ran.
var errStopped = errors.New("asked to stop before this node took part")

// rejoinPause is the time between two attempts to join afresh.
const rejoinPause = time.Second

// rejoin drops the node's state, has a member admit it under a new Raft id, and
// returns what its core starts from. Services are not stopped, unless nobody lets the
// node in within a lease, or it is asked to stop. The stateless ones run by a borrowed state.
func (d *Daemon) rejoin(ctx context.Context, old event.Stored, exit *event.Exit) (event.Stored, error) {
	members, err := readMembers(d.root)
	if err != nil {
		return event.Stored{}, err
	}
	now := outside{reason: exit.Reason, running: agent.OnFile(d.root.run(), d.boot), since: time.Now()}
	defer d.outside.Store(nil)
	d.outside.Store(new(now))
	for _, m := range members {
		if m.Name != d.settings.Node {
			now.peers = append(now.peers, m.Name)
		}
	}
	if exists(d.root.Configuration()) {
		d.log.Warn("the last configuration that this node knew is kept", "file", d.root.Configuration())
	}
	if len(now.running) > 0 {
		d.log.Warn("services keep running in the meantime", "resources", now.running)
	}
	request := joinRequest{Node: d.settings.Node, Links: d.settings.Links, Version: d.options.Version, Format: cluster.Format, Boot: d.boot, History: exit.History}
	request.Copied = old.Identity.CopiedTo(machineID())
	request.Former = cmp.Or(lineageOfCopy(d.root), old.Identity.Lineage.ID)
	gaveUp := false
	borrowed := d.newBorrower(old.Identity.Boot == d.boot)
	defer borrowed.pause()
	borrowed.resume(ctx)
	for {
		request.Elsewhere = !slices.ContainsFunc(d.linkAddresses(), isOwnAddress)
		request.Borrowed = new(borrowed.revision())
		answer, err := rejoin(ctx, d.credentials, d.settings, members, request, borrowed.take)
		if err == nil {
			borrowed.pause()
			return d.begin(old, answer, borrowed.kept.StandbyEnd)
		}
		if borrowed.refused(ctx, err); time.Since(now.since) > borrowAfter {
			borrowed.resume(ctx)
		}
		if now.refusal == nil || err.Error() != now.refusal.Error() { // the same answer again and again is one line
			d.log.Error("this node cannot rejoin yet", "error", err)
			now.refusal = err
			d.outside.Store(new(now))
		}
		select {
		case <-ctx.Done():
			return event.Stored{}, nil
		case s := <-d.stopping:
			if !s.Restart {
				borrowed.pause()
				d.stopServices(ctx, func(string) bool { return false })
			}
			return event.Stored{}, errStopped
		case <-time.After(rejoinPause):
		}
		if policy, lease := d.alone(members); !gaveUp && policy != "" && time.Since(now.since) > lease {
			gaveUp = true
			d.log.Error("no member has admitted this node: applying the no_quorum policy", "policy", policy)
			if !slices.ContainsFunc(now.running, func(id string) bool { return !borrowed.runs(id) }) && borrowed.state != nil {
				continue
			}
			if policy == "fence" && len(now.running) > 0 {
				d.reset("quorum is lost, and the policy is to fence")
			}
			borrowed.pause()
			now.running = d.stopServices(ctx, borrowed.runs)
			borrowed.resume(ctx)
			d.outside.Store(new(now))
		}
	}
}

// alone returns what this node does when nobody lets it in, by the last configuration
// that it knew, and after how long; "" if it keeps what it runs: as the only member, or
// one of two voters without a tie-breaker, against which nothing is recovered by time.
func (d *Daemon) alone(members []cluster.Member) (policy string, lease time.Duration) {
	cfg := &cluster.Config{}
	if known, err := d.readConfiguration(); err == nil {
		cfg = known
	}
	lease = cfg.Lease()
	switch policy := cluster.Agree(cfg).NoQuorum; {
	case len(members) < 2, len(members) == 2 && cfg.Tiebreaker == nil && cfg.AllMayVote(members), policy == settings.QuorumFreeze, policy == settings.QuorumIgnore:
		return "", lease
	case policy == settings.QuorumFence:
		return string(settings.QuorumFence), lease
	}
	return string(settings.QuorumStop), lease + cfg.QuorumGrace()
}

// stopServices stops what is on file as active and not to be kept, the last started first, and
// returns what did not stop.
func (d *Daemon) stopServices(ctx context.Context, keep func(id string) bool) (left []string) {
	results := make(chan event.Result, workQueue)
	runner, err := agent.New(agent.Options{
		Node: d.settings.Node, Run: d.root.run(), Boot: d.boot, Links: d.settings.Links, Tools: d.root.tools(), Log: d.log,
		Results: func(r event.Result) { results <- r }, Fenced: func(event.FenceCalled) {},
	})
	if err != nil {
		d.log.Error("services keep running: their records cannot be read", "error", err)
		return agent.OnFile(d.root.run(), d.boot)
	}
	defer runner.Close()
	// wait returns the result of an operation; it comes within its time-out.
	wait := func(id string) (result event.Result) {
		for result.ID != id && ctx.Err() == nil {
			select {
			case result = <-results:
			case <-ctx.Done():
			}
		}
		return result
	}
	recorded := runner.Recorded()
	for _, op := range recorded.InFlight {
		wait(op.ID)
	}
	slices.SortStableFunc(recorded.Active, func(a, b event.Operation) int { return compareIDs(b.ID, a.ID) })
	for _, op := range recorded.Active {
		if keep(op.Name) {
			continue
		}
		actions := []string{"stop"}
		if op.Action == "promote" {
			actions = []string{"demote", "stop"}
		}
		var result event.Result
		for _, action := range actions {
			op.ID, op.Action, op.Interval, op.Timeout = "outside "+action+" "+op.Name, action, 0, max(op.Timeout, 20*time.Second)
			op.TransitionKey = "" // no leader has planned it
			runner.Run(op)
			result = wait(op.ID)
		}
		if result.ID != op.ID || result.Code != cluster.CodeOK || result.Status != cluster.StatusDone {
			d.log.Error("a service did not stop, and keeps running", "resource", op.Name, "reason", result.Reason)
			left = append(left, op.Name)
			continue
		}
		d.log.Info("stopped", "resource", op.Name)
	}
	return left
}

// compareIDs puts operations into the order in which they began: their ids are the
// daemon's number and their own.
func compareIDs(a, b string) int {
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(x), len(y)) {
		if c := cmp.Or(cmp.Compare(len(x[i]), len(y[i])), cmp.Compare(x[i], y[i])); c != 0 {
			return c
		}
	}
	return cmp.Compare(len(x), len(y))
}

// sameAnswers puts together who answered the same.
func sameAnswers(refusal string) string {
	var texts []string
	who := map[string][]string{}
	for line := range strings.Lines(refusal) {
		node, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if who[text] == nil {
			texts = append(texts, text)
		}
		who[text] = append(who[text], node)
	}
	for i, text := range texts {
		texts[i] = strings.Join(who[text], ", ") + ": " + text
	}
	return strings.Join(texts, "; ")
}

func (o *outside) describe(root Root) *health.Outside {
	out := &health.Outside{Reason: o.reason, Running: o.running, Peers: o.peers}
	if err := o.refusal; err != nil {
		out.Refusal, out.Clone, out.NameInUse = sameAnswers(err.Error()), errors.Is(err, errClone), errors.Is(err, errNameInUse)
		out.NeedsForce = errors.Is(err, errNeedsForce)
	}
	if exists(root.Configuration()) {
		out.ConfigCopy = root.Configuration()
	}
	return out
}

// isOwnAddress reports whether an interface of this host has an address.
func isOwnAddress(a netip.Addr) bool {
	all, _ := net.InterfaceAddrs() // the next request tries again
	return a.IsLoopback() || slices.ContainsFunc(all, func(own net.Addr) bool {
		prefix, _ := netip.ParsePrefix(own.String())
		return prefix.Addr() == a.WithZone("")
	})
}
