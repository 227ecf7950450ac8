package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster"
)

// Administered describes the stateless site of a world in which the administrator uses package ops
// and the nodes send reports.
type Administered struct {
	Container bool `json:"container,omitempty"` // the site is a container, and not a process
	Fenced    bool `json:"fenced,omitempty"`    // its address has takeover = "fence", and not VRRP
	Claimed   bool `json:"claimed,omitempty"`   // its address has a claim command
	Balanced  bool `json:"balanced,omitempty"`
}

const (
	// administeredEvery selects the seeds of these worlds: its multiples.
	administeredEvery = 5

	fencedName = "front" // the address, if it is Fenced
	filesName  = "pages"

	// brokenVersion of the site cannot start until the faults end. Lower versions work.
	brokenVersion = 4
)

// withAdministrator turns a world into an administered one. It stays small, because requests and
// reports cost many plans.
func (s *Shape) withAdministrator() {
	rng := s.rand(200)
	one := func(n int) bool { return rng.IntN(n) == 0 }
	s.Admin = &Administered{Container: one(2), Fenced: one(3), Claimed: one(4), Balanced: one(5)}
	s.Stateless, s.Lying = true, false
	s.Nodes = min(max(s.Nodes, 2), 5)
	s.Resources, s.Group, s.Many = 1, 0, 0
	s.Clone, s.Promotable, s.After = false, false, ""
}

// address returns the name of the site's virtual IP.
func (s *Shape) address() string {
	if s.Admin != nil && s.Admin.Fenced {
		return fencedName
	}
	return addressName
}

// configure adds to the plain site whatever nodes report on.
func (a *Administered) configure(c *cluster.Config) {
	site, address := c.FindResource(siteName), c.FindResource(addressName)
	site.Checks = nil
	for _, x := range allPages {
		site.Checks = append(site.Checks, x.check)
	}
	site.Validate = "/bin/site --test"
	if a.Container {
		site.Agent = cluster.ContainerAgent
	}
	a.setVersion(c, 0)
	c.Files = []cluster.FileSet{{ID: filesName, Resource: cloneName, FileScope: cluster.FileScope{Paths: []string{"/srv/www"}}}}

	params := []string{"address", "10.0.0.9/24", cluster.ServesParam, cloneName}
	if a.Fenced {
		address.ID = fencedName
	} else {
		params = append(params, cluster.TakeoverParam, cluster.TakeoverVRRP)
	}
	if a.Claimed {
		params = append(params, cluster.ClaimParam, "/bin/claim")
	}
	if a.Balanced {
		params = append(params, cluster.BalanceParam, "80")
	}
	address.Params = attributes("vip-params", params...)
}

// version returns the parameter that selects a version of the site. It has no other.
func (a *Administered) version(n int) cluster.NVPair {
	if a.Container {
		return cluster.NVPair{Name: cluster.ImageParam, Value: fmt.Sprintf("r.example/site:%d@sha256:%064d", n, n)}
	}
	return cluster.NVPair{Name: "command", Value: fmt.Sprint("/bin/site-", n)}
}

func (a *Administered) setVersion(c *cluster.Config, n int) {
	p := a.version(n)
	c.FindResource(siteName).Params = attributes("site-params", p.Name, p.Value)
}

// administeredFaults draws requests and faults of the site. It keeps only a part of the usual
// faults, since nearly each of those halts a workflow.
func administeredFaults(s Shape, length time.Duration) []Fault {
	rng := s.rand(201)
	share := []float64{0.1, 0.3, 1}[rng.IntN(3)]
	usual := slices.DeleteFunc(planFaults(s, length), func(Fault) bool { return rng.Float64() > share })
	requests := scatter(s, length, 8*time.Second, s.rand(202), requestKinds)
	for i := range requests {
		f := &requests[i]
		if i%6 == 5 { // two administrators act at the same moment
			f.At = requests[i-1].At
		}
		switch f.Kind {
		case askRestart, askBan:
			f.Text = []string{cloneName, cloneName, cloneName, s.address(), "r1"}[rng.IntN(5)]
		case askMove, askDrill:
			f.Text = []string{s.address(), s.address(), "r1"}[rng.IntN(3)]
		case askApply:
			f.Text = strconv.Itoa(rng.IntN(brokenVersion + 1))
		}
	}
	pages := scatter(s, length, 30*time.Second, s.rand(204), pageFaultKinds)
	return inOrder(usual, requests, pages, scatter(s, length, 30*time.Second, s.rand(203), siteFaultKinds))
}

// scatter draws faults of some kinds, with a mean gap between them. Each lasts up to two gaps.
func scatter(s Shape, length, gap time.Duration, rng *rand.Rand, kinds []string) (faults []Fault) {
	for range length / gap {
		faults = append(faults, Fault{
			Kind: kinds[rng.IntN(len(kinds))],
			At:   time.Duration(rng.Int64N(int64(length))),
			For:  time.Duration(rng.Int64N(int64(2 * gap))),
			Host: rng.IntN(s.Nodes), Peer: rng.IntN(s.Nodes), Link: -1,
		})
	}
	return faults
}
