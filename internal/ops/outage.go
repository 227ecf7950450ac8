package ops

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
)

// This file compares the outlook of each service before and after an order. The difference is the
// guard, the preview, and a part of the consent.

// future is a state with the layout that the scheduler plans for it.
type future struct {
	*cluster.State
	table  *fitness.Table
	layout fitness.Layout
}

// futureOf returns the future of the present state, or of one that the order leads to.
func (c *Change) futureOf(s *cluster.State, plan *cluster.Plan) *future {
	planned, standIns := fitness.Planned(s, plan), standInsOfNewParts(c.env.State, s)
	presence := func(m *cluster.Member, id string) cluster.Presence {
		return planned.Presence(m, cmp.Or(standIns[id], id))
	}
	return &future{s, fitness.In(s), fitness.NewLayout(presence)}
}

// standInsOfNewParts maps each primitive that joins a service to one that was in it before. Clients do
// not miss a new member that has yet to start, as during the pull of its image.
func standInsOfNewParts(s, next *cluster.State) map[string]string {
	isOld := func(id string) bool {
		v := s.Agreed().ServiceOf(id)
		return v != nil && !v.Stopped && slices.Contains(v.Parts, id)
	}
	standIns := map[string]string{}
	for _, v := range next.Agreed().Services() {
		old := slices.IndexFunc(v.Parts, isOld)
		for _, id := range v.Parts {
			if old >= 0 && !isOld(id) {
				standIns[id] = v.Parts[old]
			}
		}
	}
	return standIns
}

// service returns what has become of a service of the present state, or nil if it is removed.
func (f *future) service(v *cluster.Service) *cluster.Service {
	for _, id := range append([]string{v.ID}, v.Parts...) {
		if same := f.Agreed().ServiceOf(id); same != nil {
			return same
		}
	}
	return nil
}

func (f *future) outlook(v *cluster.Service) fitness.Outlook {
	return f.table.Outlook(f.service(v), f.layout)
}

// cautious returns the future in which nothing starts on an unfit node. Guards go by it, because the
// scheduler's own plan uses such a node as the last resort.
func (c *Change) cautious(f *future) (*future, error) {
	spares := f.table.UnfitSpares()
	if len(spares) == 0 {
		return f, nil
	}
	cfg := f.Config
	cfg.Locations = slices.Clone(cfg.Locations)
	for _, x := range spares {
		cfg.Locations = append(cfg.Locations, cluster.Location{ID: "unfit-spare", Resource: x.Resource, Node: x.Node, Score: "-" + cluster.Infinity})
	}
	plan, err := c.env.Schedule(f.WithConfig(cfg))
	if err != nil {
		return nil, err
	}
	return c.futureOf(f.State, plan), nil
}

// futures returns the cluster without and with the order. If no plan can be made without it, the order
// may be the repair, and is compared with what runs now. So is a repeated standby, which answers for
// the stops that the first one has left to do.
func (c *Change) futures() (before, after *future, err error) {
	next, plan, err := c.outcome()
	if err != nil {
		return nil, nil, err
	}
	s := c.env.State
	baseline, err := c.baseline()
	if err != nil || c.repeatsStandby() {
		return &future{s, fitness.In(s), fitness.NewLayout(s.Presence)}, c.futureOf(next, plan), nil
	}
	return c.futureOf(s, baseline), c.futureOf(next, plan), nil
}

func (c *Change) repeatsStandby() bool {
	return c.order.Do == "standby" && c.env.State.Standby(c.order.Node)
}

// noteOutages notes the services whose clients the order harms, unless it asks for their stop.
func (c *Change) noteOutages() error {
	if c.judged {
		return nil
	}
	before, planned, err := c.futures()
	if err != nil {
		return err
	}
	after, err := c.cautious(planned)
	if err != nil {
		return err
	}
	c.judged = true
	var harmed []*cluster.Service
	for _, v := range before.Agreed().Services() {
		if after.outlook(v).Worsens(before.outlook(v)) {
			harmed = append(harmed, v)
		}
	}
	if len(harmed) == 0 {
		return nil
	}
	// A service that only an unfit node could run even without the order is not its victim.
	if c.base != nil && !c.repeatsStandby() {
		if before, err = c.cautious(before); err != nil {
			return err
		}
	}
	requested := stoppedOnRequest(after.State, c.env.Now)
	for _, v := range harmed {
		if o := after.outlook(v); o.Worsens(before.outlook(v)) && !requested[after.service(v)] {
			c.noteOutage(v, o, planned)
		}
	}
	return nil
}

func (c *Change) noteOutage(v *cluster.Service, o fitness.Outlook, planned *future) {
	r, id := &c.Result, v.ID
	r.Down = append(r.Down, id)
	if o.Reason != "" && o.Prospect != fitness.OnUnfitNodes {
		if r.WhyDown == nil {
			r.WhyDown = map[string]string{}
		}
		r.WhyDown[id] = o.Reason
	}
	if o.Prospect == fitness.Down && planned.retries(planned.service(v)) {
		r.Retried = append(r.Retried, id)
	}
}

// retries reports whether the cluster still tries a service on an unfit node. An unhealthy instance of
// a clone is down already, whether or not it is between two starts just now.
func (f *future) retries(v *cluster.Service) bool {
	on, _ := v.Where(f.Members, f.layout.Presence)
	return slices.ContainsFunc(on, func(node string) bool {
		return v.Kind != cluster.Clone || !f.table.Faults(v, node).Diverts()
	})
}

// DescribeOutages words the Down and WhyDown of a result or a plan.
func DescribeOutages(down []string, whyDown map[string]string) string {
	var clauses, homeless []string
	for _, id := range down {
		if why := whyDown[id]; why != "" {
			clauses = append(clauses, id+" would be down: "+why)
		} else {
			homeless = append(homeless, id)
		}
	}
	// The addresses of a database have no node for the reason that it has no primary.
	if clauses != nil {
		return strings.Join(clauses, "; ")
	}
	return "no node could run " + someOf(homeless)
}

// refuseOutages is the guard that every change passes, unless it is a repair or asks for the outage.
func (c *Change) refuseOutages() error {
	if c.Result.Unchanged || c.isInvalid() {
		return nil
	}
	if _, _, err := c.outcome(); err != nil { // The log rejects it, or Admit does.
		return nil
	}
	if !c.order.Force {
		if err := c.noteOutages(); err != nil {
			return err
		}
		if len(c.Result.Down) > 0 {
			return unchanged(cluster.RefusedUnsafe, "%s; to accept the outage, add --force", DescribeOutages(c.Result.Down, c.Result.WhyDown))
		}
	}
	c.dependOnState()
	return nil
}

// dependOnState has the log reject the request if another guarded one comes first.
func (c *Change) dependOnState() {
	isGuard := func(x cluster.Command) bool { return x.Guard != nil }
	if !slices.ContainsFunc(c.Request.Commands, isGuard) {
		c.Request.Commands = Guarded(c.env.State, "", c.Request.Commands...)
	}
}

// isInvalid reports whether the order brings a configuration with new errors. Admit names those.
func (c *Change) isInvalid() bool {
	if c.Document == nil {
		return false
	}
	s := c.env.State
	wrong := slices.DeleteFunc(Problems(s, c.Document.Config), func(p config.Problem) bool { return p.Remark })
	if len(wrong) == 0 {
		return false
	}
	known := Problems(s, &s.Config)
	return slices.ContainsFunc(wrong, func(p config.Problem) bool { return !slices.Contains(known, p) })
}

// interrupted names the services that serve now, and would not after the order. If the rest of a
// service goes on, it names the parts that stop.
func (c *Change) interrupted(before, after *future) (names []string) {
	s := c.env.State
	serves := func(v *cluster.Service) bool {
		on, _ := s.Serving(v)
		return len(on) > 0 && !v.Stopped
	}
	ends := func(v *cluster.Service) bool {
		was, is := before.outlook(v), after.outlook(v)
		isStopped := is.Prospect == fitness.Stopped && was.Prospect != fitness.Down
		return isStopped || is.Worsens(was) && is.Prospect != fitness.OnUnfitNodes
	}
	for _, n := range cluster.NamedServices(s) {
		if !serves(n.Main) {
			continue
		}
		addresses := slices.DeleteFunc(slices.Clone(n.Addresses), func(v *cluster.Service) bool { return !serves(v) })
		var endingAddresses []string
		for _, v := range addresses {
			if ends(v) {
				endingAddresses = append(endingAddresses, v.ID)
			}
		}
		losesAllAddresses := len(addresses) > 0 && len(endingAddresses) == len(addresses)
		if ends(n.Main) || losesAllAddresses {
			names = append(names, n.Name)
			continue
		}
		// A group serves on without the members at its end that an administrator has stopped.
		endingParts := slices.DeleteFunc(slices.Clone(n.Main.Parts), func(id string) bool { return after.runs(id) || !before.runs(id) })
		names = slices.Concat(names, endingParts, endingAddresses)
	}
	return names
}

// runs reports whether a primitive has an instance.
func (f *future) runs(id string) bool {
	return slices.ContainsFunc(f.Members, func(m cluster.Member) bool { return f.layout.Presence(&m, id) != cluster.Absent })
}
