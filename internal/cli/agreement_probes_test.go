package cli

import (
	"net/netip"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

// closePort adds a balanced site, and lets the nodes probe it while the holder or a spare drops the probes.
func (w *world) closePort(onHolder bool) {
	w.add(balancedSite)
	e := portprobe.EndpointOf(w.state, "ip")
	closed := portprobe.Holder(w.state, e).Name
	if !onHolder {
		closed = map[bool]string{true: "beta", false: "gamma"}[closed == "gamma"]
	}
	probers := make([]portprobe.Prober, len(w.state.Members))
	for range 5 {
		for i, m := range w.state.Members {
			r := portprobe.Round{Endpoint: e, Source: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), Answers: map[portprobe.Probe]portprobe.Answer{}}
			probers[i].Node, r.Ask = m.Name, func(string) *portprobe.Host { return &portprobe.Host{Runs: true} }
			for _, p := range portprobe.Probes(w.state, e, m.Name) {
				if r.Answers[p] = portprobe.Accepted; p.Node == closed {
					r.Answers[p] = portprobe.NoAnswer
				}
			}
			for _, c := range probers[i].Record(w.state, r) {
				w.apply(cluster.Command{Attribute: &c})
			}
		}
	}
}
