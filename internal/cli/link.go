package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newLink() *cobra.Command {
	cmd := &cobra.Command{Use: "link", Short: "Show, add, change and remove the networks between the nodes"}
	cmd.AddCommand(newLinkList(), newLinkAdd(), newLinkChange(), newLinkRemove())
	return cmd
}

// linkEnd is one node's end of one link.
type linkEnd struct {
	Link    int      `json:"link"` // counted from 1
	Node    string   `json:"node"`
	Address string   `json:"address"`
	State   string   `json:"state"` // up, partial, down; unknown: the node does not answer
	Up      []string `json:"up"`    // peers that it hears there, and that hear it
	Down    []string `json:"down"`
	Loss    float64  `json:"loss"` // of heartbeats, from the worst peer that is up: 0 to 1
}

func linkEnds(hosts []client.HostView) []linkEnd {
	ends := []linkEnd{}
	for _, h := range hosts {
		for k, address := range h.Addresses {
			e := linkEnd{Link: k + 1, Node: h.Node, Address: address, State: "up", Up: []string{}, Down: []string{}}
			for _, peer := range hosts {
				switch {
				case h.Error != nil || !h.Watches(&peer) || k >= len(peer.Addresses):
				case h.Up(peer.Node, k):
					links := h.Hears[peer.Node]
					e.Up, e.Loss = append(e.Up, peer.Node), max(e.Loss, links[slices.IndexFunc(links, func(l client.Link) bool { return l.Link == k })].Loss)
				default:
					e.Down = append(e.Down, peer.Node)
				}
			}
			switch {
			case h.Error != nil:
				e.State = "unknown"
			case len(e.Down) > 0 && len(e.Up) > 0:
				e.State = "partial"
			case len(e.Down) > 0:
				e.State = "down"
			}
			ends = append(ends, e)
		}
	}
	slices.SortStableFunc(ends, func(a, b linkEnd) int { return a.Link - b.Link })
	return ends
}

func newLinkList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "Show each node's address and connectivity on each link", Example: "  ha link list", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return showLinks(cmd, *asJSON) }
	return cmd
}

func showLinks(cmd *cobra.Command, asJSON bool) error {
	hosts, err := connect().Hosts(cmd.Context())
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if asJSON {
		return printJSON(out, linkEnds(hosts))
	}
	t, st := &table{}, styleOf(out)
	t.add(st.bold("LINK"), st.bold("NODE"), st.bold("ADDRESS"), st.bold("STATE"), st.bold("LOSS"), st.bold("CANNOT REACH"))
	for _, e := range linkEnds(hosts) {
		paint, loss := st.bad, ""
		if e.State == "up" {
			paint = st.good
		}
		if len(e.Up) > 0 {
			loss = fmt.Sprintf("%.0f%%", 100*e.Loss)
		}
		t.add(strconv.Itoa(e.Link), e.Node, e.Address, paint(e.State), loss, strings.Join(e.Down, ", "))
	}
	t.print(out)
	for _, h := range hosts {
		if h.Error != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", h.Error)
		}
	}
	return nil
}

const addressesHelp = `Give a network, in which each node uses its own address, or addresses as NODE=ADDRESS. The hosts
must already have these addresses. The exit code is 3 if the link is configured but some nodes
cannot reach each other on it.`

func newLinkAdd() *cobra.Command {
	return relinkCommand(&cobra.Command{
		Use: "add NETWORK | NODE=ADDRESS...", Short: "Add a link to the running cluster", Args: cobra.MinimumNArgs(1),
		Long:    "Add a link, or extend an existing link to nodes that lack it.\n" + addressesHelp,
		Example: "  ha link add 10.0.2.0/24\n  ha link add alpha=10.0.2.1 beta=10.0.2.2 gamma=10.8.2.3",
	}, func(ctx context.Context, hosts []client.HostView, args []string) (*relinking, error) {
		given, err := addressesByNode(hosts, args)
		if err != nil {
			return nil, err
		}
		next := math.MaxInt
		for _, h := range hosts {
			if given[h.Node] != "" {
				next = min(next, len(h.Addresses))
			}
		}
		return readdress(ctx, hosts, next, given, true)
	})
}

func newLinkChange() *cobra.Command {
	return relinkCommand(&cobra.Command{
		Use: "change LINK NETWORK | NODE=ADDRESS...", Short: "Change the addresses of nodes on a link", Args: cobra.MinimumNArgs(2),
		Long: "Change the addresses of some or all nodes on a link. To change the only link, add the new one and remove the old one.\n" +
			"If a host has already lost its address, and with it quorum, run this on that host; it then needs no other link.\n" + addressesHelp,
		Example: "  ha link change 2 10.0.3.0/24\n  ha link change 1 beta=10.0.1.22",
	}, func(ctx context.Context, hosts []client.HostView, args []string) (*relinking, error) {
		k, _, err := linkNumbered(hosts, args[0])
		if err != nil {
			return nil, err
		}
		given, err := addressesByNode(hosts, args[1:])
		if err != nil {
			return nil, err
		}
		return readdress(ctx, hosts, k, given, false)
	})
}

func newLinkRemove() *cobra.Command {
	return relinkCommand(&cobra.Command{
		Use: "remove LINK", Short: "Remove a link from the running cluster", Args: cobra.ExactArgs(1),
		Long:    "Remove a link from the running cluster. The last link takes over its number.",
		Example: "  ha link remove 2",
	}, func(_ context.Context, hosts []client.HostView, args []string) (*relinking, error) {
		k, last, err := linkNumbered(hosts, args[0])
		if err != nil {
			return nil, err
		}
		if last == 0 {
			return nil, usage("this is the only link: first add another one with 'ha link add'")
		}
		// Two nodes hear each other only under the same number. So the last link first gets
		// both numbers on all nodes, and then loses its old one.
		var double, drop []linkStep
		for _, h := range hosts {
			if len(h.Addresses) <= last {
				continue
			}
			both := slices.Clone(h.Addresses)
			if both[k] = both[last]; both[k] != h.Addresses[k] {
				double = append(double, linkStep{h.Node, h.Addresses, both})
			}
			drop = append(drop, linkStep{h.Node, both, both[:last]})
		}
		if len(double) > 0 && slices.ContainsFunc(hosts, func(h client.HostView) bool { return k < len(h.Addresses) && len(h.Addresses) <= last }) {
			return nil, fmt.Errorf("a node lacks link %d, which would replace link %d: first add it with 'ha link add'", last+1, k+1)
		}
		if len(double) == 0 {
			k = last
		}
		return &relinking{steps: append(double, drop...), link: k, removes: true}, nil
	})
}

// linkNumbered returns the link that people mean by a number, and the last one, counted from 0.
func linkNumbered(hosts []client.HostView, number string) (k, last int, err error) {
	for _, h := range hosts {
		last = max(last, len(h.Addresses)-1)
	}
	if k, err = strconv.Atoi(number); err != nil || k < 1 || k > last+1 {
		return 0, 0, usage("there is no link %q; 'ha link list' shows links 1 to %d", number, last+1)
	}
	return k - 1, last, nil
}

// addressesByNode reads NODE=ADDRESS, and a network for the nodes that are not named.
func addressesByNode(hosts []client.HostView, args []string) (map[string]string, error) {
	given, known := map[string]string{}, &client.Status{}
	for _, h := range hosts {
		known.Nodes = append(known.Nodes, client.Node{Name: h.Node})
	}
	for _, arg := range args {
		node, address, _ := strings.Cut(arg, "=")
		if _, err := netip.ParsePrefix(arg); err == nil {
			node, address = "", arg
		} else if address == "" {
			return nil, usage("%q is neither a network such as 10.0.2.0/24 nor NODE=ADDRESS", arg)
		} else if err := findNode(known, node); err != nil {
			return nil, err
		}
		if given[node] != "" {
			return nil, usage("%s and %s are for the same node: one command sets one link", given[node], address)
		}
		given[node] = address
	}
	for _, h := range hosts {
		given[h.Node] = cmp.Or(given[h.Node], given[""])
	}
	return given, nil
}
