package report

import (
	"cmp"
	"slices"
)

// A report has an entry for each top-level resource. Screens show one for each named service.

// NameOf returns the name under which users know a resource of a report.
func NameOf(services []Service, id string) string {
	if i := slices.IndexFunc(services, func(s Service) bool { return s.ID == id }); i >= 0 {
		return cmp.Or(services[i].Name, id)
	}
	return id
}

// Names maps the IDs of resources to the names of their services.
type Names map[string]string

func (n Names) of(id string) string { return cmp.Or(n[id], id) }

// ByName returns a report in which the resources of each service are merged, with its name as their ID.
func ByName(r Report) Report {
	names := Names{}
	for _, s := range r.Services {
		names[s.ID] = s.Name
	}
	r.Services = mergeServices(r.Services, names)
	r.Singles = scenariosByName(r.Singles, names)
	r.Pairs = scenariosByName(r.Pairs, names)
	return r
}

func scenariosByName(scenarios []Scenario, names Names) []Scenario {
	scenarios = slices.Clone(scenarios)
	for i := range scenarios {
		scenarios[i].Effects = EffectsByName(scenarios[i].Effects, names)
	}
	return scenarios
}

// EffectsByName keeps the worst effect on each service. Of equal ones it keeps the first.
func EffectsByName(effects []Effect, names Names) (merged []Effect) {
	index := map[string]int{}
	for _, e := range effects {
		e.Service = names.of(e.Service)
		switch i, known := index[e.Service]; {
		case !known:
			index[e.Service] = len(merged)
			merged = append(merged, e)
		case e.Worse(&merged[i]):
			merged[i] = e
		}
	}
	return merged
}

func mergeServices(services []Service, names Names) (merged []Service) {
	index := map[string]int{}
	for _, s := range services {
		s.ID = names.of(s.ID)
		if s.Worst != nil {
			worst := *s.Worst
			worst.Service = s.ID
			s.Worst = &worst
		}
		if i, known := index[s.ID]; known {
			merged[i] = merge(merged[i], s)
			continue
		}
		index[s.ID] = len(merged)
		merged = append(merged, s)
	}
	return merged
}

// merge joins two resources of one service.
func merge(a, b Service) Service {
	if b.State == Stopped && a.State != Stopped { // clients do not need an address that was stopped
		return a
	}
	whole := a
	if a.Kind == "clone" && b.Kind != "clone" { // clients arrive at the address, not at every instance
		whole.On, whole.Next, whole.Spares = b.On, b.Next, b.Spares
	}
	if a.State == Serving && b.State != Serving {
		whole.State, whole.On = b.State, b.On
	}
	if b.Worst != nil && b.Worst.Worse(a.Worst) {
		whole.Worst, whole.WorstIf = b.Worst, b.WorstIf
	}
	whole.Ready = a.Ready && b.Ready
	whole.Members = slices.Concat(a.Members, b.Members)
	whole.Problem = cmp.Or(a.Problem, b.Problem)
	whole.Stuck = cmp.Or(a.Stuck, b.Stuck)
	whole.CheckTime = max(a.CheckTime, b.CheckTime)
	whole.NotVerified = NotVerified([]Service{a, b})
	return whole
}
