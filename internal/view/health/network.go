package health

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
)

var listLinks = command("ha link list")

func findBlockedTCP(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		peer := f.Peer(m.Name)
		return when(peer.Blocked, problem{
			text: fmt.Sprintf("%s is unreachable from %s: %s", m.Name, f.Node, peer.Reason),
			hint: "allow the cluster's port for TCP as well as UDP in the firewalls of both nodes, and check the MTU between them",
		})
	})
}

func findIsolation(f *facts) []problem {
	return when(f.Local.Isolated, problem{
		object: f.Node, text: f.Node + " does not reach the clients' network (no carrier, or the gateway does not answer), so it lets its peer fence first",
		hint: "check the cable and the switch port of " + f.Node,
	})
}

func vanishedRoute(node, effect string) problem {
	return problem{
		object: node, text: node + " has lost its default route: " + effect,
		hint: "restore the route on " + node + `; if it is not needed, set gateway = "none" in the parameters of the virtual IP`,
	}
}

func findVanishedRoutes(h *Host) []problem {
	return when(h.Unrouted, vanishedRoute(h.Node, "it cannot answer clients in other networks, and knows no node that can"))
}

func findSilentHolders(h *Host) []problem {
	var found, ids []string
	for _, x := range h.SilentHolders {
		found, ids = append(found, x.Address+" on "+x.Interface), append(ids, x.Resource)
	}
	return when(found != nil, problem{
		resources: ids,
		text:      fmt.Sprintf("%s gets no answer from the virtual IP %s, although another node holds it", h.Node, firstFew(found)),
		hint:      "check the cable, switch port and VLAN of both nodes; if the holder's link is the dead one, put it in standby",
	})
}

// findLinksDown reports links that do not work between this node and others that it still reaches.
// Nothing moves for that, though clients may use the same cable.
func findLinksDown(f *facts) (out []problem) {
	self := f.Member(f.Node)
	if self == nil || f.Local.Age <= f.State.Config.Detection.Resolve().DeadTime { // a new daemon hears its links one by one
		return nil
	}
	for link := range self.Addresses {
		var silent []string
		for _, n := range f.Nodes {
			// A link on which no heartbeat has ever arrived has no entry.
			up := slices.ContainsFunc(n.Links, func(l client.Link) bool { return l.Link == link && l.Up })
			if n.State == "online" && n.Reachable && len(n.Links) > 0 && link < len(n.Addresses) && !up {
				silent = append(silent, fmt.Sprintf("%s (%s)", n.Name, n.Addresses[link]))
			}
		}
		if len(silent) > 0 {
			out = append(out, problem{
				object: fmt.Sprint("link ", link+1), fix: listLinks,
				text: fmt.Sprintf("link %d does not work between %s and %s: clients on that network may not reach services", link+1, f.Node, strings.Join(silent, ", ")),
				hint: "check the cable, switch and firewall, or repeat an interrupted 'ha link change'; 'ha node standby NODE' moves services away; a virtual IP without a balancer moves automatically only if the node loses the carrier or its gateway",
			})
		}
	}
	return out
}

// findFewLinks names the nodes that a failure cuts off which others survive. A witness runs
// nothing, and is often far away.
func findFewLinks(f *facts) []problem {
	most := 0
	for _, n := range f.Nodes {
		most = max(most, len(n.Addresses))
	}
	return f.eachNode(func(m *cluster.Member, n *client.Node) []problem {
		return when(len(m.Links) > 0 && len(m.Links) < most && !n.Witness, problem{
			text: fmt.Sprintf("%s uses %d of %d links: it may be fenced after a link failure that other nodes survive", m.Name, len(m.Links), most),
			hint: "connect it to the other networks, then run for each: ha link add " + m.Name + "=ADDRESS; if 'ha link add' or 'ha link remove' was interrupted, repeat it", fix: listLinks,
		})
	})
}

func findDoubleLinks(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) (out []problem) {
		for k, address := range m.Links {
			if first := slices.Index(m.Links, address); first < k {
				out = append(out, problem{
					text: fmt.Sprintf("links %d and %d of %s are identical: the removal of a link is not finished", first+1, k+1, m.Name),
					hint: fmt.Sprintf("if that command was interrupted, repeat it: ha link remove %d", first+1),
				})
			}
		}
		return out
	})
}
