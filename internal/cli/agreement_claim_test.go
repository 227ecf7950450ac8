package cli

import "linuxha/internal/cluster"

// claim adds a claimed address, whose holder reports r.
func (w *world) claim(r cluster.ClaimReport) {
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "192.0.2.1", claim = "/bin/claim" }
}`)
	r.Holds = true
	holder := w.state.ActiveOn(w.state.Config.FindResource("ip"))[0]
	for _, c := range w.state.Member(holder).SetClaims(map[string]cluster.ClaimReport{"ip": r}) {
		w.apply(c)
	}
}
