package balance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// host follows the same steps as the rules of package nft.
type host struct {
	Node
	runs  bool
	table Table
	flows map[int]bool // it keeps closed connections too
}

type site map[string]*host

func (s site) nodes() (nodes []Node) {
	for _, h := range s {
		if h.runs {
			nodes = append(nodes, h.Node)
		}
	}
	return nodes
}

// deliver returns the host that takes a packet.
func (s site) deliver(t *testing.T, holder string, flow int, syn bool) string {
	bucket := flow % Buckets
	h := s[s[holder].table[bucket].First]
	for hops := 0; !(syn && h.Accepts && h.runs || !syn && h.flows[flow]); hops++ {
		if hops > len(s) {
			t.Fatalf("flow %d loops", flow)
		}
		delete(h.flows, flow)
		if h.table[bucket].Next == "" {
			h = s[h.table[bucket].Owner]
			break
		}
		h = s[h.table[bucket].Next]
	}
	h.flows[flow] = true
	return h.Name
}

// Instances start, drain, return and stop, the address moves, and clients reuse their ports. The
// other nodes learn late who accepts connections.
func TestConnectionsStayWithTheirNode(t *testing.T) {
	for seed := range uint64(20) {
		random, s, open := rand.New(rand.NewPCG(seed, 0)), site{}, map[int]string{}
		var names []string
		for i := range 2 + random.IntN(5) {
			name := fmt.Sprint("node", seed, i)
			names, s[name] = append(names, name), &host{Node: Node{name, true}, runs: true, flows: map[int]bool{}}
		}
		pick := func() *host { return s[names[random.IntN(len(names))]] }
		learn := func(names ...string) {
			for _, name := range names {
				s[name].table = NewTable(name, s.nodes())
			}
		}
		learn(names...)
		for range 40 {
			switch h := pick(); {
			case random.IntN(3) > 0:
				h.Accepts = !h.Accepts
				learn(h.Name, pick().Name)
			case !h.runs || len(s.nodes()) > 1:
				h.runs, h.flows = !h.runs, map[int]bool{}
				for flow, owner := range open {
					if owner == h.Name {
						delete(open, flow)
					}
				}
				learn(names...)
			}
			accepted := slices.ContainsFunc(s.nodes(), func(n Node) bool { return n.Accepts })
			for range 200 {
				flow := random.IntN(500)
				if owner := open[flow]; owner == "" && accepted {
					if open[flow] = s.deliver(t, pick().Name, flow, true); !s[open[flow]].Accepts {
						t.Fatalf("seed %d: %s got a connection while it drains", seed, open[flow])
					}
				} else if owner != "" {
					if got := s.deliver(t, pick().Name, flow, false); got != owner {
						t.Fatalf("seed %d: a packet of flow %d on %s reached %s", seed, flow, owner, got)
					}
					if random.IntN(4) == 0 {
						delete(open, flow)
					}
				}
			}
		}
	}
}

func TestShares(t *testing.T) {
	for _, accepts := range [][3]bool{{true, true, true}, {true, false, true}, {false, false, false}} {
		nodes := []Node{{"alpha", accepts[0]}, {"beta", accepts[1]}, {"gamma", accepts[2]}}
		serving := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return !n.Accepts && accepts[0] })
		shares := Shares(nodes)
		for _, n := range serving {
			if off := shares[n.Name] - 100/len(serving); len(shares) != len(serving) || max(off, -off) > 7 {
				t.Errorf("%v have the shares %v", nodes, shares)
			}
		}
	}
}
