package faults_test

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/observer"
)

func breaks(on, script string) faults.Action {
	return faults.Action{Kind: faults.Break, On: on, Script: script}
}

func repairs(on, script string) faults.Action {
	return faults.Action{Kind: faults.Repair, On: on, Script: script}
}

func routine(on, script string) faults.Action {
	return faults.Action{Kind: faults.Routine, On: on, Script: script}
}

func order(command string) faults.Action { return faults.Action{Kind: faults.Order, Script: command} }
func crash(hosts string) faults.Action   { return faults.Action{Kind: faults.Crash, On: hosts} }
func boot(hosts string) faults.Action    { return faults.Action{Kind: faults.Boot, On: hosts} }

func mayFail(a faults.Action) faults.Action {
	a.MayFail = true
	return a
}

func safeStandby(host string) string { return "ha node standby " + host + " --if-safe --wait 20s" }

// safeStandbys are those of two hosts that update on their own schedules. The second one tries
// many times, because a guard may be blind for only a moment.
func safeStandbys(first, second string, delay time.Duration) faults.Action {
	return faults.Action{
		Kind: faults.Race, Script: safeStandby(first), Delay: delay,
		Second: fmt.Sprintf("for try in $(seq 15); do %s & sleep 0.1; done", safeStandby(second)),
	}
}

func online(hosts string) faults.Action {
	return repairs("", "for host in "+hosts+"; do ha node online $host; done")
}

// filter drops packets in a hook of netfilter, until openFirewall.
func filter(hook, rule string) string {
	return fmt.Sprintf(`nft "add table inet firewall; add chain inet firewall %s { type filter hook %[1]s priority 0; }; add rule inet firewall %[1]s %s"`, hook, rule)
}

const (
	stopShop      = "systemctl stop backend"
	startShop     = "systemctl start backend"
	restartDaemon = "systemctl restart ha; ha wait"
)

// pairScenarios are played on a web site of two hosts.
var pairScenarios = []faults.Scenario{
	{Name: "site-fails-on-survivor", Actions: []faults.Action{
		crash("$BACKUP"),
		breaks("$HOLDER", stopShop),
		repairs("$HOLDER", startShop),
		boot("$BACKUP"),
	}},
	{Name: "second-site-fails", Actions: []faults.Action{
		breaks("$ALL", stopShop),
		breaks("$ALL", "touch /run/maintenance"),
		repairs("$ALL", "rm /run/maintenance; "+startShop),
	}},
	{Name: "only-holder-reaches-pager", Actions: []faults.Action{
		// The first node leads. It loses the traffic, and with it the way to the pager.
		breaks("host1", filter("output", "tcp dport "+observer.PagerPort+" reject")+"\n"+stopShop),
		breaks("host2", stopShop),
		repairs("host1", openFirewall),
		repairs("$ALL", startShop),
	}},
	{Name: "site-fails-on-holder", Actions: []faults.Action{
		breaks("$HOLDER", stopShop),
		repairs("$HOLDER", startShop),
	}},
	{Name: "forced-quorum", Actions: []faults.Action{
		crash("$HOLDER"),
		repairs("$BACKUP", "ha quorum force --yes"),
		boot("$HOLDER"),
	}},
	{Name: "holder-returns", Actions: []faults.Action{
		crash("$HOLDER"),
		boot("$HOLDER"),
	}},

	// Clients notice none of these, or only a move of the address.
	{Name: "cluster-port-blocked", Actions: []faults.Action{
		breaks("$ALL", filter("input", "iif != lo meta l4proto { tcp, udp } th dport 694 drop")),
		repairs("$ALL", openFirewall),
	}},
	{Name: "daemon-restarts", Actions: []faults.Action{
		routine("$BACKUP", restartDaemon),
		routine("$HOLDER", restartDaemon),
	}},
}

const upgradeNode = "install /srv/shared/new /usr/sbin/ha.new; mv /usr/sbin/ha.new /usr/sbin/ha; systemctl reload ha; ha upgrade wait"

// upgrade needs a pair that runs the previous release.
var upgrade = faults.Scenario{Name: "upgrade", Actions: []faults.Action{
	routine("$BACKUP", upgradeNode),
	routine("$HOLDER", upgradeNode),
}}

// slowCopy lets one replica receive 1 Mbit/s.
const slowCopy = `tc qdisc add dev link1 root handle 1: htb default 1
	tc class add dev link1 parent 1: classid 1:1 htb rate 1gbit
	tc class add dev link1 parent 1: classid 1:2 htb rate 1mbit
	tc filter add dev link1 parent 1: protocol ip u32 match ip dst 10.77.1.$(echo $REPLICA | tr -d a-z) match ip sport 5432 0xffff flowid 1:2
`

// readmeScenarios are played on the README's three hosts, with the site and the database.
var readmeScenarios = []faults.Scenario{
	{Name: "both-replicas-die", Preset: "patient", Actions: []faults.Action{
		crash("$REPLICA $OTHER"),
		boot("$REPLICA $OTHER"),
	}},
	{Name: "last-replica-is-cut-off", Preset: "patient", Actions: []faults.Action{
		crash("$OTHER"),
		{Kind: faults.Isolate, On: "$REPLICA"},
		{Kind: faults.Heal, On: "$REPLICA"},
		boot("$OTHER"),
	}},
	{Name: "daemon-restarts-after-a-failure", Actions: []faults.Action{
		breaks("$HOLDER", "systemctl kill --signal KILL nginx"),
		routine("$HOLDER", restartDaemon),
	}},
	{Name: "holder-and-backup-die", Preset: "patient", Actions: []faults.Action{
		crash("$HOLDER $BACKUP"),
		boot("$HOLDER $BACKUP"),
	}},
	{Name: "outdated-preview", Actions: []faults.Action{
		{Kind: faults.Confirm, Script: `{"do": "standby", "node": "$REPLICA"}`, Second: "ha node standby $OTHER"},
		online("$REPLICA $OTHER"),
	}},
	{Name: "standby-of-each-replica", Actions: []faults.Action{
		order("ha node standby $REPLICA"),
		order("ha node standby $OTHER --yes"),
		order("ha node online $OTHER"),
		order("ha node online $REPLICA"),
	}},
	{Name: "switchovers", Preset: "patient", Actions: slices.Repeat([]faults.Action{order("ha postgres switchover db")}, 4)},
	{Name: "stop-and-start", Actions: []faults.Action{
		order("ha resource stop db"),
		order("ha resource start db"),
	}},
	{Name: "two-safe-standbys", Actions: []faults.Action{
		safeStandbys("$PRIMARY", "$OTHER", 300*time.Millisecond),
		online("$ALL"),
		safeStandbys("$REPLICA", "$OTHER", 100*time.Millisecond),
		online("$ALL"),
	}},
	{Name: "loss-during-rebuild", Actions: []faults.Action{
		breaks("$PRIMARY", slowCopy+`ha postgres rebuild db $REPLICA --yes --wait 0
			until ha status | grep -E "^  $REPLICA +rebuilding"; do sleep 0.2; done`),
		crash("$OTHER"),
		repairs("$PRIMARY", "tc qdisc delete dev link1 root"),
		boot("$OTHER"),
	}},
	{Name: "apply-without-successor", Actions: []faults.Action{
		breaks("$OTHER", filter("output", "oif link1 tcp dport 5432 drop")),
		mayFail(order(`ha config set --yes 'postgres.db.never_primary=["$PRIMARY"]'`)),
		repairs("$OTHER", openFirewall),
		repairs("", `ha config set --yes 'postgres.db.never_primary=[]'`),
	}},
	{Name: "takeover-by-forced-quorum", AcceptsLoss: true, Actions: []faults.Action{
		crash("$PRIMARY $REPLICA"),
		repairs("$OTHER", "ha quorum force --yes"),
		repairs("$OTHER", "ha postgres promote db $OTHER --accept-loss --yes"),
		repairs("$OTHER", "ha config set --yes postgres.db.synchronous_min=0"),
		boot("$PRIMARY $REPLICA"),
		repairs("", "ha config set --yes postgres.db.synchronous_min=1 --force"), // The replicas have yet to catch up.
	}},
	{Name: "loss-of-read-address", Actions: []faults.Action{
		routine("", "ha config set --yes postgres.db.read_address=10.77.1.102/24; ha wait"),
		crash("$REPLICA"),
		boot("$REPLICA"),
		breaks("", "for host in $ALL; do ha resource ban db-read-address $host --force; done"),
		repairs("", "ha resource clear db-read-address"),
	}},
}
