package cli_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The printed command gives a node all links of the member, numbered as there, and says
// what is missing.
func TestJoinWithoutLinks(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 4, Links: 2})
	first := &host{t, l, "host1"}
	first.run("init", "--name", "web", "--link", "fd00:77:0:2::1", "--link", "10.77.1.1", "--daemon")
	join := func(on string, exit int, words string) {
		t.Helper()
		args := strings.Fields(first.run("token"))[1:]
		args[1] = "10.77.1.1" // by whichever link
		(&host{t, l, on}).screen(exit, words, append(args, "--daemon")...)
	}
	swapped := append(strings.Fields(first.run("token"))[1:], "--link", "10.77.1.2", "--link", "fd00:77:0:2::2")
	(&host{t, l, "host2"}).screen(2, "10.77.1.2 is given as link 1, but its network is link 2|(fd00:77:0:2::1, 10.77.1.1)", swapped...)
	join("host2", 0, "(links: fd00:77:0:2::2, 10.77.1.2)")
	labtest.Output(t, l, "host3", "ip", "address", "del", "10.77.1.3/24", "dev", "link1")
	labtest.Output(t, l, "host3", "ip", "route", "add", "10.77.1.1", "dev", "link1")
	join("host3", 0, "no address in the network of 10.77.1.1, which is link 2|--link|(links: fd00:77:0:2::3)")
	labtest.Output(t, l, "host4", "ip", "address", "del", "fd00:77:0:2::4/64", "dev", "link2")
	join("host4", 1, "no address in the network of fd00:77:0:2::1, which is link 1|--link")
	labtest.Output(t, l, "host4", "test", "!", "-e", "/etc/ha/node.json")

	first.await("three nodes hear each other on the links that they have", func(s *client.Status) bool {
		up := func(name string) (n int) {
			i := slices.IndexFunc(s.Nodes, func(n client.Node) bool { return n.Name == name })
			if i < 0 || s.Nodes[i].State != "online" {
				return 0
			}
			for _, link := range s.Nodes[i].Links {
				if link.Up {
					n++
				}
			}
			return n
		}
		return len(s.Nodes) == 3 && up("host2") == 2 && up("host3") == 1
	})
	first.screen(0, "host3 uses 1 of 2 links|ha link add host3=", "status")
	labtest.Output(t, l, "host3", "ip", "address", "add", "10.77.1.3/24", "dev", "link1")
	first.say(0, "[1/1] the daemon of host3", "link add -y 10.77.1.0/24")
}

// A node joins over TCP, but comes online only when its heartbeats pass too.
func TestJoinWaitsForTheNode(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "nft")
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	first, second, third := &host{t, l, "host1"}, &host{t, l, "host2"}, &host{t, l, "host3"}
	first.run("init", "--name", "web", "--link", "10.77.1.1", "--daemon")
	join := func() []string { return append(strings.Fields(first.run("token"))[1:], "--daemon") }

	if text := second.screen(0, "host2 has joined", join()...); strings.Contains(text, "warning") {
		t.Error("a healthy join warns")
	}
	second.run("is", "host2", "online")

	labtest.Output(t, l, "host3", "nft", "table inet firewall { chain input { type filter hook input priority 0; udp dport 694 drop; }; }")
	third.screen(0, "host3 is not online after 10s|(694 by default) for UDP and TCP|host3 has joined", join()...)
	labtest.Output(t, l, "host3", "nft", "delete table inet firewall")
	first.run("wait", "host3", "online")
}
