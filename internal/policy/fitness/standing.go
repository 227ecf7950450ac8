package fitness

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
	"linuxha/internal/policy/traffic"
)

// maxCompared bounds the peers with which a node exchanges its results.
const maxCompared = 8

// standing returns how well a node would serve v by the state, at its own address.
func (t *Table) standing(v *cluster.Service, m *cluster.Member) (x traffic.Standing) {
	for _, id := range v.Parts {
		instance := cluster.InstanceOn(t.s, m, id)
		x.Stopped = x.Stopped || !instance.Runs()
		x.Down = x.Down || instance.PassesNoPage()
		gap, differs := t.files[place{id, m.Name}]
		x.Outdated = x.Outdated || differs && !gap.deleted // a deployment deletes files host by host
		x.Newcomer = x.Newcomer || gap.newcomer
		x.Failing = append(x.Failing, t.failingChecks(m, id)...)
	}
	x.Closed, x.Pinned = t.closedChecks(v, m)
	return x
}

// asHolder adds what m would lack as the holder of a virtual IP.
func (t *Table) asHolder(x traffic.Standing, m *cluster.Member, address string) traffic.Standing {
	x.CutOff = t.s.LostItsClients(m, address) || m.CannotClaim(address)
	x.Doubtful = m.Claim(address).Unverified != ""
	return x
}

func (t *Table) checksOf(id string) []cluster.Check {
	return t.s.Config.ChecksOf(t.s.Config.FindResource(id))
}

// failingChecks returns their keys. A finding without details stands for all checks.
func (t *Table) failingChecks(m *cluster.Member, id string) (keys []string) {
	if !t.s.Finding(m, id).Withdrawn() {
		return nil
	}
	for _, c := range t.checksOf(id) {
		if key := cluster.CheckKey(c); cluster.CheckFinding(t.s, m, id, key).Withdrawn() {
			keys = append(keys, key)
		}
	}
	if keys == nil { // it still runs a former check
		return []string{id}
	}
	return keys
}

// closedChecks returns Standing.Closed and Standing.Pinned.
func (t *Table) closedChecks(v *cluster.Service, m *cluster.Member) (keys []string, pinned bool) {
	diverts := false
	for _, e := range t.s.Agreed().EndpointsOf(v) {
		if e.HealthPort || e.Served != v {
			continue
		}
		r := portprobe.At(t.s, e, m)
		diverts = diverts || r.Diverts
		for _, port := range r.ClosedPorts {
			keys = append(keys, t.checksOfPort(v, port)...)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), !diverts
}

// checksOfPort returns their keys. A port without any counts like one check.
func (t *Table) checksOfPort(v *cluster.Service, port uint16) (keys []string) {
	for _, id := range v.Parts {
		for _, c := range t.checksOf(id) {
			if cluster.CheckPort(c) == port {
				keys = append(keys, cluster.CheckKey(c))
			}
		}
	}
	if keys == nil {
		return []string{fmt.Sprint("port ", port)}
	}
	return keys
}

// Yields reports whether the clients of a clone should leave a node for a better one. The node's own
// verdict goes first, because the state does not show in which order the checks have failed.
func (t *Table) Yields(v *cluster.Service, address string, m *cluster.Member) bool {
	for _, id := range v.Parts {
		if r := cluster.ReportedChecks(t.s, m, id); r.Keeps || r.Yields {
			return r.Yields
		}
	}
	if !t.Faults(v, m.Name).only(Check, Probe, Files).Unfit() {
		return false
	}
	own := t.standing(v, m)
	isBetter := func(other cluster.Member) bool {
		return other.State == cluster.NodeOnline && traffic.Better(t.asHolder(t.standing(v, &other), &other, address), own)
	}
	return own.Stopped && own.Down || slices.ContainsFunc(t.s.Members, isBetter)
}

// Ties reports whether a clone's instance fails a check, but runs and does not yield.
func (t *Table) Ties(v *cluster.Service, address string, m *cluster.Member) bool {
	return t.s.Withdrawn(m, v.Parts) && !t.standing(v, m).Stopped && !t.Yields(v, address, m)
}

// Diversion returns why a load balancer should send the clients of a clone to other nodes, or "".
func (t *Table) Diversion(v *cluster.Service, node string) string {
	m := t.s.Member(node)
	if !v.IsPlainClone() || m == nil || !t.Yields(v, "", m) {
		return ""
	}
	return cmp.Or(t.Faults(v, node).only(Check, Probe, Files).Reason(), "another node is better")
}

// Fronts returns the virtual IPs by which the cluster steers clients among the instances of v, and ""
// if a health port does. Without any, nodes do not compare their results.
func (t *Table) Fronts(v *cluster.Service) (addresses []string) {
	isCheckedAddress := v.VRRP && len(t.checksOf(v.ID)) > 0
	if !v.IsPlainClone() && !isCheckedAddress {
		return nil
	}
	for _, id := range t.s.Config.HealthPorts() {
		if t.s.Agreed().ServiceOf(id) == v {
			addresses = []string{""}
		}
	}
	return append(addresses, t.addresses[v]...)
}

// Surroundings returns those of a node's comparison. The caller adds which peers are reachable.
func (t *Table) Surroundings(v *cluster.Service, node string) traffic.Surroundings {
	around := traffic.Surroundings{Node: node, Addresses: t.Fronts(v)}
	for _, m := range t.comparedPeers(v, node) {
		around.Peers = append(around.Peers, traffic.Peer{Name: m.Name})
	}
	standings := map[string]traffic.Standing{} // speakers ask at each turn, and a healthy node only about itself
	around.Reported = func(node, address string) traffic.Standing {
		m := t.s.Member(node)
		if m == nil {
			return traffic.Standing{}
		}
		if _, known := standings[node]; !known {
			standings[node] = t.standing(v, m)
		}
		return t.asHolder(standings[node], m, address)
	}
	return around
}

// comparedPeers prefers those that are likely to be better.
func (t *Table) comparedPeers(v *cluster.Service, node string) []*cluster.Member {
	var serving, others []*cluster.Member
	for i := range t.s.Members {
		switch m := &t.s.Members[i]; {
		case m.Name == node || m.Off() || t.s.IsWitness(m) || len(serving) == maxCompared:
		case t.s.ServesAll(m, v.Parts):
			serving = append(serving, m)
		default:
			others = append(others, m)
		}
	}
	peers := append(serving, others...)
	return peers[:min(len(peers), maxCompared)]
}

// FailsEverywhere reports whether another instance of a stateless primitive serves without passing a
// check, and none passes it. A start need not wait for that check.
func FailsEverywhere(s *cluster.State, node, id, key string) bool {
	servesInPart := func(m cluster.Member) bool {
		return m.Name != node && m.State == cluster.NodeOnline && cluster.ServesInPart(s, &m, id)
	}
	return s.Agreed().Stateless(id) && slices.ContainsFunc(s.Members, servesInPart) && !cluster.PassesElsewhere(s, node, id, key)
}
