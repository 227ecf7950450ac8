package serving

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// comparing connects the comparisons of package traffic to this node's checks and to the state.
// traffic_exchange.go connects them to the peers.
type comparing struct {
	sv     *Serving
	askNow chan struct{}                                  // wakes keepAsking
	noted  atomic.Pointer[map[string]cluster.CheckReport] // by noteChange

	mu       sync.Mutex     // guards the fields below; speakers call with their own mutex held
	state    *cluster.State // from which services were derived
	services map[string]*compared
}

// compared is a service whose clients the cluster steers among its instances.
type compared struct {
	*traffic.Comparison
	service *cluster.Service
	around  traffic.Surroundings
	shared  bool // every instance gets clients, by a balancer or a health port
}

// follow derives the services from the present state. The caller holds the mutex.
func (c *comparing) follow() *event.Local {
	state, local := c.sv.Daemon.State()
	if state == c.state {
		return local
	}
	table, services := fitness.In(state), map[string]*compared{}
	for _, v := range state.Agreed().Services() {
		if len(table.Fronts(v)) == 0 {
			continue
		}
		x := c.services[v.ID]
		if x == nil {
			x = &compared{Comparison: traffic.NewComparison()}
		}
		x.service, x.around = v, table.Surroundings(v, c.sv.Node)
		isBalanced := slices.ContainsFunc(c.sv.balancing.balancers(state), func(b cluster.Balancer) bool { return b.Serves == v.ID })
		x.shared = isBalanced || slices.Contains(x.around.Addresses, "")
		services[v.ID] = x
	}
	c.state, c.services = state, services
	return local
}

// with calls use with the comparison of a resource's service, brought up to date, if there is one.
func (c *comparing) with(id string, use func(*compared)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	local := c.follow()
	v := c.state.Agreed().ServiceOf(id)
	if v == nil || c.services[v.ID] == nil {
		return
	}
	x := c.services[v.ID]
	own := c.sv.checks.Results(v.Parts)
	own.HasTraffic = x.shared || slices.ContainsFunc(x.around.Addresses, func(address string) bool { return c.holds(local, address) })
	around := x.around
	for i, p := range around.Peers {
		heard := slices.ContainsFunc(local.Peers, func(view event.PeerView) bool { return view.Node == p.Name && view.Heard })
		around.Peers[i].Reachable = heard && c.state.FormatInUse() >= cluster.FormatCheckResults
	}
	if !local.CanCommit() {
		around.Reported = nil
	}
	x.Observe(own, around)
	use(x)
}

func (c *comparing) holds(local *event.Local, address string) bool {
	if c.state.Agreed().ServiceOf(address).VRRP {
		return slices.Contains(local.Holds, heartbeat.AddressOf(address))
	}
	return c.sv.checks.Health(address) != plugin.Absent
}

// ids returns those of the compared services.
func (c *comparing) ids() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.follow()
	return slices.Collect(maps.Keys(c.services))
}

// judge compares this node's instance of a service with the others, for the holder of a virtual IP.
func (c *comparing) judge(id, address string) (j traffic.Judgement) {
	c.with(id, func(x *compared) { j = x.Judge(address) })
	return j
}

// health is Serving.Health for a balancer: an instance that answers is healthy unless another is better.
func (c *comparing) health(id, address string) plugin.Health {
	switch health, j := c.sv.Health(id), c.judge(id, address); {
	case health == plugin.Absent || j.Verdict == traffic.Unknown:
		return health
	case j.Keeps() && !j.Silent:
		return plugin.Healthy
	}
	return plugin.Unhealthy
}

// reprieve returns why a failed check should not restart its instance now, or "".
func (c *comparing) reprieve(f fitness.Failure) (why string) {
	c.with(f.Resource, func(x *compared) { why = x.Reprieve(f.Check) })
	return why
}

// reports returns those of this node's checks, with the outcome of their comparison.
func (c *comparing) reports() map[string]cluster.CheckReport {
	reports := c.sv.checks.Reports()
	for id, r := range reports {
		c.with(id, func(x *compared) { reports[id] = x.Annotate(r) })
	}
	return reports
}
