package faults

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/testbed/lab"
)

// HealthPortNumber is the port that Service.Protect must configure for the takeover HealthPort.
const HealthPortNumber = "62500"

// balancer is HAProxy on the client's host, in place of the virtual IP. It prefers the nodes in
// their order, so that one of them is the serving node.
const balancer = `
ip address add $ADDRESS/32 dev lo
cat >/tmp/haproxy.cfg <<END
global
  maxconn 200
listen service
  bind $ADDRESS:%d
  balance first
  retries 0
  timeout connect 2s
  timeout client 30s
  timeout server 30s
  timeout check 3s
  option httpchk GET /
  default-server check port ` + HealthPortNumber + ` inter 1s fall 2 rise 2
%s
END
haproxy -D -f /tmp/haproxy.cfg`

func (h hosts) startBalancer() {
	var servers []string
	for _, node := range h.nodes {
		servers = append(servers, fmt.Sprintf("  server %s %s", node, h.addressOf(node)))
	}
	h.run(fmt.Sprintf(balancer, h.service.BalancedPort, strings.Join(servers, "\n")), lab.Client)
}

// balancedTo returns the node that the balancer prefers, or "".
func (h hosts) balancedTo() string {
	for _, node := range h.running(h.nodes) {
		if _, err := h.output(lab.Client, "curl", "--noproxy", "*", "--fail", "--max-time", "5", h.addressOf(node)+":"+HealthPortNumber); err == nil {
			return node
		}
	}
	return ""
}

func (h hosts) addressOf(node string) string {
	return lab.Address(slices.Index(h.lab.Nodes(), node)+1, 1).String()
}
