package status

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// survey is what the scheduler reads from attributes and operation histories. Status does not
// interpret those itself, or it could disagree with the cluster's decisions and with crm_mon.
type survey struct {
	standby, maintenance map[string]bool             // by node
	standbyByFailure     map[string]bool             // by node: only on_fail keeps it in standby
	unclean              map[string]bool             // by node: a failure there calls for its fencing
	promoted             map[place]bool              // by the instance's name in histories
	barred               map[place]bool              // likewise: the fail count has reached the threshold
	dangling             map[place]bool              // likewise: a migration lacks only its final stop, which maintenance can defer
	banned               map[place]*cluster.Location // by the top-level resource
	cloneMax             map[string]int

	from, until time.Time // until is zero if no time rule is due
	err         error     // a bug has left it empty
}

// SurveyError returns the bug because of which the view lacks what the scheduler reads, or nil.
func (v *View) SurveyError() error { return v.survey.err }

// place is a resource or an instance on a node.
type place struct{ resource, node string }

func readByScheduler(s *cluster.State, now time.Time) *scheduler.Survey {
	// The scheduler skips the history of some lost nodes, and treats a joining node as in standby and
	// a detached one as in maintenance. Node states come from the members, so all are online here.
	input := placement.Status(s, now)
	input.Quorate = true
	for i := range input.Nodes {
		n := &input.Nodes[i]
		n.InCCM, n.Crmd, n.Join, n.Expected, n.Detached = "true", "online", "member", "member", false
	}
	return scheduler.Look(placement.Config(s), input, now)
}

func newSurvey(s *cluster.State, now time.Time) *survey {
	seen := &scheduler.Survey{}
	err := panics.Catch(func() { seen = readByScheduler(s, now) })
	v := &survey{
		err:     err,
		standby: map[string]bool{}, maintenance: map[string]bool{}, promoted: map[place]bool{}, barred: map[place]bool{}, cloneMax: map[string]int{},
		standbyByFailure: map[string]bool{}, unclean: map[string]bool{}, dangling: map[place]bool{}, from: now, until: seen.Recheck,
	}
	for _, n := range seen.Nodes {
		v.standby[n.Name], v.maintenance[n.Name] = n.Standby, n.Maintenance
		v.unclean[n.Name] = n.Unclean
		v.standbyByFailure[n.Name] = n.Standby && !settings.IsTrue(n.Attributes["standby"])
		for _, r := range n.Running {
			if r.Role == settings.RolePromoted.String() {
				v.promoted[place{r.Name, n.Name}] = true
			}
		}
		for _, r := range n.Dangling {
			v.dangling[place{r.Name, n.Name}] = true
		}
		for _, r := range n.Barred {
			v.barred[place{r.Name, n.Name}] = true
		}
	}
	for _, r := range seen.Resources {
		if r.Kind == cluster.Clone {
			v.cloneMax[r.ID] = r.Instances
		}
	}
	v.banned = configuredBans(s, seen.Bans)
	return v
}

// configuredBans leaves out the bans that the cluster adds to a plan, as for a move or an unfit node.
func configuredBans(s *cluster.State, bans []scheduler.Ban) map[place]*cluster.Location {
	configured := map[string]*cluster.Location{}
	for i, l := range s.Config.Locations {
		configured[l.ID] = &s.Config.Locations[i]
	}
	banned := map[place]*cluster.Location{}
	for _, b := range bans {
		service, location := s.Agreed().ServiceOf(b.Resource), configured[b.Location]
		if service == nil || location == nil || !b.Absolute {
			continue
		}
		if at := (place{service.ID, b.Node}); banned[at] == nil || IsTemporary(banned[at]) {
			banned[at] = location
		}
	}
	return banned
}

// BanOf returns the location constraint that keeps a service from serving on a node, or nil. Of
// several it returns one that is not temporary.
func (v *View) BanOf(service *cluster.Service, node string) *cluster.Location {
	return v.survey.banned[place{service.ID, node}]
}

// IsTemporary reports whether 'ha resource ban' or DRBD's fencing has added a constraint.
func IsTemporary(l *cluster.Location) bool {
	_, isHold := l.Ban()
	return isHold || cluster.IsDRBDFence(*l)
}

// Barred reports whether fail counts keep a part of a service off a node.
func (v *View) Barred(service *cluster.Service, node string) bool {
	return slices.ContainsFunc(service.Parts, func(id string) bool { return v.survey.barred[place{id, node}] })
}

// RunsEverywhere reports whether a clone has an instance for each node that is no witness.
func (v *View) RunsEverywhere(clone *cluster.Service) bool {
	hosts := 0
	for i := range v.Nodes {
		if !v.Nodes[i].Witness {
			hosts++
		}
	}
	return v.survey.cloneMax[clone.ID] >= hosts
}

func (v *survey) validAt(now time.Time) bool {
	now = now.Round(0) // rules follow the wall clock, which can be set
	return !now.Before(v.from) && (v.until.IsZero() || now.Before(v.until))
}

// marked looks an instance up by its own name, and by that which all instances of an anonymous clone share.
func marked(set map[place]bool, instance, node string) bool {
	return set[place{instance, node}] || set[place{cluster.ConfiguredID(instance), node}]
}
