package speaker

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/gate"
)

// withoutGate is what a missing gate means.
const withoutGate = "if this node's daemon hangs or is killed, the node keeps answering for the address after another has taken it over"

// Prepare reports what this host lacks for a speaker, apart from the addresses' interfaces.
func (set *Set) Prepare(c Config, addresses Addresses) (problems []cluster.AgentProblem) {
	socket, err := openSocket(c.is4(), c.advert.ID)
	if err != nil {
		return []cluster.AgentProblem{{Text: err.Error(), Hint: "the daemon needs CAP_NET_RAW"}}
	}
	socket.close()
	remark := func(parameter, format string, args ...any) {
		problems = append(problems, cluster.AgentProblem{Parameter: parameter, Text: fmt.Sprintf(format, args...), Remark: true})
	}
	if err := gate.Check(); err != nil && !c.addressless {
		remark("takeover", "the VRRP gate cannot be loaded: %v; %s", err, withoutGate)
	}
	members := plugin.Members(set.host.Daemon)
	if _, err := addresses.Locate(); err == nil {
		if _, err := c.findRoute(addresses, set.host.Node, members); errors.Is(err, errNoClusterLink) {
			problems = append(problems, cluster.AgentProblem{Parameter: "takeover", Text: err.Error()})
		} else if err != nil {
			remark("takeover", "this node cannot hold the address: %v", err)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(c.priorities)) {
		if node != "" && !slices.ContainsFunc(members, func(m plugin.Member) bool { return m.Name == node }) {
			remark("vrrp_priority", "vrrp_priority names %s, which is not a node that runs resources", node)
		}
	}
	if _, err := account(c.notify.user); err != nil {
		problems = append(problems, plugin.Invalid(plugin.BadParam("vrrp_notify_user", "%q is not a USER or USER:GROUP of this host", c.notify.user))...)
	}
	for _, parameter := range notifyParameters {
		for _, words := range c.notify.commands[parameter] {
			if _, err := exec.LookPath(words[0]); err != nil {
				remark(parameter, "the program of %s is missing or not executable", parameter)
			}
		}
	}
	return problems
}
