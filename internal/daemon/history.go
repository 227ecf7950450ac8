package daemon

import (
	"context"
	"os"
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/host/cadence"
)

// This file reports what the availability history cannot derive from the results of operations.

// reportHolds keeps the VRRP addresses that this node holds in the replicated state.
func (d *Daemon) reportHolds(ctx context.Context) {
	for ctx.Err() == nil {
		changed := d.Changed()
		state, local := d.State()
		if m := state.Member(local.Node); local.Quorate && m != nil && m.Incarnation == local.Incarnation && m.Reported && state.Agreed().HasStateless() {
			var held []string
			for _, v := range state.Agreed().Services() {
				if v.VRRP && slices.Contains(local.Holds, heartbeat.AddressOf(v.ID)) {
					held = append(held, v.ID)
				}
			}
			if commands := m.SetHeld(held); commands != nil && !d.record(ctx, commands...) {
				changed = nil // a refusal is not repeated at once
			}
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-cadence.Next(plugin.ReportPause):
		}
	}
}

func (d *Daemon) record(ctx context.Context, commands ...cluster.Command) bool {
	ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
	defer cancel()
	return d.request(ctx, event.Request{Commands: commands}).Err == nil
}

// noQuorumFile has the time since which this node has had no quorum, for the daemons that follow.
const noQuorumFile = "var/lib/ha/no-quorum"

// formerQuorum returns when an earlier daemon last had quorum, or zero.
func (d *Daemon) formerQuorum() time.Time {
	text, _ := os.ReadFile(d.root.path(noQuorumFile))
	if since, err := time.Parse(time.RFC3339, string(text)); err == nil {
		return since
	}
	if file, err := os.Stat(d.root.path(aliveFile)); err == nil {
		return file.ModTime()
	}
	return time.Time{}
}

// reportGaps records each time without quorum. The node that leads at its end does that: any other
// may only have been cut off from a majority. seen is when this node last had quorum, or zero.
func (d *Daemon) reportGaps(ctx context.Context, seen time.Time) {
	var unreported []cluster.Command
	path, noted := d.root.path(noQuorumFile), true
	// An earlier daemon's sign of life is that much older than its end.
	slack := alivePause
	lacked := true // quorum, since seen; a leader that was paused has not, while the others went on
	for ctx.Err() == nil {
		changed := d.Changed()
		state, local := d.State()
		now := time.Now()
		// The lease has ended by then. A shorter silence is a change of the leader, or a restart.
		long := !seen.IsZero() && now.Sub(seen) > slack+max(state.Config.Detection.StallTime(), 2*plugin.ReportPause)
		if local.Quorate && local.Leader != "" {
			// Of two voters, neither has quorum while the other is paused.
			if long && (lacked || countVoters(state) <= 2) && local.Leader == local.Node && slices.ContainsFunc(state.Agreed().Services(), state.HasHiddenOutages) {
				unreported = append(unreported, cluster.Command{Event: cluster.Gap{From: seen, To: now}.Event(local.Node)})
			}
			if unreported != nil && !d.record(ctx, unreported...) {
				changed = nil // a refusal is not repeated at once
			} else if unreported = nil; noted {
				os.Remove(path) // usually there is none
				noted = false
			}
			seen, slack, lacked = time.Now(), 0, false
		} else if lacked = true; long && (!noted || slack > 0) {
			noted, slack = true, 0
			if err := os.WriteFile(path, []byte(seen.UTC().Format(time.RFC3339Nano)), 0o600); err != nil {
				d.log.Warn("cannot save the time without quorum", "error", err)
			}
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-cadence.Next(plugin.ReportPause):
		}
	}
}

func countVoters(s *cluster.State) (n int) {
	for i := range s.Members {
		if s.Members[i].Voter {
			n++
		}
	}
	return n
}
