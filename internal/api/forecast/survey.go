package forecast

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/coverage"
)

// surveyTime bounds the survey of all services. It allows for one request that times out.
const surveyTime = 8 * time.Second

// Surveyed is Fresh, and completes the lists of what is not verified by a survey of the wanted services.
func (f *Forecaster) Surveyed(ctx context.Context, how Depth, pairs bool, wanted func(service string) bool) (*Result, error) {
	surveys := f.survey(ctx, wanted)
	r, err := f.Fresh(ctx, how, pairs)
	if err != nil {
		return nil, err
	}
	for i := range r.Services {
		s := &r.Services[i]
		found := surveys[withUnits(r.View.State, s.ID)]
		report.AddUnverified(s, found.entries...)
		report.RefutePorts(s, found.unbound)
		s.UncheckedSites, s.SitesUnknown = found.sites, found.unknown
	}
	return r, nil
}

// withUnits returns the service behind a virtual IP, and any other service itself.
func withUnits(state *cluster.State, service string) string {
	if state.Config.FindResource(service) == nil {
		return service
	}
	if served, _ := state.Behind(service); served != nil {
		return served.ID
	}
	return service
}

// serviceSurvey is what the units of a service have that no check verifies.
type serviceSurvey struct {
	entries []report.Unverified
	sites   []string // the texts of the entries for sites
	unbound []string // the spares on which a port is not known to be bound to the virtual IP
	unknown string   // why there may be more sites
}

// survey asks the hosts about the units of the wanted services, and returns the results by service.
// Surveys send requests to the sites, so only one runs at a time.
func (f *Forecaster) survey(ctx context.Context, wanted func(service string) bool) map[string]serviceSurvey {
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	select {
	case f.surveying <- struct{}{}:
		defer func() { <-f.surveying }()
	case <-ctx.Done(): // each service is then unknown
	}
	view, surveys := f.daemon.View(), map[string]serviceSurvey{}
	services := Services(view)
	for _, s := range services {
		needsSurvey := func(other report.Service) bool { return wanted(other.ID) && withUnits(view.State, other.ID) == s.ID }
		if len(s.On) == 0 || !slices.ContainsFunc(services, needsSurvey) {
			continue
		}
		var found serviceSurvey
		for _, id := range s.Members {
			f.surveyUnit(ctx, view.State, s, id, &found)
		}
		surveys[s.ID] = found
	}
	return surveys
}

// surveyUnit adds the results for one primitive, if it is a unit that clients use.
func (f *Forecaster) surveyUnit(ctx context.Context, state *cluster.State, s report.Service, id string, found *serviceSurvey) {
	agent, _ := state.Config.ParamsOf(state.Config.FindResource(id))
	node, address := frontOf(state, s)
	q, _ := siteQuestion(state, id, address)
	checks := state.Config.ChecksOf(state.Config.FindResource(id))
	isWeb, isStateless := q != nil, state.Agreed().Stateless(id)
	u := coverage.Unit{Name: agent.Type, Checks: checks, Addresses: AddressesOf(state, id)}
	if !isWeb {
		if agent.Class != "systemd" || u.Addresses == nil && !isStateless {
			return
		}
		q = &client.UnitQuestion{Name: agent.Type}
	}
	// The nodes inspect the data of exclusive units all the time.
	q.FindData = isStateless && !cluster.DeclaresNoData(state, id)
	facts := f.askUnit(ctx, node, *q)
	if facts == nil || !facts.Active {
		why := "the survey on " + node + " failed or timed out"
		text := "the ports and sites of " + id + " (" + why + ")"
		entry := report.Unverified{Text: text, Remedy: "ha ready " + s.Name, Rank: report.RankPorts}
		found.entries = append(found.entries, entry)
		if isWeb {
			found.unknown = why
		}
		return
	}
	u.Facts, u.Verifying = *facts, cluster.VerifyingChecks(state, state.Member(node), id)
	if isWeb {
		found.addSites(u, node, q.Web || isStateless)
	}
	if u.Addresses != nil {
		found.entries = append(found.entries, u.UnverifiedUDP()...)
		spares := slices.DeleteFunc(slices.Clone(s.On), func(other string) bool { return other == node })
		for _, entry := range f.surveySpares(ctx, u, spares) {
			found.entries, found.unbound = append(found.entries, entry), append(found.unbound, entry.Nodes...)
		}
	}
	found.entries = append(found.entries, u.LeftBehind(state.Config.Files)...)
}

// addSites adds the sites of a web server on a node. An unknown program has further ones only if mayHaveMore is set.
func (found *serviceSurvey) addSites(u coverage.Unit, node string, mayHaveMore bool) {
	unknown := ""
	switch {
	case u.Facts.Invalid != "":
		unknown, u.Facts.Sites = "its configuration test fails on "+node, nil
	case coverage.ListsSites(u.Facts):
		unknown = coverage.Incomplete(u.Facts)
	case mayHaveMore:
		unknown, u.Facts.Sites = coverage.Incomplete(u.Facts), nil
	default:
		u.Facts.Sites = nil
	}
	for _, entry := range u.UnverifiedSites() {
		found.entries, found.sites = append(found.entries, entry), append(found.sites, entry.Text)
	}
	if unknown != "" {
		found.entries, found.unknown = append(found.entries, u.FurtherSites(unknown)...), cmp.Or(found.unknown, unknown)
	}
}

// surveySpares compares the sockets of a unit's other instances with those on the holder of its address.
func (f *Forecaster) surveySpares(ctx context.Context, u coverage.Unit, spares []string) []report.Unverified {
	found := make([][]report.Unverified, len(spares))
	var asking sync.WaitGroup
	for i, node := range spares {
		asking.Go(func() {
			facts := f.askUnit(ctx, node, client.UnitQuestion{Name: u.Name})
			if facts == nil {
				text := "the ports of " + u.Name + " (the survey failed or timed out)"
				entry := report.Unverified{Text: text, Nodes: []string{node}, Remedy: "ha ready", Rank: report.RankPorts}
				found[i] = []report.Unverified{entry}
				return
			}
			found[i] = u.UnboundPorts(node, facts.Listens)
		})
	}
	asking.Wait()
	return slices.Concat(found...)
}

// siteQuestion returns the survey of a primitive and its checks, or nil if it is no web server.
func siteQuestion(state *cluster.State, id, address string) (*client.UnitQuestion, []cluster.Check) {
	r := state.Config.FindResource(id)
	if r == nil {
		return nil, nil
	}
	agent, _ := state.Config.ParamsOf(r)
	checks, known := state.Config.ChecksOf(r), coverage.IsWebServer(agent.Type)
	mayBeWeb := (r.Validate != "" || state.Agreed().Stateless(id)) && coverage.ServesPages(checks)
	if !agent.MayBeUnit() || !known && !mayBeWeb {
		return nil, nil
	}
	return &client.UnitQuestion{Name: agent.Type, Web: known, Address: address, OwnAddress: address == "", Configured: true}, checks
}

// MisleadingChecks names the sites of a primitive whose checks may pass on a node although they do not work.
func (f *Forecaster) MisleadingChecks(ctx context.Context, node, id string) []string {
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	state, _ := f.daemon.State()
	q, checks := siteQuestion(state, id, firstAddress(state, id).Address)
	if q == nil || !coverage.ServesPages(checks) {
		return nil
	}
	switch facts := f.askUnit(ctx, node, *q); {
	case facts == nil:
		return []string{"the survey of the sites failed or timed out"}
	case coverage.ListsSites(*facts) && facts.Invalid == "":
		return append(coverage.Vanished(facts.Sites, checks), coverage.Mismatched(facts.Sites, checks)...)
	}
	return nil
}

// askUnit returns nil if the answer is missing, or was cut short.
func (f *Forecaster) askUnit(ctx context.Context, node string, q client.UnitQuestion) *client.UnitFacts {
	v, err := f.daemon.AskHost(ctx, node, client.HostQuestion{Unit: &q})
	if err != nil || ctx.Err() != nil {
		return nil
	}
	return v.Unit
}

// firstAddress returns the first virtual IP of a resource's service, which is zero if it has none.
func firstAddress(state *cluster.State, id string) cluster.VirtualIP {
	if ips := AddressesOf(state, id); len(ips) > 0 {
		return ips[0]
	}
	return cluster.VirtualIP{}
}

// AddressesOf returns the virtual IPs of a resource's service.
func AddressesOf(state *cluster.State, id string) []cluster.VirtualIP {
	path := cluster.PathTo(state.Config.Resources, id)
	if len(path) == 0 {
		return nil
	}
	return cluster.VirtualIPsOf(&state.Config, path[0])
}

// frontOf returns the node that a service's clients use, and its first virtual IP if it has one.
func frontOf(state *cluster.State, s report.Service) (node, address string) {
	ip := firstAddress(state, s.ID)
	if ip.ID == "" {
		return s.On[0], ""
	}
	if on := state.Facts.Service(state.Agreed().ServiceOf(ip.ID)).On; len(on) > 0 && slices.Contains(s.On, on[0]) {
		return on[0], ip.Address
	}
	return s.On[0], ip.Address
}

// NotVerified returns the list for the services that a drill moves.
func (f *Forecaster) NotVerified(ctx context.Context, d *cluster.Drill) ([]report.Unverified, error) {
	isDrilled := func(service string) bool { return service == d.Service || slices.Contains(d.With, service) }
	r, err := f.Surveyed(ctx, AskOld, false, isDrilled)
	if err != nil {
		return nil, err
	}
	return report.NotVerified(slices.DeleteFunc(r.Services, func(s report.Service) bool { return !isDrilled(s.ID) })), nil
}
