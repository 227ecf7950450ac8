package protect

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/portprobe"
	"linuxha/internal/view/readiness"
)

// Outcome is how far an applied proposal protects its unit.
type Outcome struct {
	Service  string // its name on screens and in commands
	Holder   string
	Backups  []string // that could take over
	Problem  string   // why the unit is not protected
	Warnings []string
	Pending  bool // more results are expected
	Claiming bool // a claim command is under way
	Failed   bool // a start or check has failed, so the cluster may never come to rest
}

// Judge requires one holder that answers at the virtual IP, and a fit backup.
func (p *Proposal) Judge(s *cluster.State) Outcome {
	s = s.WithConfig(s.Config) // a state from the API would make new services at each query, and they compare by identity
	if p.unserved {
		return p.judgeUnserved(s)
	}
	o := p.judge(s)
	o.Service = cluster.ServiceName(s, p.Service)
	p.judgeClaims(s, &o)
	p.judgeData(s, &o)
	for i := range s.Members {
		o.Failed = o.Failed || slices.ContainsFunc(p.Resources, func(id string) bool { return hasFailed(s, &s.Members[i], id) })
	}
	return o
}

// judgeUnserved is Judge for a service whose checks cannot pass yet. It requires only a holder of the address.
func (p *Proposal) judgeUnserved(s *cluster.State) Outcome {
	address := s.Agreed().ServiceOf(p.Address)
	if address == nil {
		return Outcome{}
	}
	holders := s.ActiveOn(s.Config.FindResource(p.Address))
	if address.VRRP { // its speaker is active on every node
		holders = slices.DeleteFunc(holders, func(node string) bool { return !s.Member(node).HoldsAddress(p.Address) })
	}
	if len(holders) != 1 {
		return Outcome{Problem: "the virtual IP does not have exactly one holder"}
	}
	return Outcome{Holder: holders[0]}
}

// judgeData waits for the backups' own inspections. Only those compare the owners of the files, for a
// server that starts as root.
func (p *Proposal) judgeData(s *cluster.State, o *Outcome) {
	for _, id := range p.Resources {
		if !cluster.InspectsStorage(s, id) || cluster.DataDirectories(s, id) == nil {
			continue
		}
		for _, node := range o.Backups {
			if r := cluster.StorageOn(s.Member(node), id); !r.Verified {
				o.Pending = true
				o.Warnings = append(o.Warnings, fmt.Sprintf("the data of %s is not verified on %s: %s; see 'ha ready'", id, node, cmp.Or(r.Unverified, "no result yet")))
			}
		}
	}
}

func hasFailed(s *cluster.State, m *cluster.Member, id string) bool {
	h := m.HistoryOf(id)
	return s.Finding(m, id).State == cluster.CheckFailed ||
		h != nil && slices.ContainsFunc(h.Operations, func(e cluster.HistoryEntry) bool { return e.Operation == "start" && e.Failed() })
}

func (p *Proposal) judge(s *cluster.State) (o Outcome) {
	service, address := s.Agreed().ServiceOf(p.Service), s.Agreed().ServiceOf(cmp.Or(p.Address, p.Service))
	if service == nil || address == nil {
		return Outcome{Problem: "its resources are not in the configuration"}
	}
	holders := s.Facts.Service(address).On
	switch {
	case len(holders) == 0 && p.Address == "":
		return Outcome{Problem: "it is healthy on no node"}
	case len(holders) == 0:
		return Outcome{Problem: "no node serves it at the virtual IP"}
	case len(holders) > 1 && p.Address != "":
		return Outcome{Problem: readiness.List(holders) + " hold the virtual IP at once; let IP protocol 112 (VRRP) pass between them on its network"}
	}
	o.Holder = holders[0]
	var unfit []string
	for i := range s.Members {
		m := &s.Members[i]
		if s.IsWitness(m) {
			continue
		}
		o.Pending = o.Pending || portprobe.Node(s, address, m.Name).Verdict == portprobe.Pending
		switch why := whyUnfit(s, m, service, address); {
		case m.Name != o.Holder && why == "":
			o.Backups = append(o.Backups, m.Name)
		case m.Name != o.Holder:
			unfit = append(unfit, fmt.Sprintf("%s could not take over: %s", m.Name, why))
		case why != "" && p.Address == "":
			o.Problem = fmt.Sprintf("%s cannot serve it: %s", m.Name, why)
		case why != "":
			o.Problem = fmt.Sprintf("%s holds the virtual IP, but cannot serve it: %s", m.Name, why)
		}
	}
	o.Warnings = slices.Clone(unfit)
	if p.unfenced != nil && p.Takeover == Fence {
		o.Warnings = append(o.Warnings, "the cluster cannot fence "+readiness.List(p.unfenced)+", so a failover after a crash waits for 'ha fence confirm'")
	}
	switch probed := portprobe.Address(s, p.Address); probed.Verdict {
	case portprobe.Closed:
		o.Problem = probed.Text + "; check the firewalls, and that the network lets an address move between hosts; a cloud network needs a working --claim"
		o.Problem += portprobe.QueryAdvice(probed)
	case portprobe.Pending:
		o.Pending = true
	}
	if o.Backups == nil {
		o.Problem = cmp.Or(o.Problem, cmp.Or(unfit...), "the cluster has no other node that could take over; add one with 'ha join'")
	}
	return o
}

func whyUnfit(s *cluster.State, m *cluster.Member, service, address *cluster.Service) string {
	if m.State != cluster.NodeOnline {
		return "it is not online"
	}
	for _, v := range []*cluster.Service{service, address} {
		if f := fitness.In(s).Of(v, m.Name); f.Unfit() {
			if f.Firewalled() {
				return f.Reason() + "; check its firewall"
			}
			return f.Reason()
		}
		if v.Stateless && !s.ServesAll(m, v.Parts) {
			return v.Parts[0] + " does not run there"
		}
	}
	return ""
}
