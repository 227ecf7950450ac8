package health

import (
	"cmp"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// This file gives each service one of five states (rule 10 of docs/concepts/rules.md).

// service is a named service with the status of its resources.
type service struct {
	*cluster.NamedService
	main        *client.ServiceStatus
	addresses   []*client.ServiceStatus // those that are meant to run
	readAddress *client.ServiceStatus   // of a database, which serves without it; nil if there is none
	storage     []*client.ServiceStatus // in the order in which they start

	risk *risk // nil unless it is served, and at risk
}

// services returns the named services. Their risks are assessed once, for the problems and the states.
func (f *facts) services() []*service {
	if f.knownServices != nil || len(f.Services) == 0 {
		return f.knownServices
	}
	byID := map[string]*client.ServiceStatus{}
	for i := range f.Services {
		byID[f.Services[i].ID] = &f.Services[i]
	}
	f.spares = newSpareFinder(f, byID)
	for _, n := range cluster.NamedServices(f.State) {
		s := &service{NamedService: n, main: byID[n.Main.ID]}
		for _, address := range n.Addresses {
			if x := byID[address.ID]; cluster.IsReadAddress(n, address) {
				s.readAddress = x
			} else if x.Wanted {
				s.addresses = append(s.addresses, x)
			}
		}
		for _, v := range n.Storage() {
			s.storage = append(s.storage, byID[v.ID])
		}
		if !f.isStopped(s) && f.firstUnserved(s) == nil {
			s.risk = f.spares.assess(s)
		}
		f.knownServices = append(f.knownServices, s)
	}
	return f.knownServices
}

// wanted returns the resources that the clients of a service need, in the order in which they start.
func (s *service) wanted() []*client.ServiceStatus {
	return slices.Concat(s.storage, []*client.ServiceStatus{s.main}, s.addresses)
}

// servingNodes returns the nodes at which clients arrive.
func (s *service) servingNodes() []string {
	if s.Front() == s.Main || len(s.addresses) == 0 {
		return s.main.On
	}
	var holders []string
	for _, address := range s.addresses {
		holders = append(holders, address.On...)
	}
	slices.Sort(holders)
	return slices.Compact(holders)
}

// isStopped reports whether an administrator has stopped a service, or all of its addresses.
func (f *facts) isStopped(s *service) bool {
	heldOutside := func(v *cluster.Service) bool { return v.VRRP && f.Primitive(v.ID).HeldOutside }
	isLeftRunning := s.main.Unmanaged && len(s.main.On) > 0
	if isLeftRunning || slices.ContainsFunc(s.Resources(), heldOutside) {
		return false
	}
	isNeeded := func(address *cluster.Service) bool { return !cluster.IsReadAddress(s.NamedService, address) }
	return !s.main.Wanted || len(s.addresses) == 0 && slices.ContainsFunc(s.Addresses, isNeeded)
}

// lacksItsServer reports whether the stopped members of a group leave nothing that clients could use.
// The stop of any other member only raises partly-stopped.
func (f *facts) lacksItsServer(s *service) bool {
	stopped := s.main.StoppedMembers
	return slices.Contains(stopped, s.Name) || stopped != nil && len(f.servers(s)) == 0
}

// servers returns the primitives of a service that are neither addresses nor mounts.
func (f *facts) servers(s *service) []string {
	return slices.DeleteFunc(slices.Clone(s.Main.Parts), func(id string) bool {
		agent, _ := f.State.Config.ParamsOf(f.State.Config.FindResource(id))
		return cluster.IsAddressAgent(agent) || cluster.IsMountAgent(agent)
	})
}

// lacksChecks reports whether only the existence of its processes shows that a service works.
func (f *facts) lacksChecks(s *service) bool {
	cfg, servers := &f.State.Config, f.servers(s)
	hasCheck := func(id string) bool { return len(cfg.ChecksOf(cfg.FindResource(id))) > 0 }
	if len(servers) == 0 || slices.ContainsFunc(servers, hasCheck) {
		return false
	}
	return len(readiness.Unchecked(cfg, servers)) == len(servers)
}

// qualifyStop returns what is unusual about a stopped service, or "" if it was stopped as a whole on request.
func (f *facts) qualifyStop(s *service) string {
	switch ticket := f.Primitive(s.Main.Parts[0]).Ticket; {
	case s.main.Wanted:
		return "only its virtual IP is stopped"
	case ticket != "" && !s.Main.Stopped:
		return "its ticket " + ticket + " is not granted"
	case s.main.State == client.ServiceStopping || len(s.main.On) > 0:
		return "its stop has not ended yet"
	}
	return ""
}

// firstUnserved returns the first resource of a service that is of no use to clients, or nil.
func (f *facts) firstUnserved(s *service) *client.ServiceStatus {
	for _, x := range s.wanted() {
		if f.isKnownToFail(x) || f.lacksEvidence(x) {
			return x
		}
	}
	return nil
}

// isKnownToFail reports whether a wanted resource runs nowhere, or its own node says that it fails.
func (f *facts) isKnownToFail(x *client.ServiceStatus) bool {
	switch {
	case !x.Wanted:
		return false
	case x.State == client.ServiceDown:
		return true
	case len(x.On) == 0:
		return !f.mayServeUnseen(x)
	}
	isCutOff := !f.Quorate && f.gateIsClosed(x.ID)
	return isCutOff || f.ownWrites(x).Halted != ""
}

// mayServeUnseen reports whether a node that this one does not follow may serve a resource.
func (f *facts) mayServeUnseen(x *client.ServiceStatus) bool {
	if x.State != client.ServiceUnknown || f.isVacant(x) {
		return false
	}
	return !f.Current() || slices.ContainsFunc(x.MaybeOn, func(node string) bool {
		m := f.State.Member(node)
		if m.Off() {
			return m.Detached
		}
		return m.State != cluster.NodeOnline || !f.Peer(node).Reachable
	})
}

// lacksEvidence reports whether no node is known to serve a wanted resource.
func (f *facts) lacksEvidence(x *client.ServiceStatus) bool {
	return x.Wanted && (len(x.On) == 0 || f.ownWrites(x).Unconfirmed)
}

func (f *facts) ownWrites(x *client.ServiceStatus) status.OwnWrites {
	if d := f.Database(x.ID); d != nil && f.Primitive(d.Resource).OwnWrites != nil {
		return *f.Primitive(d.Resource).OwnWrites
	}
	return status.OwnWrites{}
}

// Services returns the state of each service.
func (r *Report) Services() []client.NamedService {
	f := r.facts
	addresses := addressesByService(f.Primitives)
	var all []client.NamedService
	for _, s := range f.services() {
		x := r.derive(s)
		if x.On != nil {
			r.objection(s).apply(&x)
		}
		for _, v := range s.Resources() {
			x.Resources = append(x.Resources, v.ID)
			x.Addresses = append(x.Addresses, addresses[v.ID]...)
		}
		for _, volume := range s.Volumes {
			x.Volumes = append(x.Volumes, volume.ID)
		}
		if x.Runbook == "" && (MayBeDown(x.State) || x.State == client.StateAtRisk) {
			x.Runbook = r.runbookOfService(s)
		}
		x.Unchecked = f.lacksChecks(s)
		x.Summary = f.sentence([]string{x.Name}, x)
		all = append(all, x)
	}
	return all
}

// derive returns the state of a service by the log, and by what the answering node knows of itself.
func (r *Report) derive(s *service) client.NamedService {
	f, x := r.facts, client.NamedService{Name: s.Name}
	switch unserved := f.firstUnserved(s); {
	case f.isStopped(s):
		x.State, x.Reason = client.StateStopped, f.qualifyStop(s)
	case unserved != nil && f.pausesForRestart(s):
		x.State, x.Reason = client.StateAtRisk, "its commits pause while a replica restarts"
		x.On = []string{f.Database(s.Main.ID).Primary}
	case f.servesByHand(s):
		x.State, x.On = client.StateAtRisk, []string{f.Database(s.Main.ID).Primary}
		x.Reason, x.Remedy = "its server was started by hand, and no replica confirms commits", "stop it before you end the maintenance"
	case unserved != nil:
		x.State = client.StateUnknown
		if slices.ContainsFunc(s.wanted(), f.isKnownToFail) && !f.mayServeFromOtherCopy(s) {
			x.State = client.StateDown
		}
		r.explainOutage(s, unserved).fill(&x)
	case timeline.AwaitsBalancer(f.State, s.NamedService, f.Time):
		x.State, x.Reason = client.StateDown, "it runs again, and its load balancer has yet to notice"
	case f.lacksItsServer(s):
		x.State, x.Reason = client.StateStopped, "only "+subject(s.Main.Parts, "still runs", "still run")
	case s.readAddress != nil && (f.isKnownToFail(s.readAddress) || f.lacksEvidence(s.readAddress)):
		x.State, x.On = client.StateAtRisk, s.servingNodes()
		d := r.explainOutage(s, s.readAddress)
		d.reason = "its read address is not served: " + d.reason
		d.fill(&x)
	case s.risk != nil:
		x.State, x.On = client.StateAtRisk, s.servingNodes()
		s.risk.fill(&x)
	default:
		x.State, x.On = client.StateUp, s.servingNodes()
	}
	if p := r.harmToClients(s); p != nil && x.On != nil {
		x.State, x.Partial = client.StateAtRisk, p.siteDown
		x.SitesDown = r.sitesDown(s)
		p.diagnosis().fill(&x)
	}
	return x
}

// MayBeDown reports whether a service is down or unknown, and so does not count as served.
func MayBeDown(state client.ClientState) bool {
	return state == client.StateDown || state == client.StateUnknown
}

func addressesByService(primitives []status.Primitive) map[string][]string {
	addresses := map[string][]string{}
	for _, p := range primitives {
		if p.Address != "" {
			addresses[p.Service] = append(addresses[p.Service], p.Address)
		}
	}
	return addresses
}

// diagnosis is why a service is not up, and what ends that.
type diagnosis struct {
	reason, remedy string
	fix            *client.Mend
	needsAction    bool
	causedBy       string // the code of a problem of the nodes, which is not among those of the service
}

func (d diagnosis) fill(x *client.NamedService) {
	x.Reason, x.Remedy, x.Fix, x.NeedsAction = d.reason, d.nextStep(), d.fix, d.needsAction
	x.Runbook = runbookOf(d.causedBy)
}

func (d diagnosis) nextStep() string {
	if d.remedy == "" && d.fix != nil {
		return "run: " + d.fix.Command
	}
	return d.remedy
}

func (p *problem) diagnosis() diagnosis {
	if p.cause != nil {
		return *p.cause
	}
	if p.severity < critical { // it is a step of a recovery, or of a planned change
		return diagnosis{reason: p.text}
	}
	return diagnosis{reason: p.text, remedy: p.hint, fix: p.fix, needsAction: true}
}

// problemsOf returns the problems of a service's resources, the most urgent first.
func (r *Report) problemsOf(s *service) []problem {
	if r.byService == nil {
		r.byService = map[*cluster.NamedService][]problem{}
		for _, p := range r.problems {
			if n := cluster.NamedServiceOf(r.facts.State, p.resource); n != nil {
				r.byService[n] = append(r.byService[n], p)
			}
		}
	}
	return r.byService[s.NamedService]
}

// harmToClients returns the problem by which a service that runs fails some of its clients, or nil.
func (r *Report) harmToClients(s *service) *problem {
	for _, p := range r.problemsOf(s) {
		if p.siteDown || p.has(harmsClients) && p.severity >= critical {
			return &p
		}
	}
	return nil
}

// explainOutage returns why a service is down. unserved is the first of its resources that is.
func (r *Report) explainOutage(s *service, unserved *client.ServiceStatus) diagnosis {
	f, problems := r.facts, r.problemsOf(s)
	if !f.Current() && (!unserved.Stateless || problems == nil) {
		return f.lackOfQuorum()
	}
	d := diagnosis{reason: cmp.Or(unserved.Unserved, unserved.ID+" does not run"), fix: explain(s.Name), needsAction: true}
	if p := mostTelling(problems); p != nil {
		d = p.diagnosis()
	}
	if !f.Current() {
		return d
	}
	if unserved.Unmanaged {
		left := f.lackOfManagement(unserved)
		return diagnosis{reason: d.reason + ", and " + left.reason, fix: left.fix, needsAction: true}
	}
	// The grants and the failed operations show best whether a recovery is under way.
	for _, x := range s.awaited(unserved) {
		switch h := f.causes().of(x.ID); {
		case h.recovering:
			return diagnosis{reason: h.progress()}
		case h.fix != nil:
			return diagnosis{reason: h.detail, remedy: h.remedy, fix: h.fix, needsAction: true}
		case h.unexplained && f.awaitsPromotion(x):
			return diagnosis{reason: x.ID + " is about to be promoted"}
		case h.unexplained && f.isNextToStart(s, x):
			return diagnosis{reason: x.ID + " is about to start"}
		}
	}
	return d
}

// awaitsPromotion reports whether a volume has no primary only moments after a node has come or gone. Its copies
// first have to report on themselves.
func (f *facts) awaitsPromotion(x *client.ServiceStatus) bool {
	const reportTime = 10 * time.Second
	hasJustChanged := func(m cluster.Member) bool { return f.Time.Sub(m.Since).Abs() < reportTime }
	isVolume := slices.ContainsFunc(f.State.Agreed().ServiceOf(x.ID).Parts, func(id string) bool { return cluster.IsVolume(f.State, id) })
	return isVolume && slices.ContainsFunc(f.State.Members, hasJustChanged)
}

// isNextToStart reports whether a resource follows one that has only just started. Its own start is planned
// a moment later.
func (f *facts) isNextToStart(s *service, x *client.ServiceStatus) bool {
	order := s.wanted()
	i := slices.Index(order, x)
	if i < 1 || len(x.On) > 0 || len(order[i-1].On) == 0 {
		return false
	}
	previous := f.State.Facts.Service(f.State.Agreed().ServiceOf(order[i-1].ID))
	return f.Time.Sub(previous.Since).Abs() < status.StatementLife
}

// awaited returns the resources that can explain an outage. Before the storage moves, everything
// above it has to stop.
func (s *service) awaited(unserved *client.ServiceStatus) []*client.ServiceStatus {
	if i := slices.Index(s.storage, unserved); i >= 0 {
		return s.wanted()[i:]
	}
	return []*client.ServiceStatus{unserved}
}

// mostTelling returns the most urgent problem that names a cause, or else one that only says that a
// resource is down. It returns nil if there is neither.
func mostTelling(problems []problem) *problem {
	isSymptom := func(p problem) bool { return p.code == ServiceDown || p.code == noHolder }
	isDiagnosed := func(p problem) bool { return p.cause != nil }
	isCause := func(p problem) bool { return !isSymptom(p) && (p.severity >= critical || p.kind.severity == outage) }
	for _, wanted := range []func(problem) bool{isDiagnosed, isCause, isSymptom} {
		if i := slices.IndexFunc(problems, wanted); i >= 0 {
			return &problems[i]
		}
	}
	return nil
}

// lackOfQuorum explains a service on a node that does not follow the cluster's decisions.
func (f *facts) lackOfQuorum() diagnosis {
	if f.Quorate {
		return diagnosis{reason: "the state disk of " + f.Node + " is stalled", remedy: "run 'ha status' on another node", needsAction: true}
	}
	reason := f.Node + " has no quorum"
	_, missing := f.Voters()
	if missing != nil {
		reason += " without " + readiness.List(missing)
	}
	switch call := f.failedCall(); {
	case call != nil:
		return diagnosis{reason: reason + ", and could not fence it", remedy: forceAfterFailedFencing(call.Target.Node), needsAction: true, causedBy: f.quorumCause()}
	case f.isBeingFenced():
		return diagnosis{reason: "the other nodes are fencing " + f.Node}
	case f.Local.Suspect != "":
		return diagnosis{reason: reason + ", and fences it", causedBy: f.quorumCause()}
	case f.briefLackOfQuorum() != "" || f.mayRegainQuorum() || f.mayYetHearOthers():
		return diagnosis{reason: f.Node + " is regaining quorum"}
	}
	return diagnosis{reason: reason, remedy: f.quorumHint(), needsAction: true, causedBy: f.quorumCause()}
}
