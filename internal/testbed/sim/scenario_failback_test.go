package sim

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestAnAddressFailsBackOnceItsInstanceHasStarted(t *testing.T) {
	for nodes, score := range map[int]string{2: cluster.Infinity, 3: "5000"} {
		perhaps(t, site(nodes), 3, func(s *stage) {
			config := s.shape.config()
			config.FindResource(addressName).Params = attributes("vip-params", "address", "10.0.0.9/24", cluster.ServesParam, "w")
			config.Locations = []cluster.Location{{ID: "home", Resource: addressName, Node: "n1", Score: score}}
			s.wish(1, apply(config))
			s.pass(15)
			s.wish(1, standby("n1"))
			s.pass(10)
			s.wish(1, online("n1"))
			s.await(30, "the address leaves its holder", func() bool { return !s.has(2, addressName) && !s.has(nodes, addressName) })
			if state := s.agreedState(); !state.ServesAll(state.Member("n1"), []string{siteName}) {
				t.Errorf("%d nodes: the address has stopped before the site has started on n1", nodes)
			}
			s.await(5, "n1 serves", s.servesSite(1))
			s.wish(1, apply(s.shape.config()))
		})
	}
}
