// Package explain says in sentences where a service runs, why there, and what keeps it from each
// other node. It only words what the status, the fitness of nodes and the scheduler's plan contain.
package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

type explainer struct {
	state   *cluster.State
	status  *client.Status
	plan    *cluster.Plan // with reasons and scores
	fitness *fitness.Table
	// reasonsOf caches the plan's reasons by resource, because each node asks for them.
	reasonsOf map[string][]cluster.Reason

	name      string             // what the sentences call it
	main      *client.Resource   // the resource whose placement is explained
	addresses []*client.Resource // its virtual IPs that are placed on their own
	storage   []*client.Resource // the parts of its volumes
	account   client.Explanation
}

// Of explains the service to which r belongs. If r is a part that does not run with the rest of
// its service, it explains that part.
func Of(state *cluster.State, s *client.Status, plan *cluster.Plan, r *client.Resource) client.Explanation {
	e := &explainer{state: state, status: s, plan: plan, fitness: fitness.In(state), reasonsOf: map[string][]cluster.Reason{}}
	e.choose(r)
	if !s.Quorate {
		e.say("%s has no quorum, so this may be out of date, and it starts only stateless services.", s.Node)
	}
	v := state.Agreed().ServiceOf(e.main.ID)
	switch stopped := e.whyStopped(); {
	case stopped != "":
		e.say("%s", stopped)
	case v != nil && v.VRRP:
		e.addresses = []*client.Resource{e.main}
		e.explainHolders()
	case v != nil && v.Promotable:
		e.explainPrimary()
	case v.IsPlainClone():
		e.explainInstances()
	default:
		e.explainSingle()
	}
	e.sayVolumes(v)
	return e.account
}

// sayVolumes gives the state of each copy of the volumes below a resource.
func (e *explainer) sayVolumes(v *cluster.Service) {
	for _, below := range cluster.VolumesBelow(e.state, v) {
		if volume := status.Volume(e.status, below.ID); volume != nil {
			e.say("Volume %s: %s.", volume.ID, status.VolumeText(*volume))
		}
	}
}

// choose decides whether the account is of r or of its whole service.
func (e *explainer) choose(r *client.Resource) {
	e.name, e.main = r.ID, r
	n := cluster.NamedServiceOf(e.state, r.ID)
	if n == nil { // a fence device
		return
	}
	main := status.Find(e.status.Resources, n.Main.ID)
	isWhole := r.ID == n.Name || r.ID == n.Main.ID
	if !isWhole {
		e.say("%s is a part of %s.", r.ID, n.Name)
	}
	if main == nil || !isWhole && e.standsApart(r, main) {
		return
	}
	e.name, e.main = n.Name, main
	for _, v := range n.Addresses {
		if address := status.Find(e.status.Resources, v.ID); address != nil {
			e.addresses = append(e.addresses, address)
		}
	}
	for _, v := range n.Storage() {
		if part := status.Find(e.status.Resources, v.ID); part != nil {
			e.storage = append(e.storage, part)
		}
	}
}

// standsApart reports whether the account of the service main would not cover its part r.
func (e *explainer) standsApart(r, main *client.Resource) bool {
	if r.Takeover == cluster.TakeoverVRRP {
		return false
	}
	isStopped := len(activeOn(r)) == 0 && len(activeOn(main)) > 0
	followsReplicas := e.state.Agreed().ServiceOf(main.ID).Promotable && !slices.Equal(activeOn(r), main.PromotedOn())
	isAddress := !contains(main, r.ID)
	return isStopped || isAddress && followsReplicas
}

func (e *explainer) say(format string, args ...any) {
	e.account.Placement = append(e.account.Placement, fmt.Sprintf(format, args...))
}

// whyStopped returns the sentence for a service that is down on purpose, or "".
func (e *explainer) whyStopped() string {
	is := e.name + " is stopped"
	if on := activeOn(e.main); len(on) > 0 {
		is = e.name + " is yet to stop on " + readiness.List(on)
	}
	if e.state.Stop != nil {
		return is + ", because the whole cluster is being stopped ('ha cluster start' cancels that)."
	}
	for _, r := range append([]*client.Resource{e.main}, e.storage...) {
		if id := e.stoppedByTarget(r); id != "" {
			return fmt.Sprintf("%s, because an administrator has stopped %s ('ha resource start %s' starts it).", is, itOr(id, e.name), id)
		}
	}
	return ""
}

// stoppedByTarget returns the resource whose target role stops all of part, or "".
func (e *explainer) stoppedByTarget(part *client.Resource) string {
	for _, outer := range cluster.PathTo(e.state.Config.Resources, part.ID) {
		if r := status.Find(e.status.Resources, outer.ID); r != nil && hasTargetStopped(r) {
			return r.ID
		}
	}
	// The first member of a group stops those after it.
	for r := part; len(r.Members) > 0; {
		if r = &r.Members[0]; hasTargetStopped(r) {
			return r.ID
		}
	}
	return ""
}

func hasTargetStopped(r *client.Resource) bool { return strings.EqualFold(r.Target, "stopped") }

func itOr(id, name string) string {
	if id == name {
		return "it"
	}
	return id
}

// explainSingle is for a primitive or a group, which runs on one node.
func (e *explainer) explainSingle() {
	on, planned := activeOn(e.main), e.plannedOn(e.main)
	e.sayWhere(on)
	obstacles := e.obstacles(e.main, slices.Concat(on, planned))
	switch {
	case e.sayLeftAlone():
	case len(planned) == 0:
		e.sayUnplaced(on)
	case slices.Equal(on, planned):
		e.say("It stays there because %s.", e.whyThere(e.main, planned[0], obstacles))
	default:
		e.say("It is to start on %s%s.", planned[0], e.awaits())
		obstacles = e.obstacles(e.main, slices.Concat(planned, unknownOn(e.main)))
	}
	e.sayMissingParts(on)
	e.sayOthers(obstacles, "could run it")
}

// sayWhere writes the first sentence about main, which is active on some nodes.
func (e *explainer) sayWhere(on []string) {
	failedWith := func(matches func(operation string) bool) []string {
		return nodesWhere(e.main, func(i client.Instance) bool { return !i.Unknown && matches(i.Failed) })
	}
	failed := failedWith(func(operation string) bool { return operation != "" && operation != client.FailedCheck })
	unhealthy := without(failedWith(func(operation string) bool { return operation == client.FailedCheck }), failed)
	unknown := unknownOn(e.main)
	var clauses []string
	add := func(verb string, nodes []string) {
		if len(nodes) > 0 {
			clauses = append(clauses, verb+" on "+readiness.List(nodes))
		}
	}
	runs := "runs"
	if e.lacksNeededPart() {
		runs = "runs only in part"
	}
	add(runs, without(on, slices.Concat(failed, unhealthy, unknown)))
	add("runs but fails a health check", unhealthy)
	add("has failed", failed)
	outage := status.OutageOf(e.status, e.main)
	switch {
	case len(clauses) == 0 && len(unknown) > 0:
		e.say("It is unknown whether %s still runs on %s.", e.name, readiness.List(unknown))
	case len(clauses) == 0:
		e.say("%s is down.", e.name)
	case outage != "" && len(failed)+len(unhealthy) == 0:
		e.say("%s %s, but %s.", e.name, clauses[0], outage)
	default:
		e.say("%s %s.", e.name, strings.Join(clauses, ", and "))
	}
}

// lacksNeededPart reports whether a primitive of main runs nowhere, although its service needs it.
func (e *explainer) lacksNeededPart() bool {
	v := e.state.Agreed().ServiceOf(e.main.ID)
	return v != nil && slices.ContainsFunc(v.Parts, func(id string) bool {
		part := status.Find(e.main.Members, id)
		return part != nil && len(activeOn(part)) == 0
	})
}

// sayMissingParts names the members of a group that do not run with the others.
func (e *explainer) sayMissingParts(on []string) {
	if len(on) == 0 {
		return
	}
	for i := range e.main.Members {
		if member := &e.main.Members[i]; len(activeOn(member)) == 0 {
			e.say("Its part %s does not run ('ha explain %[1]s' shows why).", member.ID)
		}
	}
}

// sayLeftAlone reports whether the scheduler does not place main, and says why.
func (e *explainer) sayLeftAlone() bool {
	switch {
	case e.main.Maintenance:
		e.say("It is in maintenance, so the cluster neither moves nor recovers it.")
		return true
	case !e.main.Managed:
		e.say("It is unmanaged, so the cluster neither moves nor recovers it.")
		return true
	}
	reasons := e.reasons(e.main)
	for _, reason := range reasons {
		if !strings.HasPrefix(reason.Summary, cluster.LeftAloneSummary) {
			return false
		}
	}
	if len(reasons) > 0 {
		e.say("The cluster leaves it as it is: %s.", strings.TrimPrefix(reasons[0].Summary, cluster.LeftAloneSummary))
	}
	return len(reasons) > 0
}

// sayUnplaced is for a resource that the plan runs nowhere.
func (e *explainer) sayUnplaced(on []string) {
	sentence := "No node can run it"
	if len(without(on, unknownOn(e.main))) > 0 {
		sentence += ", so it is to stop"
	}
	if why := e.bannedEverywhere(e.main); why != "" {
		sentence += ", because " + why
	}
	e.say("%s.", sentence)
}

// awaits says what a start that is planned waits for. It continues a sentence, and may be empty.
func (e *explainer) awaits() string {
	if lost := unknownOn(e.main); len(lost) > 0 && e.status.Quorate {
		return fmt.Sprintf(" once %s is known to be off (if you have verified that, run 'ha fence confirm %[1]s')", lost[0])
	}
	if !e.status.Quorate {
		return " once there is quorum"
	}
	own := e.state.Agreed().ServiceOf(e.main.ID)
	for _, o := range e.state.Config.Orders {
		first := e.state.Agreed().ServiceOf(o.First)
		if first == nil || first == own || e.state.Agreed().ServiceOf(o.Then) != own || strings.EqualFold(o.Kind, "optional") {
			continue
		}
		if on, _ := e.state.Serving(first); len(on) == 0 {
			return fmt.Sprintf(" once %s runs (order %q)", e.nameOf(o.First), o.ID)
		}
	}
	return ""
}

// staysPut is the reason of a placement that nothing else decides.
const staysPut = "no other node is preferred"

// whyThere says why the plan keeps r on a node. It continues "because".
func (e *explainer) whyThere(r *client.Resource, node string, others []obstacle) string {
	for _, m := range e.status.Moved {
		if m.Node == node && e.movesWith(m.Resource, r.ID) {
			return fmt.Sprintf("an administrator has moved it there ('ha resource clear %s' lets it go)", m.Resource)
		}
	}
	if why := e.preference(r, node); why != "" {
		return why
	}
	if !slices.ContainsFunc(others, obstacle.isNone) {
		return "no other node can take it"
	}
	return staysPut
}

func (e *explainer) movesWith(moved, id string) bool {
	agreed := e.state.Agreed()
	return slices.Contains(cluster.MovesWith(e.state, agreed.ServiceOf(id)), agreed.ServiceOf(moved))
}

// explainInstances is for a clone of which every instance serves, such as a web site.
func (e *explainer) explainInstances() {
	on := activeOn(e.main)
	e.sayWhere(on)
	if !e.sayLeftAlone() && len(e.plannedOn(e.main)) == 0 {
		e.sayUnplaced(on)
	}
	if len(e.addresses) > 0 && len(on) > 0 {
		e.explainHolders()
		return
	}
	var missing []obstacle
	for _, node := range without(e.nodes(), without(on, unknownOn(e.main))) {
		missing = append(missing, obstacle{node, e.whyNoInstance(node)})
	}
	e.sayOthers(missing, "")
}

// whyNoInstance says why a node does not run the clone main.
func (e *explainer) whyNoInstance(node string) string {
	if slices.Contains(e.plannedOn(e.main), node) {
		return "is to start it"
	}
	return cmp.Or(e.obstacleOn(e.main, node), "could run it, but clone_max allows no further instance")
}

// explainHolders says which node has each virtual IP of a web site, and whether the others could take over.
func (e *explainer) explainHolders() {
	var holders []string
	for _, address := range e.addresses {
		e.sayHolder(address)
		holders = append(holders, without(activeOn(address), unknownOn(address))...)
	}
	if !slices.ContainsFunc(e.addresses, func(r *client.Resource) bool { return !hasTargetStopped(r) }) {
		return
	}
	var others []obstacle
	for _, node := range without(e.nodes(), holders) {
		others = append(others, obstacle{node, e.whyNoTakeover(node)})
	}
	e.sayOthers(others, "could take over")
}

func (e *explainer) sayHolder(address *client.Resource) {
	ip, on := cmp.Or(address.Address, address.ID), without(activeOn(address), unknownOn(address))
	planned := e.plannedOn(address)
	switch {
	case hasTargetStopped(address):
		e.say("An administrator has stopped the address %s ('ha resource start %s' starts it).", ip, address.ID)
	case address.HeldOutside:
		e.say("A VRRP router outside the cluster holds the address %s.", ip)
	case len(on) == 0 && len(unknownOn(address)) > 0:
		e.say("It is unknown whether %s still holds the address %s.", readiness.List(unknownOn(address)), ip)
	case len(on) == 0:
		e.say("No node holds the address %s.", ip)
	case len(on) > 1:
		e.say("%s hold the address %s at once.", readiness.List(on), ip)
	case address.Takeover != cluster.TakeoverVRRP && len(planned) == 1 && planned[0] != on[0]:
		e.say("%s holds the address %s, which is to move to %s.", on[0], ip, planned[0])
	default:
		e.say("%s holds the address %s, because %s.", on[0], ip, e.whyHolder(address, on[0]))
	}
}

// whyHolder says why a node has a virtual IP. It continues "because".
func (e *explainer) whyHolder(address *client.Resource, holder string) string {
	var others []obstacle
	for _, node := range without(e.nodes(), []string{holder}) {
		others = append(others, obstacle{node, e.whyNoTakeover(node)})
	}
	if address.Takeover != cluster.TakeoverVRRP {
		return e.whyThere(address, holder, others)
	}
	param := func(name string) string { return e.state.Config.Param(e.state.Config.FindResource(address.ID), name) }
	preempts, _ := settings.AgentBool(param("vrrp_preempt"))
	followed := param(cluster.FollowsParam)
	switch {
	case !slices.ContainsFunc(others, obstacle.isNone):
		return "the cluster can move it to no other node"
	case followed != "" && e.state.Member(holder).HoldsAddress(followed):
		return "it follows " + followed + ", which is there too"
	case followed != "":
		return "it won the last VRRP election, and keeps it until the holder of " + followed + " can take it"
	case preempts:
		return "with vrrp_preempt the healthy node with the highest vrrp_priority takes it"
	}
	return "it won the last VRRP election, and a holder keeps it until another node is healthier"
}

// whyNoTakeover says why a node could not serve the clients of the virtual IPs, or returns "".
func (e *explainer) whyNoTakeover(node string) string {
	if why := e.obstacleOn(e.main, node); why != "" {
		return why
	}
	if e.main != e.addresses[0] && !slices.Contains(activeOn(e.main), node) {
		return e.whyNoInstance(node)
	}
	for _, address := range e.addresses {
		if hasTargetStopped(address) {
			continue
		}
		if why := e.obstacleOn(address, node); why != "" {
			return why
		}
		if slices.Contains(address.Unfit, node) {
			return "cannot hold the address now ('ha ready' shows why)"
		}
	}
	return ""
}

// explainPrimary is for a database, or another promotable clone.
func (e *explainer) explainPrimary() {
	primaries := nodesWhere(e.main, func(i client.Instance) bool { return i.Role == "promoted" && !i.Unknown })
	d := e.status.Database(e.main.ID)
	var others []obstacle
	for _, node := range without(e.nodes(), primaries) {
		others = append(others, obstacle{node, e.whyNoPromotion(d, node)})
	}
	switch {
	case len(primaries) == 0 && (!e.status.Quorate || len(unknownOn(e.main)) > 0 && d == nil):
		e.say("It is unknown whether %s has a primary.", e.name)
	case len(primaries) == 0 && d != nil && d.Why != "":
		e.say("%s has no primary: %s.", e.name, d.Why)
	case len(primaries) == 0:
		e.say("%s has no primary.", e.name)
	default:
		e.sayPrimary(d, primaries)
	}
	if !e.sayLeftAlone() && len(primaries) == 1 {
		e.say("It stays there because %s.", e.whyPrimary(d, primaries[0], others))
	}
	if d != nil {
		e.sayOthers(others, "could become the primary without losing a commit")
	} else {
		e.sayOthers(others, "could be promoted")
	}
}

func (e *explainer) sayPrimary(d *client.Database, primaries []string) {
	sentence := e.name + " has its primary on " + readiness.List(primaries)
	for _, address := range e.addresses {
		if address.Address != "" && slices.Equal(activeOn(address), primaries) {
			sentence += ", with the address " + address.Address
			break
		}
	}
	if d != nil && d.Why != "" {
		sentence += ", but takes no commits (" + d.Why + ")"
	} else if outage := status.OutageOf(e.status, e.main); outage != "" {
		sentence += ", but " + outage
	}
	e.say("%s.", sentence)
}

// whyPrimary is whyThere for the promoted role, for which an agent other than ha:postgres has its own reason.
func (e *explainer) whyPrimary(d *client.Database, node string, others []obstacle) string {
	why := e.whyThere(e.main, node, others)
	if agent, said := strings.CutPrefix(e.promotionOn(node), "promoted: "); said && d == nil && why == staysPut {
		return agent
	}
	return why
}

// whyNoPromotion says why a node could not become the primary, or returns "". d is nil unless it is a postgres block.
func (e *explainer) whyNoPromotion(d *client.Database, node string) string {
	if why := e.nodeState(node); why != "" {
		return why
	}
	if d == nil {
		return cmp.Or(e.obstacleOn(e.main, node), e.whyUnpromoted(node))
	}
	i := slices.IndexFunc(d.Copies, func(c client.Copy) bool { return c.Node == node })
	if i < 0 {
		return "is not among the nodes of its postgres block"
	}
	if slices.Contains(e.state.ReplicationContext(d.Resource).NeverPrimary, node) {
		return "is never promoted (never_primary)"
	}
	switch c, why := d.Copies[i], e.obstacleOn(e.main, node); {
	case why != "":
		return why
	case c.Problem != "":
		return "cannot become the primary now: " + c.Problem
	case d.Primary == "" || d.State == client.DatabaseBlocked || d.State == client.DatabaseUnknown:
		return "may lack commits that another node has"
	case c.State != client.CopyStreaming:
		return "cannot become the primary now, because the replica there is not streaming"
	case !c.Confirms:
		return "cannot become the primary now, because the replica there does not confirm commits"
	}
	return e.bannedFromPromotion(node)
}

// whyUnpromoted is whyNoPromotion for an instance whose agent decides.
func (e *explainer) whyUnpromoted(node string) string {
	if !slices.Contains(activeOn(e.main), node) {
		return e.whyNoInstance(node)
	}
	verdict, why, _ := strings.Cut(e.promotionOn(node), ": ")
	if verdict == "promoted" {
		return "is to be promoted"
	}
	if e.isPromotable(node) {
		return ""
	}
	return cmp.Or(e.bannedFromPromotion(node), "cannot be promoted: "+why)
}

// isPromotable reports whether the instance of main on a node has a promotion score that is not negative.
func (e *explainer) isPromotable(node string) bool {
	return slices.ContainsFunc(e.plan.Scores, func(x cluster.ScoreEntry) bool {
		isOwn := x.Kind == "promotion" && x.Node == node && contains(e.main, cluster.ConfiguredID(x.Resource))
		return isOwn && settings.ScoreOr(x.Score, 0) >= 0
	})
}

// promotionOn returns the scheduler's reason for the role of a node's instance.
func (e *explainer) promotionOn(node string) string {
	for _, reason := range e.reasons(e.main) {
		if reason.Node == node && reason.Promotion != "" {
			return reason.Promotion
		}
	}
	return ""
}

// reasons returns those of the plan that concern the primitives of r.
func (e *explainer) reasons(r *client.Resource) []cluster.Reason {
	if _, known := e.reasonsOf[r.ID]; !known {
		e.reasonsOf[r.ID] = status.ReasonsOf(e.status, r, e.plan)
	}
	return e.reasonsOf[r.ID]
}

// plannedOn returns the nodes on which the plan runs a part of r.
func (e *explainer) plannedOn(r *client.Resource) []string {
	var nodes []string
	for _, reason := range e.reasons(r) {
		if reason.Node != "" {
			nodes = append(nodes, reason.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func (e *explainer) nodes() []string {
	var names []string
	for _, n := range e.status.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// nodesWhere returns the sorted nodes that have a matching instance of a part of r.
func nodesWhere(r *client.Resource, matches func(client.Instance) bool) []string {
	var nodes []string
	for _, i := range r.On {
		if matches(i) {
			nodes = append(nodes, i.Node)
		}
	}
	for i := range r.Members {
		nodes = append(nodes, nodesWhere(&r.Members[i], matches)...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// activeOn includes the nodes where r has failed, or may run unseen.
func activeOn(r *client.Resource) []string {
	return nodesWhere(r, func(client.Instance) bool { return true })
}

func unknownOn(r *client.Resource) []string {
	return nodesWhere(r, func(i client.Instance) bool { return i.Unknown })
}

func without(nodes, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return slices.Contains(excluded, node) })
}
