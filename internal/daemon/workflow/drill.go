package workflow

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/syn"
	"linuxha/internal/policy/portprobe"
)

// samplePause is the resolution of a drill's measurement.
const samplePause = 20 * time.Millisecond

// observeDrills follows each drill whose observer is this node.
func (w *Workflows) observeDrills(ctx context.Context) {
	for {
		changed := w.Daemon.Changed()
		state, _ := w.Daemon.State()
		if d := state.OpenDrill(); d != nil && d.Observer == w.Node {
			w.observeDrill(ctx, d.ID)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// observeDrill measures the downtime of the drill's first address, and ends the drill if any becomes
// unreachable. In a two-node cluster this node takes the address over and then answers its own samples,
// so the verdict comes from the regular probes. Those also end the measurement if the holder cannot
// reach its own address, as behind the NAT of a container engine.
func (w *Workflows) observeDrill(ctx context.Context, id uint64) {
	meter := downtimeMeter{serving: w.Serving, last: time.Now()}
	defer meter.scanner.Close()
	var untilRecovery time.Duration // the downtime before the cluster saw the service again
	for ticks := time.Tick(samplePause); ctx.Err() == nil; <-ticks {
		state, _ := w.Daemon.State()
		d := state.OpenDrill()
		if d == nil || d.ID != id {
			return
		}
		var worst portprobe.Result
		for _, address := range d.Addresses {
			if r := portprobe.Address(state, address); r.Verdict > worst.Verdict {
				worst = r
			}
		}
		if d.Recovered.IsZero() {
			untilRecovery = meter.down
		}
		answersPeersHere := d.To == w.Node && !d.Recovered.IsZero() && worst.Verdict == portprobe.Open
		switch {
		case worst.Verdict == portprobe.Closed:
			w.Daemon.Commit(ctx, failDrill(d, worst.Text)...)
		case d.Observed || len(d.Addresses) == 0:
		case meter.sample(state, d.Addresses[0]) && !d.Recovered.IsZero() && worst.Verdict != portprobe.Pending:
			w.Daemon.Commit(ctx, cluster.Command{Drill: &cluster.Drill{ID: id, Observed: true, Outage: meter.down}})
		case answersPeersHere:
			w.Daemon.Commit(ctx, cluster.Command{Drill: &cluster.Drill{ID: id, Observed: true, Outage: untilRecovery}})
		}
	}
}

// CheckDrillTarget fails a drill towards this node if load balancers cannot find the service here. It
// runs before each round of probes.
func (w *Workflows) CheckDrillTarget(ctx context.Context, state *cluster.State) {
	if d := state.OpenDrill(); d != nil && d.To == w.Node {
		if r := portprobe.HealthPortsAfter(state, d); r.Verdict == portprobe.Closed {
			w.Daemon.Commit(ctx, failDrill(d, "on "+d.To+", health "+r.Text)...)
		}
	}
}

// failDrill ends a drill after which a port is unreachable, and reverses its move. The probes
// return a VRRP address.
func failDrill(d *cluster.Drill, finding string) []cluster.Command {
	commands := []cluster.Command{{Drill: &cluster.Drill{ID: d.ID, Error: finding + ", although it did before the drill"}}}
	if !d.VRRP && !d.Fence {
		commands = append(commands, cluster.Command{Move: &cluster.Move{Resource: d.Service, Node: d.From}})
	}
	return commands
}

// downtimeMeter adds up the time for which a virtual IP accepts no connections.
type downtimeMeter struct {
	serving Serving
	scanner syn.Scanner
	targets []syn.Target
	last    time.Time
	down    time.Duration
}

// sample reports whether the address answers now.
func (m *downtimeMeter) sample(state *cluster.State, id string) bool {
	if e := portprobe.EndpointOf(state, id); e != nil && m.targets == nil {
		if source, _ := m.serving.SourceFor(e); source.Address.IsValid() { // the next sample tries again
			for _, port := range portprobe.WorkingPorts(state, e) {
				m.targets = append(m.targets, syn.Target{From: source, To: netip.AddrPortFrom(e.Address, port), Via: e.Address, OneHop: e.Balanced})
			}
		}
	}
	replies, _ := m.scanner.Sample(m.targets, samplePause) // without any, the drill fails at its deadline
	up, now := len(replies) > 0 && !slices.ContainsFunc(replies, func(r syn.Reply) bool { return r != syn.Accepted }), time.Now()
	if up = up && !state.AwaitsClaim(id); !up { // a holder answers its own samples before that
		m.down += now.Sub(m.last)
	}
	m.last = now
	return up
}
