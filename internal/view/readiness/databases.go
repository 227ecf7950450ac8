package readiness

import (
	"cmp"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
)

// loseDatabases keeps the scheduler, which sees only today's scores, from promoting a replica that may
// lack a commit of a lost primary.
func (r *recovery) loseDatabases() {
	var lost []string
	for _, l := range r.lost {
		lost = append(lost, l.node)
	}
	for _, id := range r.m.agreed.Replicated() {
		v := r.m.agreed.ServiceOf(id)
		f := r.fates[v]
		if f == nil || !f.away || !r.m.State.Replicated(id).IsOpen() {
			continue
		}
		o := r.m.fitness.Outlook(v, layoutOf(r.m.up).Without(lost...))
		if o.Prospect != fitness.Down || o.Reason == "" {
			continue
		}
		f.waits = cmp.Or(f.waits, o.Reason)
		for _, node := range r.survivors {
			r.config.Locations = append(r.config.Locations, cluster.Location{
				ID: "a possible loss of commits", Resource: v.ID, Node: node, Role: settings.RolePromoted.String(), Score: "-" + cluster.Infinity,
			})
		}
	}
}

// stallDatabases marks the databases whose commits wait at the end of the recovery.
func (r *recovery) stallDatabases() {
	for _, id := range r.m.agreed.Replicated() {
		v := r.m.agreed.ServiceOf(id)
		if f, o := r.fates[v], r.m.fitness.Outlook(v, layoutOf(r.up)); f != nil && f.waits == "" && o.Stalls() {
			f.waits, f.catchesUp = o.Reason, o.Prospect == fitness.CatchingUp
		}
	}
}

// withoutLostReplicas returns the context of a database in which the replicas of the lost nodes are off.
func (r *recovery) withoutLostReplicas(id string) replication.Context {
	context, primary := r.m.State.ReplicationContext(id), r.m.State.Replicated(id).Primary.Node
	for _, l := range r.lost {
		if l.node != primary {
			delete(context.Presence, l.node)
		}
	}
	return context
}

// crashPrimary takes the promotion score from a database's primary that dies, if the cluster would
// fail over. Otherwise the primary keeps today's score, and the scheduler promotes it again.
func (r *recovery) crashPrimary(at Place) {
	s, id := r.m.State, at.Resource
	if !r.m.agreed.IsReplicated(id) || !s.IsPrimary(id, at.Node) {
		return
	}
	context := r.withoutLostReplicas(id)
	hasSuccessor := s.Replicated(id).Forecast(at.Node, context).Safe()
	if !hasSuccessor || !cluster.CrashCausesFailover(s, id, context, r.m.Now) {
		return
	}
	for i := range r.status.Nodes {
		if n := &r.status.Nodes[i]; n.Name == at.Node {
			n.SetPromotionScore(id, "-"+cluster.Infinity)
		}
	}
}

// addLostSlots adds the replication slots that a spare of a database lacks.
func (m *Model) addLostSlots(spare *report.NodeFitness, v *cluster.Service) {
	id := v.Parts[0]
	if !m.agreed.IsReplicated(id) || slices.Contains(m.State.ReplicationContext(id).NeverPrimary, spare.Node) {
		return
	}
	primary := m.copyReport(id, m.State.Replicated(id).Primary.Node)
	for _, slot := range replication.LostSlots(primary, m.copyReport(id, spare.Node)) {
		spare.LacksSlots = append(spare.LacksSlots, slot.Name)
	}
}

func (m *Model) copyReport(id, node string) replication.Report {
	for _, r := range m.Replicas {
		if r.Resource == id && r.Node == node {
			return r.Report
		}
	}
	return replication.Report{}
}

// joinDatabases gives a database and the address of its primary the same outage, because clients
// need both.
func (m *Model) joinDatabases(s *report.Scenario) {
	for _, address := range m.agreed.Services() {
		db := m.State.DatabaseBehind(address)
		if db == nil {
			continue
		}
		switch own, its := s.On(db.ID), s.On(address.ID); {
		case own != nil && (report.Fails(own) || address.Kind != cluster.Group && outlasts(own, its)):
			if on, _ := m.Serving(address); len(on) > 0 {
				share(s, *own, db, address)
			}
		case its == nil, address.Kind == cluster.Group: // a group can fail without its address
		case report.Fails(its), own != nil && own.Outcome == its.Outcome && its.Outage > own.Outage:
			share(s, *its, db, address)
		}
	}
}

// outlasts reports whether the outage of e is longer than that of other, which may be nil.
func outlasts(e, other *report.Effect) bool {
	if other == nil {
		return e.Outage > 0
	}
	return !report.Fails(other) && e.Outage > other.Outage
}

// share replaces the effects of a scenario on some services by e.
func share(s *report.Scenario, e report.Effect, services ...*cluster.Service) {
	s.Effects = slices.DeleteFunc(slices.Clone(s.Effects), func(old report.Effect) bool {
		return slices.ContainsFunc(services, func(v *cluster.Service) bool { return v.ID == old.Service })
	})
	for _, v := range services {
		e.Service = v.ID
		s.Effects = append(s.Effects, e)
	}
}
