package health

import (
	"cmp"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// risk is why a service that is served has no fit spare, or would stop at the loss of one more node.
// It comes from fitness and the voters. Only the forecast also knows of capacities and of resources
// that exclude each other, but that is too costly for every status.
type risk struct {
	diagnosis
	// lostSpare is set if the configuration gives it a spare, but none is fit. For a volume with one
	// current copy, single-copy reports that.
	lostSpare bool
}

// spareFinder assesses the services of one status.
type spareFinder struct {
	*facts
	byID    map[string]*client.ServiceStatus
	fitness *fitness.Table
	mirrors []cluster.DRBDMirror
	quorum  *diagnosis // why the loss of one more voter would end quorum, or nil
}

func newSpareFinder(f *facts, byID map[string]*client.ServiceStatus) *spareFinder {
	return &spareFinder{facts: f, byID: byID, fitness: fitness.In(f.State), mirrors: cluster.DRBDMirrors(f.State), quorum: f.quorumRisk()}
}

// assess returns the risk of a service that is served, or nil if there is none.
func (f *spareFinder) assess(s *service) *risk {
	isExclusive := slices.ContainsFunc(s.wanted(), func(x *client.ServiceStatus) bool { return !x.Stateless })
	if isExclusive && !f.Current() {
		d := f.lackOfQuorum()
		d.needsAction = false // it is still served
		return &risk{diagnosis: d}
	}
	for _, x := range s.wanted() {
		if x.Unmanaged {
			return &risk{diagnosis: f.lackOfManagement(x)}
		}
	}
	if d := f.lackOfCopy(s); d != nil {
		return &risk{diagnosis: *d}
	}
	if r := f.lackOfSpare(s); r != nil || !isExclusive {
		return r
	}
	if d := cmp.Or(f.drbdRisk(s), f.quorum, f.fencingRisk(s), f.databaseRisk(s)); d != nil {
		return &risk{diagnosis: *d}
	}
	return nil
}

// lackOfManagement explains a resource that the cluster leaves alone.
func (f *facts) lackOfManagement(x *client.ServiceStatus) diagnosis {
	if fix := f.endOfMaintenance(f.State.Agreed().ServiceOf(x.ID), x.On); fix != nil {
		return diagnosis{reason: "nothing is recovered during maintenance", fix: fix}
	}
	return diagnosis{reason: "unmanaged resources are not recovered", fix: command("ha explain " + x.Name)}
}

// endOfMaintenance returns what ends the maintenance of a resource, or nil. It indexes the holds, of
// which there may be one for each resource.
func (f *facts) endOfMaintenance(v *cluster.Service, nodes []string) *client.Mend {
	if f.holdsByService == nil {
		f.holdsByService = map[*cluster.Service][]cluster.Hold{}
		for _, h := range f.Holds {
			service := f.State.Agreed().ServiceOf(h.Resource) // nil for the holds of nodes and of the cluster
			f.holdsByService[service] = append(f.holdsByService[service], h.Hold)
		}
	}
	return readiness.MendLeftAlone(f.State, slices.Concat(f.holdsByService[nil], f.holdsByService[v]), v, nodes)
}

// lackOfSpare returns nil if a service would still have a fit node after the loss of any one.
func (f *spareFinder) lackOfSpare(s *service) *risk {
	resources := f.withNeeds(s)
	// A node that is about to hand the service over leaves its spare without one.
	serving := slices.DeleteFunc(slices.Clone(s.servingNodes()), func(node string) bool { return f.mustLeave(resources, node) })
	var fit []string
	var obstacles []obstacle
	lostSpare := false
	for i := range f.Nodes {
		node := &f.Nodes[i]
		isSoleServer := len(serving) == 1 && serving[0] == node.Name
		if isSoleServer || !f.isCandidate(resources, node) {
			continue
		}
		if o := f.obstacleOn(node, resources); o != nil {
			obstacles = append(obstacles, *o)
			lostSpare = lostSpare || !f.outForReboot(node.Name)
			continue
		}
		if fit = append(fit, node.Name); len(serving) == 1 || len(fit) > 1 {
			return nil
		}
	}
	if obstacles == nil {
		return &risk{diagnosis: diagnosis{reason: "no other node may run it"}}
	}
	return &risk{diagnosis: joinObstacles(obstacles), lostSpare: lostSpare}
}

// mustLeave reports whether a standby or a ban takes some resources off a node.
func (f *spareFinder) mustLeave(resources []*cluster.Service, node string) bool {
	isBanned := func(v *cluster.Service) bool { return f.BanOf(v, node) != nil }
	return f.State.Standby(node) || slices.ContainsFunc(resources, isBanned)
}

// withNeeds returns the resources that have to work on a node that takes a service over.
func (f *spareFinder) withNeeds(s *service) (all []*cluster.Service) {
	for _, x := range s.wanted() {
		all = append(all, f.State.Agreed().ServiceOf(x.ID))
	}
	for i := 0; i < len(all); i++ {
		for _, needed := range cluster.RunsWith(f.State, all[i]) {
			if !slices.Contains(all, needed) {
				all = append(all, needed)
			}
		}
	}
	return all
}

// isCandidate reports whether the configuration lets a node run some resources.
func (f *spareFinder) isCandidate(resources []*cluster.Service, node *client.Node) bool {
	isBanned := func(v *cluster.Service) bool {
		ban := f.BanOf(v, node.Name)
		return ban != nil && !status.IsTemporary(ban)
	}
	return !node.Witness && !slices.ContainsFunc(resources, isBanned)
}

// obstacleOn returns why a node could not take some resources over now, or nil.
func (f *spareFinder) obstacleOn(node *client.Node, resources []*cluster.Service) *obstacle {
	if o := f.absence(node); o != nil {
		return o
	}
	for _, v := range resources {
		if ban := f.BanOf(v, node.Name); ban != nil {
			return bannedBy(ban, node.Name)
		}
		if why := f.whyUnfit(v, node.Name); why != "" {
			return &obstacle{node: node.Name, state: "unfit: " + why, fix: command("ha ready " + f.byID[v.ID].Name)}
		}
		if f.Barred(v, node.Name) {
			return &obstacle{node: node.Name, state: "banned by a fail count", fix: cleanup(v.ID)}
		}
	}
	return nil
}

// whyUnfit returns what keeps a resource from working on an online node, or "".
func (f *spareFinder) whyUnfit(v *cluster.Service, node string) string {
	if why := f.fitness.Faults(v, node).Reason(); why != "" {
		return why
	}
	x := f.byID[v.ID]
	runsThere := slices.Contains(x.On, node) || slices.Contains(x.Replicas, node)
	switch {
	case v.VRRP && !runsThere && !slices.Contains(f.Primitive(v.ID).Backups, node):
		return "it cannot take over " + v.ID
	case v.Kind == cluster.Clone && !runsThere && (v.Promotable || f.RunsEverywhere(v)):
		return cluster.ServiceName(f.State, v.ID) + " does not run there"
	}
	return ""
}

// quorumRisk returns why the loss of one more voter would end quorum, or nil.
func (f *facts) quorumRisk() *diagnosis {
	voters, silent := f.Voters()
	silent = slices.DeleteFunc(silent, func(node string) bool { return status.RestartsAsUsual(f.Member(node)) })
	if cluster.IsMajority(len(voters)-len(silent)-1, len(voters)) {
		return nil
	}
	if len(voters) == 2 && len(silent) == 0 && f.outlasts(voters[0], voters[1]) && f.outlasts(voters[1], voters[0]) {
		return nil
	}
	var absent []obstacle
	for i := range f.Nodes {
		node := &f.Nodes[i]
		if node.State != "online" && !node.NoVote && !status.RestartsAsUsual(node) {
			absent = append(absent, *f.absence(node))
		}
	}
	if absent == nil {
		return &diagnosis{reason: "the loss of one voter would end quorum", fix: command("ha ready")}
	}
	return new(joinObstacles(absent))
}

// outlasts reports whether one of two voters could continue without the other.
func (f *facts) outlasts(survivor, lost string) bool {
	return f.CannotTake(survivor) == "" || f.hasFenceDevice(lost)
}

func (f *facts) hasFenceDevice(node string) bool {
	works := func(d client.Device) bool {
		covers := slices.Contains(d.Fences, node) || slices.Contains(d.Maybe, node)
		return covers && !slices.Contains([]string{"fails", "unsafe", "lies"}, d.State)
	}
	return f.State.Agreed().Fencing && slices.ContainsFunc(f.Devices, works)
}

// fencingRisk returns the node of an exclusive service whose loss would need an administrator, or nil.
func (f *facts) fencingRisk(s *service) *diagnosis {
	block := f.State.Agreed().BlockOf(s.Main)
	for _, node := range s.servingNodes() {
		needsFencing := block == "" || f.State.CheckRevocable(block, node) != nil
		canBeFenced := f.hasFenceDevice(node) || readiness.CountsOnWatchdog(f.State, f.State.Member(node))
		if needsFencing && !canBeFenced {
			return &diagnosis{reason: node + " cannot be fenced", fix: command("ha ready")}
		}
	}
	return nil
}

// findLostSpares leaves a cluster with a single usable node to last-node, which covers all services.
func findLostSpares(f *facts) (out []problem) {
	if !f.active() || len(f.places().usable) < 2 {
		return nil
	}
	for _, s := range f.services() {
		if r := s.risk; r != nil && r.lostSpare {
			out = append(out, problem{object: s.Name, resource: s.Main.ID, text: s.Name + " has no spare, because " + r.reason, hint: r.nextStep(), fix: r.fix, causedBy: r.causedBy})
		}
	}
	return out
}
