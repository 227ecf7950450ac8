package status

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// Question is what a load balancer asks the answering node about a resource, group or clone.
type Question struct {
	Resource string
	Role     string  // promoted, unpromoted, or "" for either
	MaxLag   *uint64 // of a database's replica, in bytes
	// Relative accepts an instance of a clone that fails a check, unless another one is better.
	Relative bool
}

// Answer says whether a load balancer should send clients to the answering node.
type Answer struct {
	OK   bool
	Text string
	// Provisional: it is no, but perhaps only because the daemon or the leader has just changed.
	Provisional bool
}

// Here answers for the API and for health ports. It does not ask for quorum: the survivor of two
// nodes serves while it fences the other, and a node that has to stop says no when it has.
func (v *View) Here(q Question) Answer {
	where := strings.TrimSpace(q.Role + " here")
	if r := v.Resource(q.Resource); r == nil || !RunsOn(r, v.Node, q.Role) && !(q.Relative && v.answersHere(r)) {
		return Answer{Text: q.Resource + " does not run " + where, Provisional: v.startsUp()}
	}
	why := cmp.Or(v.gated(q.Resource), v.Unserved(q.Resource, v.Node, q.Role))
	lagIsUnknown := false
	if d := v.Database(q.Resource); why == "" && d != nil && q.MaxLag != nil {
		why, lagIsUnknown = v.lagsBeyond(d, v.Node, *q.MaxLag)
	}
	if service := v.State.Agreed().ServiceOf(q.Resource); why == "" && v.Current() && service != nil && v.mayDivert(service) {
		why = fitness.In(v.State).Diversion(service, v.Node)
	}
	if why == "" {
		return Answer{OK: true, Text: q.Resource + " runs " + where}
	}
	return Answer{Text: q.Resource + " runs " + where + ", but " + why, Provisional: v.startsUp() || lagIsUnknown && !v.outdated()}
}

// answersHere reports whether all of r works on this node, or only fails checks without yielding.
func (v *View) answersHere(r *client.Resource) bool {
	if len(r.Members) > 0 {
		return !slices.ContainsFunc(r.Members, func(m client.Resource) bool { return !v.answersHere(&m) })
	}
	failsChecksHere := func(i client.Instance) bool { return i.Node == v.Node && Describe(i).FailsChecks() }
	if !slices.ContainsFunc(r.On, failsChecksHere) || !v.State.Agreed().ServiceOf(r.ID).IsPlainClone() {
		return RunsOn(r, v.Node, "")
	}
	report := cluster.ReportedChecks(v.State, v.State.Member(v.Node), r.ID)
	return report.Results != nil && !report.Silent && !report.Yields
}

// mayDivert saves most checks the fitness table, whose cost grows with the configuration.
func (v *View) mayDivert(service *cluster.Service) bool {
	fails := v.State.Withdrawn(v.State.Member(v.Node), service.Parts)
	return service.IsPlainClone() && (fails || len(v.State.Config.Files) > 0 || len(v.State.Agreed().EndpointsOf(service)) > 0)
}

// startsUp reports whether the answering daemon does not yet know what its predecessor knew.
func (v *View) startsUp() bool {
	return v.Local.Incarnation.Boot == "" || v.Rejoining()
}

// SizeSyntax describes what ParseSize accepts.
const SizeSyntax = "a number of bytes, or a size such as 512kB, 1MB or 2GB"

// ParseSize reads a size in PostgreSQL's units, which are powers of 1024.
func ParseSize(text string) (bytes uint64, ok bool) {
	text = strings.ToUpper(text)
	digits := strings.TrimRight(text, "KMGTB")
	shift, known := map[string]int{"": 0, "B": 0, "KB": 10, "MB": 20, "GB": 30, "TB": 40}[text[len(digits):]]
	n, err := strconv.ParseUint(digits, 10, 64)
	return n << shift, known && err == nil && n <= math.MaxUint64>>shift
}
