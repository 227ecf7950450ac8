package fitness

import (
	"slices"

	"linuxha/internal/cluster"
)

// Outlook is the state in which a layout leaves a service. The status, forecasts, previews and guards
// all ask for it, each with its own layout. State.Apply must not, or its rules could never change.
type Outlook struct {
	Prospect Prospect
	// Reason is why it fails although it has a node. It is empty if no node runs it.
	Reason string
}

// Prospect is what the clients of a service get. From Up on, a higher one is worse.
type Prospect int

const (
	Stopped      Prospect = iota // on request, or it is not configured
	Up                           // it serves
	Starting                     // it, or a resource that it needs, has yet to choose a primary
	OnUnfitNodes                 // each node that runs it is unfit
	CatchingUp                   // commits wait until a replica has caught up, which can take hours
	CommitsWait                  // fewer replicas run than synchronous_min
	Down                         // no node serves it
)

// Fails reports whether clients cannot count on the service.
func (o Outlook) Fails() bool { return o.Prospect > Starting }

// Stalls reports whether a database has a primary whose commits wait.
func (o Outlook) Stalls() bool { return o.Prospect == CatchingUp || o.Prospect == CommitsWait }

// Worsens reports whether the step from an earlier outlook to o harms clients.
func (o Outlook) Worsens(before Outlook) bool {
	return before.Prospect != Stopped && o.Fails() && o.Prospect > before.Prospect
}

// Outlook returns the state of a service, which may be nil, in a layout.
func (t *Table) Outlook(v *cluster.Service, l Layout) Outlook {
	if v == nil || v.Stopped {
		return Outlook{Prospect: Stopped}
	}
	o := t.ownOutlook(v, l)
	if o.Prospect == Down && t.awaitsPrimary(v, l) {
		return Outlook{Prospect: Starting}
	}
	return o
}

// ownOutlook ignores the resources that a service needs.
func (t *Table) ownOutlook(v *cluster.Service, l Layout) Outlook {
	on, replicas := v.Where(t.s.Members, l.Presence)
	if v.Promotable {
		if o := t.dataOutlook(v, l, on, replicas); o.Prospect != Up {
			return o
		}
	}
	if len(on) == 0 {
		return Outlook{Prospect: Down}
	}
	isFit := func(node string) bool { return !t.Faults(v, node).Unfit() }
	if !slices.ContainsFunc(on, isFit) {
		return Outlook{OnUnfitNodes, on[0] + " is unfit: " + t.Faults(v, on[0]).Reason()}
	}
	return Outlook{Prospect: Up}
}

// dataOutlook applies the rules of a promotable service's replication, which a plan knows only as today's scores.
func (t *Table) dataOutlook(v *cluster.Service, l Layout, primaries, replicas []string) Outlook {
	for _, id := range v.Parts {
		if t.s.Agreed().IsReplicated(id) {
			return t.databaseOutlook(id, l, primaries, replicas)
		}
		if why := t.whyPrimaryStays(id, primaries); why != "" {
			return Outlook{Down, why}
		}
	}
	// An agent sets its promotion score only after its start.
	onlyReplicas := len(primaries) == 0 && len(replicas) > 0
	if onlyReplicas && len(t.s.ActiveOn(t.s.Config.FindResource(v.ID))) == 0 {
		return Outlook{Prospect: Starting}
	}
	return Outlook{Prospect: Up}
}

// awaitsPrimary reports whether a service must run with one that is starting. No plan places it before
// that one has a primary.
func (t *Table) awaitsPrimary(v *cluster.Service, l Layout) bool {
	needs := []*cluster.Service{v}
	for i := 0; i < len(needs); i++ {
		partners := append(slices.Clip(cluster.RunsWith(t.s, needs[i])), t.s.DatabaseBehind(needs[i]))
		for _, partner := range partners {
			if partner != nil && !slices.Contains(needs, partner) {
				needs = append(needs, partner)
			}
		}
	}
	return slices.ContainsFunc(needs[1:], func(needed *cluster.Service) bool {
		return needed.Promotable && t.lacksPrimaryYet(needed, l)
	})
}

func (t *Table) lacksPrimaryYet(v *cluster.Service, l Layout) bool {
	primaries, _ := v.Where(t.s.Members, l.Presence)
	return len(primaries) == 0 && t.ownOutlook(v, l).Prospect == Starting
}
