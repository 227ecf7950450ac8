package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// The gate closes without its daemon, also after other programs have reconfigured the host's network.
func TestBuiltinPostgresGate(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, lab.Spec{Nodes: 3, Links: 1}, `promote_after = "lease"`) // the client must never see two primaries
	primary := d.settle()
	await := func(what, script string) { d.await(what, func() error { return d.run(primary, script) }) }
	const gated = "tc filter show dev lo ingress | grep ha:server"
	await("the gate is attached", gated)
	d.types(primary, "ip link add extra type veth; until tc qdisc add dev extra ingress; do tc qdisc del dev extra clsact; done")
	await("the obstacle is named", "grep 'no working gate.*extra: it has the qdisc ingress' /var/log/ha.log")
	d.types(primary, "ip link del extra; nft flush ruleset; tc qdisc del dev lo clsact")
	await("the gate is restored", gated)
	d.awaitWrites()

	d.must(d.lab.FailFence(primary))
	d.types(primary, lab.SignalDaemon("KILL"))
	await("the port is silent", "! "+postgresBin+"pg_isready -t 2 -h 127.0.0.1")
	d.types(primary, postgresBin+"pg_isready") // by the Unix socket, which the agent uses
	d.awaitWrites()
}
