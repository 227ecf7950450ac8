package cli

import (
	"net/netip"

	"linuxha/internal/cluster"
	"linuxha/internal/reach"
)

// closePort adds a balanced site, and lets the nodes probe it while the holder or a spare drops the probes.
func (w *world) closePort(onHolder bool) {
	w.add(balancedSite)
	e := reach.EndpointOf(w.state, "ip")
	closed := reach.Holder(w.state, e).Name
	if !onHolder {
		closed = map[bool]string{true: "beta", false: "gamma"}[closed == "gamma"]
	}
	probers := make([]reach.Prober, len(w.state.Members))
	for range 5 {
		for i, m := range w.state.Members {
			r := reach.Round{Endpoint: e, Source: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), Answers: map[reach.Probe]reach.Answer{}}
			probers[i].Node, r.Ask = m.Name, func(string) *reach.Host { return &reach.Host{Runs: true} }
			for _, p := range reach.Probes(w.state, e, m.Name) {
				if r.Answers[p] = reach.Accepted; p.Node == closed {
					r.Answers[p] = reach.NoAnswer
				}
			}
			for _, c := range probers[i].Record(w.state, r) {
				w.apply(cluster.Command{Attribute: &c})
			}
		}
	}
}
