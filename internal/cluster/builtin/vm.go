package builtin

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// VM describes ha:vm.
var VM = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Takes: time.Second, StartFile: "definition", Migrations: 2},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.VMAgent,
		Version: "1.1",
		Short:   "A QEMU/KVM virtual machine under libvirt, with live migration",
		Long:    "Runs a transient libvirt guest, and watches its QEMU process and libvirt's events. A crash, a reset by the guest's watchdog and a pause for an I/O error are failures. A guest whose storage is full stays paused. An administrator's pause and a stopped libvirtd are warnings. The guest counts as stopped only when its process is gone. Live migration uses the cluster's own port. If it is refused or aborted, the guest keeps running where it was; losing the source, or either end during the handover, may restart the guest.",
		Parameters: []cluster.AgentParameter{
			{Name: "definition", Type: "string", Required: true, Reloadable: true, Short: "The guest's libvirt XML, with a name and a UUID; usually file(\"/path/guest.xml\")",
				Long: "A change takes effect at the next start, and not at a live migration."},
			{Name: "shutdown_timeout", Type: "second", Default: settings.DurationText(cluster.DefaultShutdownTimeout), Reloadable: true, Short: "Time between pressing the power button and powering the guest off"},
			{Name: "migration_pause", Type: "second", Default: "100ms", Reloadable: true, Short: "Time that a live migration may take to copy the last memory pages, with the guest paused",
				Long: "A higher value lets a busy guest migrate with less throttling. The handover adds to the pause."},
			{Name: "migration_stall_timeout", Type: "second", Default: "1min", Reloadable: true, Short: "Time without progress after which a live migration is aborted"},
			{Name: "migration_unsafe", Type: "boolean", Default: "false", Reloadable: true, Short: "Migrate even if libvirt does not recognize the disks as shared (virsh migrate --unsafe)",
				Long: "Set it only if all nodes see the same disks with coherent caches. Otherwise a migration corrupts them."},
		},
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "monitor", Interval: 10 * time.Second},
			{Name: "migrate_to"},
			{Name: "migrate_from"},
			{Name: "validate-all"},
			{Name: "reload-agent"},
			{Name: "meta-data"},
		},
	},
})
