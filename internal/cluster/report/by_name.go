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
	addresses, storage := map[string][]Service{}, map[string][]Service{}
	for _, s := range services {
		// Clients do not need an address that was stopped.
		if s.AddressOf != "" && s.State != Stopped {
			addresses[s.AddressOf] = append(addresses[s.AddressOf], s)
		}
		if s.StorageOf != "" {
			storage[s.StorageOf] = append(storage[s.StorageOf], s)
		}
	}
	for _, s := range services {
		if s.AddressOf != "" || s.StorageOf != "" {
			continue
		}
		whole := withStorage(withAddresses(s, addresses[s.ID]), storage[s.ID])
		whole.ID = names.of(s.ID)
		if whole.Worst != nil {
			worst := *whole.Worst
			worst.Service = whole.ID
			whole.Worst = &worst
		}
		merged = append(merged, whole)
	}
	return merged
}

func withAddresses(whole Service, addresses []Service) Service {
	if whole.State == Stopped {
		return whole
	}
	if whole.Kind == "clone" && addresses != nil { // clients arrive at its addresses, and not at every instance
		whole.On, whole.Next, whole.Spares = holdersOf(addresses), addresses[0].Next, addresses[0].Spares
	}
	for _, a := range addresses {
		if whole.State == Serving && a.State != Serving {
			whole.State, whole.On = a.State, a.On
		}
		if a.Worst != nil && a.Worst.Worse(whole.Worst) {
			whole.Worst, whole.WorstIf = a.Worst, a.WorstIf
		}
		whole = withPart(whole, a)
	}
	return whole
}

func holdersOf(addresses []Service) []string {
	var holders []string
	for _, a := range addresses {
		holders = append(holders, a.On...)
	}
	slices.Sort(holders)
	return slices.Compact(holders)
}

// withStorage adds what the forecast of the resource above a volume does not show by itself.
func withStorage(whole Service, storage []Service) Service {
	if whole.State == Stopped {
		return whole
	}
	for _, part := range storage {
		whole = withPart(whole, part)
		whole.Spares = withFaults(whole.Spares, part.Spares)
	}
	return whole
}

func withPart(whole, part Service) Service {
	whole.Ready = whole.Ready && part.Ready
	whole.Members = slices.Concat(whole.Members, part.Members)
	whole.Problem = cmp.Or(whole.Problem, part.Problem)
	whole.Stuck = cmp.Or(whole.Stuck, part.Stuck)
	whole.CheckTime = max(whole.CheckTime, part.CheckTime)
	whole.OnlyReported = slices.Concat(whole.OnlyReported, part.OnlyReported)
	whole.NotVerified = byRank(NotVerified([]Service{whole, part}))
	return whole
}

// withFaults makes each spare unfit that is unfit for a part of its service.
func withFaults(spares, ofPart []NodeFitness) []NodeFitness {
	spares = slices.Clone(spares)
	for _, x := range ofPart {
		i := slices.IndexFunc(spares, func(spare NodeFitness) bool { return spare.Node == x.Node })
		if i >= 0 && x.Faults != nil {
			spares[i] = NodeFitness{Node: x.Node, Verdict: x.Verdict, Faults: slices.Concat(spares[i].Faults, x.Faults)}
		}
	}
	return spares
}
