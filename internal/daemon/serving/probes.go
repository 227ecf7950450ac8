package serving

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/sockets"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/syn"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/portprobe"
)

const (
	// scanTime is how long a port may take to answer, and a node to explain why it did not.
	scanTime = 800 * time.Millisecond
	// sourcePause is how often this node looks up its own addresses again.
	sourcePause = 10 * time.Second
)

var answerOf = [...]portprobe.Answer{syn.None: portprobe.NoAnswer, syn.Accepted: portprobe.Accepted, syn.Reset: portprobe.Reset, syn.NotSent: portprobe.NotSent}

// probing sends this node's probes to its peers, and reports the changes.
type probing struct {
	sv      *Serving
	prober  portprobe.Prober
	scanner syn.Scanner
	sources map[*cluster.Endpoint]syn.Source
	located time.Time
	holders map[string]*holder // by virtual IP
	failing bool               // the sockets could not be opened
}

func (sv *Serving) probePeers(ctx context.Context) {
	p := &probing{sv: sv, prober: portprobe.Prober{Node: sv.Node}, holders: map[string]*holder{}}
	defer p.scanner.Close()
	for {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(portprobe.Interval):
			p.round(ctx)
		}
	}
}

// state returns the state, or nil if this node is in no position to judge others.
func (p *probing) state() *cluster.State {
	state, local := p.sv.Daemon.State()
	m := plugin.ReportingMember(state, local)
	if m == nil || m.State != cluster.NodeOnline || state.IsWitness(m) {
		return nil
	}
	return state
}

func (p *probing) round(ctx context.Context) {
	before := p.state()
	if before == nil {
		return
	}
	p.followHolders()
	p.sv.beforeProbes(ctx, before)
	sent := time.Now()
	rounds := p.scan(before)
	sendQueries(ctx, rounds)
	state := p.state()
	if state == nil || state.ReconfiguredSince(before) {
		return
	}
	changes := p.prober.Obsolete(state)
	for _, r := range rounds {
		r.Now, r.Ask = time.Now(), func(node string) *portprobe.Host { return p.ask(ctx, state.Member(node), r, sent) }
		changes = append(changes, p.prober.Record(state, r)...)
	}
	commands := make([]cluster.Command, len(changes))
	for i := range changes {
		commands[i].Attribute = &changes[i]
	}
	p.sv.Daemon.Report(ctx, state, commands)
}

// scan probes the endpoints that are due, all at once.
func (p *probing) scan(state *cluster.State) (rounds []portprobe.Round) {
	if time.Since(p.located) > sourcePause {
		p.sources, p.located = map[*cluster.Endpoint]syn.Source{}, time.Now()
	}
	var targets []syn.Target
	var record []func(portprobe.Answer)
	for _, e := range p.prober.Next(state) {
		if !p.sources[e].Address.IsValid() {
			source, err := p.sv.SourceFor(e)
			if err != nil {
				p.sv.Log.Debug("cannot find the source address for probes", "resource", e.ID, "error", err)
				continue
			}
			p.sources[e] = source
		}
		r := portprobe.Round{Endpoint: e, Source: p.sources[e].Address, Answers: map[portprobe.Probe]portprobe.Answer{}}
		if rounds = append(rounds, r); !r.Source.IsValid() {
			continue
		}
		for _, x := range portprobe.Probes(state, e, p.prober.Node) {
			targets = append(targets, syn.Target{From: p.sources[e], To: x.To, Via: x.Via, OneHop: e.Balanced})
			record = append(record, func(a portprobe.Answer) { r.Answers[x] = a })
		}
	}
	if len(targets) == 0 {
		p.scanner.Close()
		return rounds
	}
	replies, err := p.scanner.Scan(targets, scanTime)
	if err != nil {
		if replies = slices.Repeat([]syn.Reply{syn.NotSent}, len(targets)); !p.failing {
			p.sv.Log.Warn("cannot probe the ports of other nodes", "error", err)
		}
	}
	p.failing = err != nil
	for i, reply := range replies {
		if reply != syn.Local { // this node has taken the address over, and the state lags
			record[i](answerOf[reply])
		}
	}
	return rounds
}

// sendQueries follows each probe that a DNS server has accepted with the queries of its checks, all at once.
func sendQueries(ctx context.Context, rounds []portprobe.Round) {
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	var mu sync.Mutex // guards the maps of the rounds
	var asking sync.WaitGroup
	mu.Lock()
	for i := range rounds {
		r := &rounds[i]
		r.Reasons = map[portprobe.Probe]string{}
		for x, answer := range r.Answers {
			if answer != portprobe.Accepted {
				continue
			}
			for _, q := range portprobe.QueriesOf(r.Endpoint, x) {
				asking.Go(func() {
					if reason := check.QueryFrom(ctx, r.Source, q); reason != "" {
						mu.Lock()
						defer mu.Unlock()
						r.Answers[x], r.Reasons[x] = portprobe.Unresolved, reason
					}
				})
			}
		}
	}
	mu.Unlock()
	asking.Wait()
}

// SourceFor returns the address from which this node probes an endpoint.
func (sv *Serving) SourceFor(e *cluster.Endpoint) (syn.Source, error) {
	if e.Direct() { // the load balancer's network is unknown
		if own := sv.Links[0]; own.IsGlobalUnicast() {
			return syn.Source{Address: own}, nil
		}
		return syn.Source{}, nil
	}
	name, err := sv.runner.Addresses().InterfaceFor(e.Address, e.Link)
	if err != nil {
		return syn.Source{}, err
	}
	own, err := sv.runner.Addresses().OwnAddresses()
	if err != nil {
		return syn.Source{}, err
	}
	return syn.SourceOn(name, e.Address, func(a netip.Addr) bool { return own[a] != "" })
}

// ask returns what a node says about a failed probe, unless the cause is this node's own interface.
func (p *probing) ask(ctx context.Context, m *cluster.Member, r portprobe.Round, sent time.Time) *portprobe.Host {
	if source, err := p.sv.SourceFor(r.Endpoint); err != nil || source != p.sources[r.Endpoint] {
		p.located = time.Time{}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	var answer reachAnswer
	question := reachQuestion{Endpoint: r.Endpoint.ID, ProbeAge: time.Since(sent)}
	if plugin.Ask(ctx, p.sv.Daemon, m, stream.ProtocolReach, question, &answer) != nil {
		return nil
	}
	return answer.Host
}

// describeHost answers a peer whose probe of an endpoint has failed. It returns nil if that peer
// has used an address that this node no longer has.
func (sv *Serving) describeHost(id string) *portprobe.Host {
	state, local := sv.Daemon.State()
	e, self := portprobe.EndpointOf(state, id), state.Member(local.Node)
	if e == nil || self == nil {
		return nil
	}
	source, err := sv.SourceFor(e)
	if err != nil || source.Address != portprobe.Source(e, self) {
		return nil
	}
	h := &portprobe.Host{}
	h.Listeners, err = sockets.Listeners(func(s sockets.Socket) bool {
		probed := slices.Contains(e.Ports, s.Local.Port())
		if probed && s.Full {
			h.Busy = append(h.Busy, s.Local.Port())
		}
		return probed
	})
	if err != nil {
		return nil
	}
	h.Runs = sv.works(e.Served.Parts)
	return h
}
