package health

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// findExpiringCertificates reports each check once, with the nodes on which its certificate ends soon.
func findExpiringCertificates(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		r := f.State.Config.FindResource(p.ID)
		if r == nil {
			continue
		}
		for _, c := range f.State.Config.ChecksOf(r) {
			nodes, first := f.expiringOn(p.ID, c)
			if nodes == nil {
				continue
			}
			name := cluster.CheckName(c)
			out = append(out, problem{
				object: name + " of " + p.ID, resource: p.ID,
				text: fmt.Sprintf("the certificate of %s on %s expires on %s UTC", name, readiness.List(nodes), first.UTC().Format(time.DateTime)),
				hint: "renew it, and reload " + p.ID + " on every node",
			})
		}
	}
	return out
}

// expiringOn returns the online nodes on which a check's certificate is about to expire, and the earliest end.
// Afterwards the check fails, which is another problem.
func (f *facts) expiringOn(id string, c cluster.Check) (nodes []string, first time.Time) {
	if !c.UsesTLS() {
		return nil, first
	}
	for i := range f.State.Members {
		m := &f.State.Members[i]
		expires := cluster.Observed(m, id, c).Expires
		left := expires.Sub(f.Time)
		if m.State != cluster.NodeOnline || left <= 0 || left > cluster.CertificateWarning {
			continue
		}
		if nodes == nil || expires.Before(first) {
			first = expires
		}
		nodes = append(nodes, m.Name)
	}
	return nodes, first
}
