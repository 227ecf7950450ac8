package ops

import (
	"cmp"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/config"
)

// operation is one thing that an administrator can ask of the cluster.
type operation struct {
	name    string // Order.Do
	command string // on the command line
	summary string
	role    cluster.AccessRole // the least; fence devices always need an admin

	needs, takes []argument // required, and optional
	either       bool       // it is for a resource or a node, not for both
	mayBeGone    argument   // it may name something that was removed, if the state still refers to that
	// newCommand is an example of its log command, if that needs a newer format.
	newCommand *cluster.Command

	build func(*Change) error
	// guard looks at the outcome of what build has added. It may refuse, or add to the result.
	guard   func(*Change) error
	refuses string // what build and guard refuse, for the reference
	// refusesOutages is set unless the operation is a repair, asks for an outage, or stops nothing.
	// It then takes force, by which the caller accepts one.
	refusesOutages bool
	// suppose returns the state that the order leads to. By default its commands are applied.
	suppose func(*Change) (*cluster.State, error)

	// The audit text. note follows "configuration changed by NAME:", and audit follows NAME in an
	// event of eventKind. With neither, the log command names the caller itself.
	note, audit func(*client.Order) string
	eventKind   string
}

// operations returns the table. It is a function, since most runs of ha do not need it.
func operations() []operation {
	type list = []argument
	const admin, operator = cluster.Admin, cluster.Operator
	return []operation{
		{name: "move", command: "ha resource move", role: operator, needs: list{resource}, takes: list{node, force},
			summary: "Move a resource to a node, or away from its node; of a clone that runs everywhere, its virtual IPs",
			build:   move, guard: canMove, refusesOutages: true, refuses: "during its restart; if it takes a service down, or to a node that is unfit or not ready to serve its clients, or during a drill or rolling reboot, unless `force` is set; for a VRRP address with `vrrp_preempt` or in maintenance, or unless a fit node can take it; off a lost node that cannot be fenced; without `node`, unless it runs on one node; for a database, unless the target is a replica that confirms commits",
			audit: func(o *client.Order) string { return moveText(&cluster.Move{Resource: o.Resource, Node: o.Node}) }},
		{name: "ban", command: "ha resource ban", role: operator, needs: list{resource}, takes: list{node, lasts, promoted, force},
			summary: "Keep a resource, or its promoted role, off a node",
			build:   ban, refusesOutages: true, guard: keepsANode, refuses: "if it takes a service down, or no other node is ready to serve its clients, or during its restart, a drill or a rolling reboot, unless `force` is set",
			note: says("the ban of RESOURCE from NODE begins")},
		{name: "clear", command: "ha resource clear", role: operator, needs: list{resource}, takes: list{node}, mayBeGone: node,
			summary: "End the bans and the move of a resource",
			build:   clearResource, audit: says("clears the bans and the move of RESOURCE")},
		{name: "restart", command: "ha resource restart", role: operator, needs: list{resource}, takes: list{lasts},
			summary: "Stop a resource and its dependents, and start them again", newCommand: &cluster.Command{Restart: &cluster.Restart{}},
			build: restart, suppose: supposeRestart, guard: canRestart, refuses: "unless it runs and the cluster can stop it; during its drill or a rolling reboot; if `validate` fails; if failures keep a part from starting, or have left one healthy instance that is stateless or behind a virtual IP; while no other instance there is ready; for a database, if a replica has failed, or none runs"},
		{name: "stop", command: "ha resource stop", role: operator, needs: list{resource},
			summary: "Stop a resource and keep it stopped",
			build:   stopResource, note: says("RESOURCE is to be stopped")},
		{name: "start", command: "ha resource start", role: operator, needs: list{resource}, takes: list{force},
			summary: "Let a stopped resource run again, and cancel a restart that is stopping it or waits to",
			build:   start, guard: wouldStart, refusesOutages: true, refuses: "if it takes another service down, unless `force` is set", note: says("RESOURCE is to be started")},
		{name: "unmanage", command: "ha resource unmanage", role: operator, needs: list{resource},
			summary: "Neither start, stop nor recover a resource",
			build:   setMeta(config.Managed, "false"), note: says("RESOURCE is unmanaged")},
		{name: "manage", command: "ha resource manage", role: operator, needs: list{resource},
			summary: "Manage a resource again",
			build:   setMeta(config.Managed, ""), note: says("RESOURCE is managed again")},
		{name: "cleanup", command: "ha resource cleanup", role: operator, takes: list{resource, node}, mayBeGone: resource,
			summary: "Clear failures and fail counts",
			build:   forget(true), audit: forgetText("cleans up")},
		{name: "device-repaired", command: "ha resource cleanup", role: admin, needs: list{resource},
			summary: "Use a fence device again after a false success (`--repaired`)", newCommand: &cluster.Command{Forget: &cluster.HistoryForget{Repaired: true}},
			build: confirmRepair, guard: isAccepted, refuses: "while a node is lost", audit: says("confirms the repair of fence device RESOURCE")},
		{name: "accept-project", command: "ha resource cleanup", role: admin, needs: list{resource},
			summary: "Let a Compose project start with other images or data than it last had (`--accept-changes`)", newCommand: &cluster.Command{Project: &cluster.ProjectRecord{}},
			build: acceptProject, refuses: "while it runs", audit: says("accepts other images and data for RESOURCE")},
		{name: "probe", command: "ha resource probe", role: operator, takes: list{resource, node},
			summary: "Erase the operation history, and probe again",
			build:   forget(false), audit: forgetText("probes")},
		{name: "promote-drbd", command: "ha resource promote", role: admin, needs: list{resource},
			summary: "Let a DRBD copy be promoted that may lack confirmed writes",
			build:   promoteDRBD, refuses: "unless it waits for its last primary, and that is off or has stopped its copy", note: says("RESOURCE may be promoted without its last primary")},
		{name: "forget-disks", command: "ha resource forget-disks", role: admin, needs: list{resource},
			summary: "Let a guest start from the images in its definition", newCommand: &cluster.Command{GuestDisks: &cluster.GuestDisksChange{}},
			build: forgetDisks, refuses: "while the guest may be running", audit: says("deletes the record of the disks of RESOURCE")},

		{name: "rebuild", command: "ha postgres rebuild", role: admin, needs: list{resource, node}, takes: list{force},
			summary: "Replace a replica's data with a new copy of the primary", newCommand: &cluster.Command{Replication: &cluster.ReplicationChange{}},
			build: changeRecord(replication.Record.RequestRebuild), guard: keepsCommits, refuses: "for the primary; unless a primary serves; if commits need the replica and it works, unless `force` is set"},
		{name: "promote-with-loss", command: "ha postgres promote", role: admin, needs: list{resource, node},
			summary: "Promote a replica that may lack acknowledged commits", newCommand: &cluster.Command{Replication: &cluster.ReplicationChange{}},
			build: changeRecord(replication.Record.AcceptLoss), guard: notesLoss, refuses: "if there is a primary, or a replica can be promoted without loss"},
		{name: "adopt-database", command: "ha postgres adopt", role: admin, needs: list{resource, node},
			summary: "Make a node's restored or upgraded data the database, and start it", newCommand: &cluster.Command{Replication: &cluster.ReplicationChange{Change: replication.Change{Kind: replication.ChangeAdopt}}},
			build: adoptDatabase, guard: hasDataToAdopt, refuses: "while any of its servers may be running; unless the node has a usable database", note: says("RESOURCE is to be started with the data on NODE")},
		{name: "forget-database", command: "ha postgres forget", role: admin, needs: list{resource}, mayBeGone: resource,
			summary: "Delete the record of a removed database", newCommand: &cluster.Command{Replication: &cluster.ReplicationChange{Forget: true}},
			build: forgetDatabase, refuses: "while the database is configured, or may be running"},

		{name: "volume-disk", command: "ha volume rebuild", role: admin, needs: list{resource, node, disk},
			summary: "Configure another disk or node for the spare copy of a volume (`--disk`), which then needs a rebuild",
			build:   setVolumeDisk, refuses: "unless the other copy serves, and this one is not current", note: says("the spare copy of RESOURCE gets a disk on NODE")},
		{name: "forget-volume", command: "ha volume forget", role: admin, needs: list{resource}, mayBeGone: resource,
			summary: "Delete the record of a removed volume", newCommand: &cluster.Command{Volume: &cluster.VolumeChange{}},
			build: forgetVolume, refuses: "while the volume is configured, or may be running"},

		{name: "standby", command: "ha node standby", role: operator, needs: list{node}, takes: list{lasts, ifSafe},
			summary: "Move all resources off a node and keep it empty",
			build:   setMode(cluster.HoldStandby, true), guard: keepsServices, refuses: "with `if_safe`, if a service is down, is in a restart, drill or rolling reboot, would be left down or without a ready instance, or could not leave",
			note: says("NODE in standby")},
		{name: "online", command: "ha node online", role: operator, needs: list{node},
			summary: "End the standby of a node, also one that was set until its next boot",
			build:   setMode(cluster.HoldStandby, false), guard: leavesStandby, note: says("NODE out of standby")},
		{name: "maintenance", command: "ha maintenance on", role: operator, takes: list{resource, node, lasts}, either: true,
			summary: "Begin the maintenance of a resource, a node, or with neither the cluster",
			build:   setMode(cluster.HoldMaintenance, true), note: maintenanceText("in", "begins")},
		{name: "maintenance-off", command: "ha maintenance off", role: operator, takes: list{resource, node}, either: true,
			summary: "End such a maintenance",
			build:   setMode(cluster.HoldMaintenance, false), note: maintenanceText("out of", "ends")},

		{name: "fence", command: "ha fence", role: admin, needs: list{node}, takes: list{off},
			summary: "Fence a node",
			build:   fence, suppose: supposeFenced, refuses: "if fencing is disabled, or neither a device nor a watchdog can fence it"},
		{name: "fence-confirm", command: "ha fence confirm", role: admin, needs: list{node},
			summary: "Confirm that a lost node is off",
			build:   confirmOff, suppose: supposeFenced, refuses: "unless the node is lost and unreachable"},
		{name: "remove", command: "ha node remove", role: admin, needs: list{node},
			summary: "Remove a node from the cluster, with its standby, maintenance and bans",
			build:   removeNode, refuses: "unless the node is off", audit: says("removes NODE"), eventKind: "node"},
		{name: "token", command: "ha token", role: admin, needs: list{tokenHash, lasts},
			summary: "Register a join token",
			build:   token, audit: says("creates a join token"), eventKind: "access"},
		{name: "cluster-stop", command: "ha cluster stop", role: admin,
			summary: "Stop all services, and then all daemons",
			build:   stopStep(cluster.StopAsked), guard: canStopAll, refuses: "while a running service is unmanaged or in maintenance, or a node is lost that nothing can fence"},
		{name: "cluster-start", command: "ha cluster start", role: admin,
			summary: "Cancel a stop of the cluster",
			build:   stopStep(cluster.StopOver)},
		{name: "reboot", command: "ha cluster reboot", role: admin, takes: list{withUpdate, ifNeeded, lasts},
			summary: "Reboot all hosts, one at a time", newCommand: &cluster.Command{Reboot: &cluster.RebootChange{}},
			build: beginReboot, guard: canRebootAll, refuses: "unless all nodes that it reboots are online, all instances work, no `validate` fails, and a standby with `if_safe` would be accepted for each node"},
		{name: "reboot-resume", command: "ha cluster reboot", role: admin,
			summary: "Continue a rolling reboot that has halted (`--resume`)", newCommand: &cluster.Command{Reboot: &cluster.RebootChange{}},
			build: changeReboot(cluster.RebootChange{Resume: true}), guard: canResumeReboot, refuses: "unless all nodes that it reboots are online"},
		{name: "reboot-cancel", command: "ha cluster reboot", role: admin,
			summary: "End a rolling reboot and its drain (`--cancel`)", newCommand: &cluster.Command{Reboot: &cluster.RebootChange{}},
			build: changeReboot(cluster.RebootChange{Cancel: true}), guard: isAccepted},

		{name: "ticket-grant", command: "ha ticket grant", role: admin, needs: list{ticket},
			summary: "Grant a ticket to this site",
			build:   setTicket(func(t *cluster.Ticket) { t.Granted, t.Standby = true, false }), audit: says("grants ticket TICKET"), eventKind: "config"},
		{name: "ticket-revoke", command: "ha ticket revoke", role: admin, needs: list{ticket},
			summary: "Revoke a ticket",
			build:   setTicket(func(t *cluster.Ticket) { t.Granted, t.Standby = false, false }), audit: says("revokes ticket TICKET"), eventKind: "config"},
		{name: "ticket-standby", command: "ha ticket standby", role: admin, needs: list{ticket},
			summary: "Stop the resources of a ticket gracefully, and keep the ticket",
			build:   setTicket(func(t *cluster.Ticket) { t.Standby = true }), audit: says("puts ticket TICKET in standby"), eventKind: "config"},
		{name: "ticket-activate", command: "ha ticket activate", role: admin, needs: list{ticket},
			summary: "End the standby of a ticket",
			build:   setTicket(func(t *cluster.Ticket) { t.Standby = false }), audit: says("activates ticket TICKET"), eventKind: "config"},

		{name: "access-grant", command: "ha access grant", role: admin, needs: list{right}, takes: list{tokenHash},
			summary: "Grant a role to a user, group, token or certificate",
			build:   grant, guard: isAccepted},
		{name: "access-revoke", command: "ha access revoke", role: admin, needs: list{right},
			summary: "Revoke every permission that was granted under a name",
			build:   revoke, guard: isAccepted, refuses: "if only the configuration grants it"},
		{name: "access-open", command: "ha access open", role: admin, needs: list{part},
			summary: "Allow unauthenticated access to a part of the API",
			build:   setOpen(true), guard: isAccepted},
		{name: "access-close", command: "ha access close", role: admin, needs: list{part},
			summary: "Require a role for that part again",
			build:   setOpen(false), guard: isAccepted},

		{name: "apply", command: "ha apply", role: admin, takes: list{draft, configuration, base, note, lasts, allowRemoval, force},
			summary: "Replace the configuration by `draft` or `config`",
			build:   apply, refusesOutages: true, refuses: "if it is invalid; without `force`, if it takes a service down that it does not stop or remove; without `for`, while a change is unconfirmed; without `allow_removal`, if it removes the last fence device or many services"},
		{name: "rollback", command: "ha config rollback", role: admin, needs: list{revision}, takes: list{base, lasts, allowRemoval, force},
			summary: "Roll back to an earlier revision of the configuration",
			build:   rollback, refusesOutages: true, refuses: "like `apply`", note: says("back to revision REVISION")},
		{name: "confirm", command: "ha config confirm", role: admin,
			summary: "Keep an unconfirmed change",
			build:   endTrial(cluster.TrialChange{End: true}), note: says("it is confirmed")},
		{name: "take-back", command: "ha config rollback", role: admin,
			summary: "Roll back an unconfirmed change now",
			build:   endTrial(cluster.TrialChange{}), suppose: supposeTakenBack, note: says("it will not be confirmed")},
	}
}

func find(name string) *operation {
	all := operations()
	if i := slices.IndexFunc(all, func(op operation) bool { return op.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// unavailable says why the cluster cannot carry the operation out yet, "" if it can.
func (op *operation) unavailable(s *cluster.State) string {
	if op.newCommand != nil {
		if no := s.TooNew(op.newCommand); no != nil {
			return no.Text
		}
	}
	return ""
}

// List describes the operations as they are in a state.
func List(s *cluster.State) (out []client.Operation) {
	for _, op := range operations() {
		out = append(out, client.Operation{
			Name: op.name, Summary: op.summary, Role: op.role, Needs: names(op.needs), Takes: names(op.takes), Unavailable: op.unavailable(s),
		})
	}
	return out
}

func forgetText(verb string) func(*client.Order) string {
	return func(o *client.Order) string {
		return verb + " " + cmp.Or(o.Resource, "all resources") + " on " + cmp.Or(o.Node, "all nodes")
	}
}

func maintenanceText(ofNode, ofOthers string) func(*client.Order) string {
	return func(o *client.Order) string {
		if o.Resource == "" && o.Node != "" {
			return o.Node + " " + ofNode + " maintenance"
		}
		return cluster.Hold{Kind: cluster.HoldMaintenance, Resource: o.Resource}.String() + " " + ofOthers
	}
}
