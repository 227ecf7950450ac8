package lab

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// The stateless service of labs: a server on every node, and a virtual IP that moves by VRRP.
const (
	FrontServer  = "front-web"
	FrontClone   = "front"
	FrontAddress = "front-ip"
)

// ServiceAddress6 is a free IPv6 address on the first link.
var ServiceAddress6 = netip.MustParseAddr("fd00:77:0:1::100")

// CheckedServer is ProcessServer with a health check, restarted in place however often it fails.
var CheckedServer = ProcessServer + `  meta   = { migration_threshold = infinity }
  check { http = "/" }
`

// FrontConfig describes the stateless service. server is the body of the server's resource block,
// and params are more parameters of the address, one per line.
func FrontConfig(server string, addr netip.Addr, params string) string {
	return fmt.Sprintf(`
resource %q {
%s}

clone %q {
  resource = %[1]q
  meta     = { stateless = true }
}
`, FrontServer, server, FrontClone) + VRRPConfig(FrontAddress, addr, params)
}

// VRRPConfig describes a virtual IP that serves FrontClone.
func VRRPConfig(id string, addr netip.Addr, params string) string {
	return fmt.Sprintf(`
resource %q {
  agent = "ha:ip"
  params = {
    address  = "%v"
    serves   = %q
    takeover = "vrrp"
    %s
  }
}
`, id, addr, FrontClone, params)
}

// AskServer returns the host whose server answers the client at an address, or "".
func (l *Lab) AskServer(ctx context.Context, addr netip.Addr) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answer, _, _ := l.Output(ctx, Client, "bash", "-c", // A failure leaves no answer.
		fmt.Sprintf(`exec 3<>/dev/tcp/%s/%d && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && grep . <&3 | tail -n 1`, addr, ServiceTarget.Port()))
	return strings.TrimSpace(answer)
}

// BalanceParams make a virtual IP balance the port of the labs' servers.
var BalanceParams = fmt.Sprintf("balance = \"%d\"", ServiceTarget.Port())

// AskServers makes enough requests to reach every server behind a balanced address. It returns the
// hosts that have answered, in order, or nil if a request has failed.
func (l *Lab) AskServers(ctx context.Context, addr netip.Addr) []string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	answers, _, err := l.Output(ctx, Client, "bash", "-c", fmt.Sprintf(`for i in $(seq %d); do
		exec 3<>/dev/tcp/%s/%d && printf 'GET / HTTP/1.0\r\n\r\n' >&3 || exit 1
		last=; while read -r line; do last=$line; done <&3; echo "${last:?}"
	done`, 20*l.Spec.Nodes, addr, ServiceTarget.Port()))
	if err != nil {
		return nil
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(answers)))
}
