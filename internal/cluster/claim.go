package cluster

import (
	"slices"
	"time"
)

// ClaimParam is the parameter of ha:ip whose command makes the network deliver the address to a node.
const ClaimParam = "claim"

// ClaimParams are all parameters about that. The postgres block has them too.
var ClaimParams = []string{ClaimParam, "verify", "claim_timeout", "verify_interval"}

// ClaimReport is what a node reports about the commands of a virtual IP. It has neither their text
// nor their output, which may contain secrets.
type ClaimReport struct {
	Holds     bool `json:"holds,omitempty"`
	Delivered bool `json:"delivered,omitempty"` // to this holder, as far as it knows
	// Failure is why the last claim has failed. Unfit: another node should try.
	Failure string `json:"failure,omitempty"`
	Unfit   bool   `json:"unfit,omitempty"`
	// Unverified is why verify cannot tell where the address is.
	Unverified string `json:"unverified,omitempty"`
	// Took is how long the last takeover waited for the network.
	Took time.Duration `json:"took,omitempty"`
	// Claimed is when that takeover succeeded (FormatGuard).
	Claimed time.Time `json:"claimed,omitzero"`

	Notify NotifyFailure `json:"notify,omitzero"`
	// RouteFailure is why a VRRP speaker could not add a route, or use its gateway, as the holder (FormatRoutes).
	RouteFailure string `json:"route_failure,omitempty"`
	// Cleaned is set by a cleanup. The node then forgets its past failures.
	Cleaned bool `json:"cleaned,omitempty"`
}

// NotifyFailure is a VRRP notify command that has failed.
type NotifyFailure struct {
	Text     string `json:"text"`
	AsMaster bool   `json:"as_master,omitempty"`
}

// Claim returns what m has reported about a virtual IP.
func (m *Member) Claim(id string) ClaimReport { return claimReport.Get(m, id) }

// CannotClaim is Claim(id).Unfit.
func (m *Member) CannotClaim(id string) bool { return cannotClaimReport.Has(m, id) }

// WithClaims returns the virtual IPs about which m has reported.
func (m *Member) WithClaims() (ids []string) {
	return claimReport.keys(m)
}

// SetClaims returns the commands after which m has made these reports and no others.
func (m *Member) SetClaims(reports map[string]ClaimReport) []Command {
	values, unfit := map[string]ClaimReport{}, map[string]bool{}
	for id, r := range reports {
		if r != (ClaimReport{}) {
			values[id] = r
		}
		unfit[id] = r.Unfit
	}
	return append(claimReport.replace(m, values), cannotClaimReport.replace(m, unfit)...)
}

// ClaimedAddresses returns the virtual IPs that have a claim command.
func (a *Agreed) ClaimedAddresses() []string { return a.claimed }

func (a *agreement) findClaims() {
	if a.format < FormatClaims {
		return
	}
	for _, ip := range a.config.VirtualIPs() {
		if ip.Claimed && a.ServiceOf(ip.ID) != nil {
			a.claimed = append(a.claimed, ip.ID)
		}
	}
}

// Undelivered reports whether a primitive is a virtual IP that a node has yet to claim.
func (s *State) Undelivered(id, node string) bool {
	return slices.Contains(s.Agreed().claimed, id) && (s.Member(node) == nil || !s.Member(node).Claim(id).Delivered)
}

// AwaitsClaim reports whether a virtual IP is delivered to none of the nodes that serve it.
func (s *State) AwaitsClaim(id string) bool {
	return slices.Contains(s.Agreed().claimed, id) &&
		!slices.ContainsFunc(s.Facts.Service(s.Agreed().ServiceOf(id)).On, func(node string) bool { return !s.Undelivered(id, node) })
}

func (c *Config) usesClaims() bool {
	return slices.ContainsFunc(c.VirtualIPs(), func(ip VirtualIP) bool {
		return ip.Claimed || ip.VRRP && !c.MayHaveAddress(c.FindResource(ip.ID))
	})
}

// MayHaveAddress reports whether a virtual IP has the parameter address on any node.
func (c *Config) MayHaveAddress(r *Resource) bool {
	sets := r.Params
	if i := slices.IndexFunc(c.Templates, func(t Resource) bool { return t.ID == r.Template }); i >= 0 {
		sets = slices.Concat(sets, c.Templates[i].Params)
	}
	return slices.ContainsFunc(sets, func(s AttrSet) bool {
		return s.Ref != "" || slices.ContainsFunc(s.Pairs, func(p NVPair) bool { return p.Name == "address" || p.Name == "" })
	})
}

// cleanUpClaims has the nodes forget the failed commands of a service ("": all), and of its virtual IPs.
func (a *applier) cleanUpClaims(resource string) {
	if a.s.FormatInUse() < FormatClaims {
		return
	}
	v := a.s.Agreed().ServiceOf(resource)
	isOfService := func(id string) bool { return v != nil && a.s.Agreed().ServiceOf(id) == v }
	for _, ip := range a.s.Config.VirtualIPs() {
		if resource != "" && !isOfService(ip.ID) && !isOfService(ip.Serves) {
			continue
		}
		for _, m := range a.s.Members {
			if r := m.Claim(ip.ID); r.Failure != "" || r.Notify.Text != "" || r.RouteFailure != "" {
				r.Cleaned = true
				a.member(m.Name).setAttribute(claimReport.Name(ip.ID), claimReport.Encode(r))
			}
		}
	}
}

// claimChanged fails a drill whose new holder cannot claim its address, and reverses its move.
func (t *tracker) claimChanged(m *Member, c *AttributeChange) {
	id, is := claimReport.Key(c.Name)
	d := t.s.OpenDrill()
	if !is || d == nil || !slices.Contains(t.s.Agreed().claimed, id) || !d.Concerns(t.s.Agreed().ServiceOf(id).ID) {
		return
	}
	if r := m.Claim(id); r.Holds && r.Unfit {
		if t.endDrill(m.Name + " could not claim " + id + ": " + r.Failure); !d.VRRP && !d.Fence {
			_ = t.move(&Move{Resource: d.Service, Node: d.From}) // refused only if one of the two is gone
		}
	}
}
