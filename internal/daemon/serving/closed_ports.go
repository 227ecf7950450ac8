package serving

import (
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

// A node cannot see that its own port is closed. The state says so after several rounds of a peer's probes, but
// that peer has asked this node about each of them.

// failedProbes are the times of the peers' probes of this node that have failed in a row, by endpoint.
type failedProbes struct {
	mu   sync.Mutex
	runs map[string]probeRun
}

type probeRun struct{ first, last time.Time }

// continuesAt reports whether no round can have passed between the run and a moment.
func (r probeRun) continuesAt(t time.Time) bool { return t.Sub(r.last) < portprobe.Interval*7/4 }

func (f *failedProbes) add(endpoint string, sent time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	run := f.runs[endpoint]
	if !run.continuesAt(sent) {
		run.first = sent
	}
	run.last = sent
	if f.runs == nil {
		f.runs = map[string]probeRun{}
	}
	f.runs[endpoint] = run
}

// first returns the beginning of the run that has just ended in a verdict, or now if there is none.
func (f *failedProbes) first(endpoint string, now time.Time) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	if run := f.runs[endpoint]; run.continuesAt(now) {
		return run.first
	}
	return now
}

// portLapse is the newest time in which a port of a service was closed on this node.
type portLapse struct {
	condition
	state *cluster.State // the last one that it has followed
}

func (l *portLapse) follow(sv *Serving, state *cluster.State, v *cluster.Service, now time.Time) {
	if state == l.state {
		return
	}
	l.state = state
	endpoint, result := portprobe.ClosedToClients(state, v, sv.Node)
	if endpoint != nil {
		first := sv.failedProbes.first(endpoint.ID, now)
		closed := check.Lapse{Key: "port", First: first, Passed: first.Add(-probePeriod(state)), Confirmed: true}
		closed.Reason = "on " + sv.Node + ", " + result.Text
		l.condition.follow(&closed, now)
	} else if l.IsOpen() {
		l.condition.follow(nil, now)
		l.Last = cluster.Later(l.First, now.Add(-probePeriod(state)))
	}
}

// probePeriod returns the time between two routine probes of one endpoint.
func probePeriod(state *cluster.State) time.Duration {
	endpoints := min(len(state.Agreed().Endpoints()), portprobe.MaxAddresses)
	rounds := (endpoints + portprobe.PerRound - 1) / portprobe.PerRound
	return portprobe.Interval * time.Duration(rounds)
}
