package protect

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

const waysToVote = `two nodes need a third vote to use watchdogs. Add one of these, and repeat this command, which then offers the kernel's softdog:
  - A witness, on a small third host. Run 'ha token' here, and the command that it prints on that host. Then add this with 'ha config edit':
      node "NAME" { witness = true }
  - A tie-breaker on a third host, which can serve many clusters. Run there:
      systemctl enable --now ha-witness && ha witness add CLUSTER > tiebreaker
    Copy that file to /etc/ha-secrets on both nodes, and add this with 'ha config edit':
      tiebreaker { witness = { address = "ADDRESS", token = file("/etc/ha-secrets/tiebreaker") } }
Or add a fence device for each node`

func (d *draft) chooseTakeover() error {
	hasDisk := d.mounts != nil || d.Disks != nil
	needsFencing := hasDisk || !d.Stateless && d.Takeover == "" && (d.Service == "" || d.AddsAddress())
	if d.p.unfenced != nil && (needsFencing || d.Softdog) {
		if err := d.addSoftdog(); err != nil {
			return d.refuseUnfenced(hasDisk, err)
		}
	} else if d.hasOnlySoftdog() && (d.Softdog || d.mounts != nil) {
		if err := d.checkSoftdogGuardsTheDisk(); err != nil {
			return err
		}
	}
	switch p := d.p; {
	case (d.Takeover == VRRP || d.unattached != nil) && !d.Stateless:
		return errors.New("with --takeover vrrp, or at an existing VRRP address, two nodes may answer at once, so the service must keep no data; if it keeps none, add --stateless")
	case d.HealthPort != 0 && d.Stateless: // nothing changes hands
	case d.Takeover != "":
		p.Takeover = d.Takeover
	case p.unfenced == nil, d.Service != "" && !d.AddsAddress():
		p.Takeover = Fence
	default:
		p.Takeover = VRRP
	}
	return nil
}

// addSoftdog gives the cluster watchdogs, or returns what the administrator has to do first.
func (d *draft) addSoftdog() error {
	lacking := names(d.units[0].Hosts, func(h Host) bool { return !h.HasSoftdog })
	if err := d.checkSoftdogGuardsTheDisk(); err != nil {
		return err
	}
	switch {
	case !d.Softdog && d.cfg.FenceDevices() != nil:
		return errors.New("'ha ready' shows why the fence devices do not count; repair that and repeat this command, or add --softdog")
	case !d.HasThirdVote:
		return errors.New(waysToVote)
	case d.cfg.Watchdog != nil:
		return errors.New("'ha ready' shows why the watchdogs do not count")
	case lacking != nil:
		return fmt.Errorf("first add a fence device or watchdogs; for a software watchdog, install the kernel module softdog on %s", readiness.List(lacking))
	}
	timeout := max(cluster.DefaultWatchdogTimeout, cluster.LeastWatchdogTimeout(d.cfg.Detection))
	d.cfg.Watchdog = &cluster.Watchdog{Device: cluster.Softdog, Timeout: timeout}
	d.p.Softdog, d.p.unfenced = true, nil
	d.p.say("The cluster gets the kernel's software watchdog: a node that loses quorum, or whose daemon hangs for %s, resets itself.", timeout)
	d.p.say("That does not cover a paused virtual machine, which answers its clients until the reset after it resumes.")
	return nil
}

func (d *draft) hasOnlySoftdog() bool {
	hasSoftdog := d.cfg.Watchdog != nil && d.cfg.Watchdog.Device == cluster.Softdog
	return hasSoftdog && len(d.cfg.FenceDevices()) == 0
}

// checkSoftdogGuardsTheDisk takes a host for a virtual machine unless it is known to be none.
func (d *draft) checkSoftdogGuardsTheDisk() error {
	mayBePaused := names(d.units[0].Hosts, func(h Host) bool { return h.Hypervisor != "none" })
	hasSharedDisk := d.Data != nil && slices.ContainsFunc(d.holder().Data, d.isOnSharedDisk)
	if !hasSharedDisk || mayBePaused == nil {
		return nil
	}
	return fmt.Errorf("softdog cannot guard a shared disk on %s: a virtual machine that was paused would write to it after the failover. "+
		"Add a fence device for the hypervisor, or mirror the data with --disk", readiness.List(mayBePaused))
}

// isOnSharedDisk is false for data on DRBD, whose copies each belong to one node, and for data that moves to a volume.
func (d *draft) isOnSharedDisk(data client.DataPath) bool {
	return data.Disk && d.Disks == nil && !strings.HasPrefix(data.Source, "/dev/drbd")
}

func (d *draft) refuseUnfenced(hasDisk bool, remedy error) error {
	nodes := readiness.List(d.p.unfenced)
	if hasDisk {
		return fmt.Errorf("the cluster cannot fence %s, and a disk must never be mounted on two nodes:\n%w", nodes, remedy)
	}
	return fmt.Errorf("the cluster cannot fence %s, so %s would not fail over after a crash:\n%w\n"+
		"If it keeps no data, add --stateless; to continue without that failover, add --takeover fence", nodes, d.Unit, remedy)
}
