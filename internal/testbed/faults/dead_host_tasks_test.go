package faults_test

import (
	"fmt"
	"strings"

	"linuxha/client"
	"linuxha/internal/testbed/faults"
)

// taskFunctions limit each command of a task, so that one that waits for the dead host fails.
const taskFunctions = `
ha() { echo "# ha $*" >&2; timeout ${LIMIT:-60} /usr/sbin/ha "$@"; }
at_once() (LIMIT=15; "$@")
# Usage: fails_with PATTERN COMMAND...
fails_with() {
	pattern=$1; shift; code=0
	at_once "$@" >/tmp/said 2>&1 || code=$?
	cat /tmp/said; echo "exit code $code; want 1 or 2, and: $pattern"
	[ $code = 1 ] || [ $code = 2 ] || return 1
	tail -n +2 /tmp/said | grep -Eq "$pattern"
}
eventually() { for attempt in $(seq 60); do ! "$@" || return 0; sleep 0.5; done; "$@"; }
# Adds its input to the configuration.
configure() { { ha config show; cat; } >/root/task.hcl; ha apply --yes /root/task.hcl; }
`

// reason is a pattern for a refusal that a dead host justifies. Anything else must work, or be
// refused on a healthy cluster too.
type reason string

const (
	removal      reason = "$DEAD.*(lost|not known to be off|fence)"
	grant        reason = "$DEAD.*(may|lost)|(may|lost).*$DEAD"
	lackOfQuorum reason = "quorum|majority|than synchronous_min" // of voters, or of replicas for a commit
)

func refused(why reason, command string) string {
	return fmt.Sprintf("fails_with \"%s\" %s\n", why, command)
}

// refusedAnyway is the task of an operation for which these clusters have no use.
func refusedAnyway(operation, pattern, command string) faults.Task {
	return faults.Task{
		Name: operation, Operations: []string{operation}, AlsoHealthy: true,
		Do: fmt.Sprintf("fails_with '%s' %s", pattern, command),
	}
}

// oneProblem requires that the status reports the dead host once. That no spare is left is a fact of its own.
func oneProblem(status *client.Status, dead string) error {
	var about []string
	for _, p := range status.Problems {
		namesIt := p.Object == dead || strings.Contains(p.Text, dead)
		if namesIt && p.Code != "last-node" {
			about = append(about, p.Code+": "+p.Text)
		}
	}
	if len(about) != 1 {
		return fmt.Errorf("want one problem about %s, got %q", dead, about)
	}
	return nil
}

// exclusiveJobs are two services that run on one node at a time: "held" on the host that dies, and
// "job" on another.
const exclusiveJobs = `[ $(hostname) = $SERVING ] || exit 0
configure <<END
resource "held" {
  agent  = "ha:process"
  params = { command = "/bin/sleep 7001" }
}
resource "job" {
  agent  = "ha:process"
  params = { command = "/bin/sleep 7002" }
}
END
ha wait
ha is held started --on $DEAD || ha resource move held $DEAD
ha is job started --on $SPARE || ha resource move job $SPARE
`

// heldStaysPut fails if a task has started a second copy of "held".
const heldStaysPut = "! pgrep -xf '/bin/sleep 7001' || exit 1\n"

// haltedReboot leaves a rolling reboot that has halted at its first update.
const haltedReboot = `printf '#!/bin/sh\ntest -e /srv/shared/repaired\n' | install -D /dev/stdin /etc/ha/hooks/update
[ $(hostname) = $SERVING ] || exit 0
ha cluster reboot --update --yes || [ $? = 3 ]
ha wait
`

// restartService expects one refusal that is not about the dead host. A database without a running
// replica is never restarted, whatever has become of that replica: the command names the downtime instead.
const restartService = `if [ $SERVICE = db ] && [ -z "$SPARE" ]; then
	fails_with 'no replica.*accept the downtime' ha resource restart db
else
	ha resource restart $SERVICE
fi`

const needsTicket = `configure <<END
ticket "here" {
  ticket   = "site"
  resource = "$SERVICE"
}
END
ha ticket grant site --yes
ha wait
ha wait $SERVICE started
`

// commonTasks apply to the web site and to the database. $SERVICE is the name of either.
var commonTasks = []faults.Task{
	// The status
	{Name: "status", Status: oneProblem},
	{Name: "only-a-warning", NeedsSpare: true, Do: "ha check || [ $? = 1 ]"},

	// Resources
	{
		Name: "stop", Operations: []string{"stop", "start"}, Outage: faults.DownUntilUndo,
		Do:   "ha resource stop $SERVICE; ha wait",
		Undo: "ha resource start $SERVICE; ha wait",
	},
	{
		Name: "restart", Operations: []string{"restart"}, Outage: faults.OutageWithoutSpare,
		Do: restartService,
	},
	{
		Name: "ban", Operations: []string{"ban", "clear"}, Outage: faults.OutageWithoutSpare,
		Do:   "ha resource ban $SERVICE $SERVING --force",
		Undo: "ha resource clear $SERVICE; ha wait",
	},
	{
		Name: "ban-from-dead-host", Operations: []string{"ban", "clear"},
		Do:   "at_once ha resource ban $SERVICE $DEAD",
		Undo: "ha resource clear $SERVICE",
	},
	{
		Name: "unmanage", Operations: []string{"unmanage", "manage"},
		Do:   "ha resource unmanage $SERVICE; ha wait",
		Undo: "ha resource manage $SERVICE; ha wait",
	},
	{Name: "cleanup", Operations: []string{"cleanup"}, Do: "ha resource cleanup; ha wait"},
	{Name: "probe", Operations: []string{"probe"}, Do: "ha resource probe; ha wait"},
	{
		Name: "maintenance", Operations: []string{"maintenance", "maintenance-off"},
		Do:   "ha maintenance on; ha wait",
		Undo: "ha maintenance off; ha wait",
	},

	// Nodes
	{
		Name: "standby", Operations: []string{"standby", "online"}, Outage: faults.OutageWithoutSpare,
		Do:   "ha node standby $SERVING --yes",
		Undo: "ha node online $SERVING; ha wait",
	},
	{
		Name: "standby-of-dead-host", Operations: []string{"standby", "online"},
		Do:   "at_once ha node standby $DEAD",
		Undo: "at_once ha node online $DEAD",
	},
	{Name: "protect", Do: refused(removal, "ha protect cron --yes") + "[ $code = 1 ]"},
	{Name: "remove", Operations: []string{"remove"}, Do: refused(removal, "ha node remove $DEAD")},
	{
		Name: "confirm-and-remove", Operations: []string{"fence-confirm", "remove"}, Spoils: true,
		Causes: "no-fence-device", // two voters are left, and a database cannot fail over between them
		Do:     "ha fence confirm $DEAD --yes; ha node remove $DEAD; ha wait",
		Verify: "! ha node list | grep $DEAD",
	},
	{Name: "token", Operations: []string{"token"}, Do: "ha token | grep 'ha join'"},
	refusedAnyway("fence", "fencing is disabled|no fence device|watchdog", "ha fence $DEAD --yes"),
	refusedAnyway("device-repaired", "fence device", "ha resource cleanup $SERVICE --repaired"),
	refusedAnyway("forget-disks", "no record|not a", "ha resource forget-disks $SERVICE --yes"),
	refusedAnyway("accept-project", "not a Compose project", "ha resource cleanup $SERVICE --accept-changes"),
	refusedAnyway("promote-drbd", "no promotable clone", "ha resource promote $SERVICE --accept-loss --yes"),
	refusedAnyway("forget-volume", "there is no resource", "ha volume forget data --yes"),
	{ // These hosts have no DRBD, so the command would not get as far as its request.
		Name: "volume-disk", Operations: []string{"volume-disk"}, AlsoHealthy: true,
		Do: `at_once curl --silent --unix-socket /run/ha/ha.sock --header 'Content-Type: application/json' http://localhost/v1/orders \
			--data "{\"do\": \"volume-disk\", \"resource\": \"$SERVICE\", \"node\": \"$SERVING\", \"disk\": \"/dev/sdb\"}" | grep 'there is no volume'`,
	},

	// Hosts. While one more is down, the others have no quorum.
	{Name: "daemon-restart", Do: "systemctl restart ha; ha wait", Outage: faults.MayBeDown},
	{
		Name: "reboot-spare", NeedsSpare: true, Outage: faults.OutageWithoutSpare,
		Power: func(p faults.Power) { p.Reboot(p.Spare) },
	},
	{
		Name: "reboot-serving", Outage: faults.OutageWithoutSpare,
		Power: func(p faults.Power) { p.Reboot(p.Serving) },
	},
	{
		Name: "power-cycle-spare", NeedsSpare: true, Unplanned: true, Outage: faults.OutageWithoutSpare,
		Power: func(p faults.Power) { p.Cycle(p.Spare) },
	},
	{
		Name: "power-cycle-serving", Unplanned: true, Outage: faults.OutageWithoutSpare,
		Power: func(p faults.Power) { p.Cycle(p.Serving) },
	},

	// The whole cluster
	{
		Name: "rolling-reboot-cancelled", Operations: []string{"reboot-cancel"}, Before: haltedReboot,
		Do: "ha cluster reboot --cancel\n! ha status --json | grep reboot-halted",
	},
	{Name: "cluster-stop", Operations: []string{"cluster-stop"}, Do: refused(grant, "ha cluster stop --yes")},
	refusedAnyway("cluster-start", "does not stop|not stopping", "ha cluster start"),
	{Name: "reboot-all", Outage: faults.MayBeDown, Power: func(p faults.Power) { p.Reboot(p.Members()...) }},

	// Access
	{
		Name: "access", Operations: []string{"access-grant", "access-revoke", "access-open", "access-close"},
		Do:     "ha access grant nobody; ha access open metrics",
		Verify: "eventually runuser -u nobody -- /usr/sbin/ha status",
		Undo:   "ha access revoke nobody; ha access close metrics",
	},

	// The configuration
	{
		Name: "unconfirmed-change", Operations: []string{"apply", "confirm", "take-back", "rollback"},
		Do: `ha config set --yes --confirm-within 5m defaults.resource.resource_stickiness=1111
			ha config rollback --yes
			! ha config show | grep 1111 || exit 1
			ha config set --yes --confirm-within 5m defaults.resource.resource_stickiness=2222
			ha config confirm
			ha config show | grep 2222`,
		Undo: "ha config rollback --yes; ha wait",
	},

	// Exclusive services, of which the dead host may still run one
	{
		Name: "exclusive-standby-of-dead-host", Operations: []string{"standby"}, Before: exclusiveJobs,
		Do:     refused("held", "ha node standby $DEAD") + "[ $code = 1 ]",
		Verify: heldStaysPut,
		Undo:   "ha node online $DEAD",
	},
	{
		Name: "exclusive-of-dead-host", Operations: []string{"move", "restart"}, Before: exclusiveJobs,
		Do:     refused(grant, "ha resource move held $SERVING") + refused(grant, "ha resource restart held"),
		Verify: heldStaysPut,
	},
	{
		Name: "exclusive-restart", Operations: []string{"restart"}, Before: exclusiveJobs,
		Do:     "ha resource restart job; ha is job started",
		Verify: heldStaysPut,
	},
	{
		Name: "exclusive-move", Operations: []string{"move"}, Before: exclusiveJobs, NeedsSpare: true,
		Do:     "ha is job started --on $SERVING || ha resource move job $SERVING; ha resource move job $SPARE",
		Verify: heldStaysPut + "[ $(hostname) != $SPARE ] || pgrep -xf '/bin/sleep 7002'",
	},
	{
		Name: "exclusive-and-restart", Before: exclusiveJobs, Outage: faults.OutageWithoutSpare,
		Do:     restartService,
		Verify: heldStaysPut,
	},
	{
		Name: "exclusive-and-probe", Before: exclusiveJobs,
		Do:     "ha resource probe $SERVICE",
		Verify: heldStaysPut,
	},
	{
		Name: "exclusive-and-ban", Before: exclusiveJobs, Outage: faults.OutageWithoutSpare,
		Do:     "ha resource ban $SERVICE $SERVING --force",
		Verify: heldStaysPut,
		Undo:   "ha resource clear $SERVICE",
	},
	{
		Name: "exclusive-and-standby", Before: exclusiveJobs, Outage: faults.OutageWithoutSpare,
		Do:     "ha node standby $SERVING --yes",
		Verify: heldStaysPut,
		Undo:   "ha node online $SERVING",
	},
	{
		Name: "exclusive-and-reboot", Before: exclusiveJobs, Outage: faults.OutageWithoutSpare,
		Power:  func(p faults.Power) { p.Reboot(p.Serving) },
		Verify: "ha wait job started\n" + heldStaysPut,
	},
}

var webTasks = []faults.Task{
	{
		Name: "rolling-update", Operations: []string{"apply"}, NeedsSpare: true,
		Do: `ha config set --yes resource.nginx-ip.params.vrrp_interval=200ms; ha wait
			! ha status --json | grep update-incomplete`,
		Undo: "ha config rollback --yes; ha wait",
	},
	{
		Name: "files-push",
		Do: `echo first >/srv/volume/pushed
			configure <<-END
			files "site" {
			  paths    = ["/srv/volume/pushed"]
			  resource = "nginx"
			}
			END
			eventually test -e /var/lib/ha/files/site/record
			echo second >/srv/volume/pushed
			ha files push site --yes`,
		Verify: "curl --noproxy '*' -ks -H 'Host: " + filesHost + "' https://127.0.0.1/pushed | grep second",
		Undo:   "ha config rollback --yes",
	},
	{
		Name: "protect-repeated",
		Do:   `ha protect nginx --dry-run >/tmp/said 2>&1; grep "$DEAD is not online" /tmp/said`,
	},

	// The site needs no quorum, so its hosts can reboot.
	{
		Name: "safe-standby", Operations: []string{"standby"}, NeedsSpare: true,
		Do:   "ha node standby $SERVING --if-safe",
		Undo: "ha node online $SERVING; ha wait",
	},
	{
		Name: "rolling-reboot", Operations: []string{"reboot"}, NeedsSpare: true,
		Do:    "ha cluster reboot --yes --wait 0",
		Power: func(p faults.Power) { p.AwaitReboots(p.Nodes...) },
		Undo:  "ha wait",
	},
	{
		Name: "rolling-reboot-resumed", Operations: []string{"reboot-resume"}, Before: haltedReboot, NeedsSpare: true, Spoils: true,
		Do:    "touch /srv/shared/repaired; ha cluster reboot --resume --yes --wait 0",
		Power: func(p faults.Power) { p.AwaitReboots(p.Nodes...) },
		Undo:  "ha wait",
	},
}

var databaseTasks = []faults.Task{
	{
		Name: "setting", Operations: []string{"apply"},
		Do:     `ha config set --yes 'postgres.db.settings={ work_mem = "7MB" }'`,
		Verify: `is_set() { [ "$(local_sql 'show work_mem')" = 7MB ]; }; eventually is_set`,
		Undo:   "ha config rollback --yes; ha wait",
	},
	{
		Name: "switchover", Operations: []string{"move"}, NeedsSpare: true, Outage: faults.OutageWithoutSpare,
		Do:     "ha postgres switchover db $SPARE",
		Verify: "[ $(hostname) != $SPARE ] || [ $(local_sql 'select pg_is_in_recovery()') = f ]",
	},
	{
		Name: "rebuild", Operations: []string{"rebuild"}, NeedsSpare: true, Outage: faults.OutageWithoutSpare,
		Do: "ha postgres rebuild db $SPARE --yes --force",
	},
	{
		Name: "adopt", Operations: []string{"adopt-database"}, Outage: faults.DownUntilUndo,
		Do:   "ha resource stop db; ha wait\n" + refused(grant, "ha postgres adopt db $SERVING --yes"),
		Undo: "ha resource start db; ha wait",
	},
	{Name: "rolling-reboot", Operations: []string{"reboot"}, Do: refused(lackOfQuorum, "ha cluster reboot --yes")},
	{
		Name: "rolling-reboot-resumed", Operations: []string{"reboot-resume"}, Before: haltedReboot, Spoils: true,
		Do: refused(lackOfQuorum, "ha cluster reboot --resume --yes"),
	},
	{
		Name: "ticket-standby", Operations: []string{"ticket-grant", "ticket-standby", "ticket-activate"}, Outage: faults.DownUntilUndo,
		Do:   needsTicket + "ha ticket standby site",
		Undo: "ha ticket activate site; ha config rollback --yes; ha wait",
	},
	{
		Name: "ticket-revoke", Operations: []string{"ticket-revoke"}, Outage: faults.DownUntilUndo,
		Do:   needsTicket + "ha ticket revoke site",
		Undo: "ha ticket grant site --yes; ha config rollback --yes; ha wait",
	},
	{Name: "safe-standby", Operations: []string{"standby"}, NeedsSpare: true, Do: refused(lackOfQuorum, "ha node standby $SPARE --if-safe")},
	refusedAnyway("promote-with-loss", "primary", "ha postgres promote db $SERVING --accept-loss --yes"),
	refusedAnyway("forget-database", "configur", "ha postgres forget db --yes"),
}
