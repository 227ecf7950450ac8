package sbd

import (
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
)

// Patterns of device paths. Compiling them here would slow every start of the binary.
const (
	kernelName = `^/dev/((sd|vd|xvd|hd|dasd)[a-z]+\d*|(nvme\d+n|dm-|loop|nbd|rbd|md)\d+(p\d+)?)$`
	mapperName = `^/dev/(mapper/|mpath/|dm-|disk/by-id/dm-(name-|uuid-(part\d+-)?mpath-))`
)

// tiebreaker puts a tie-breaker on sbd's disks.
func (c *converter) tiebreaker(devices []device) {
	const at = config.TiebreakerAt
	disks := c.disks(devices)
	if len(disks) == 0 {
		advice := useSettings + ", or "
		if c.file.file != "" {
			advice = c.file.file + " has no SBD_DEVICE; "
		}
		c.remark(config.LeftOut, at, `sbd's disks are unknown, and two nodes cannot fail over with watchdogs alone; %sadd tiebreaker { disks = ["/dev/disk/by-id/NAME"] }`, advice)
		return
	}
	switch n := len(disks); {
	case n == 2:
		c.remark(config.LeftOut, at, "%s: a tie-breaker has one disk or three; add it and a third disk, so that one may fail", disks[1])
		disks = disks[:1]
	case n > 3:
		c.remark(config.LeftOut, at, "%s: a tie-breaker has at most three disks", strings.Join(disks[3:], ", "))
		disks = disks[:3]
	}
	store := &tiebreaker.Store{Disks: disks, Timeout: min(c.file.ioTimeout, config.MaxStoreTimeout)}
	c.cfg.Tiebreaker = store
	if len(c.nodes) < 2 {
		c.remark(config.Differs, at, "the CIB lists fewer than two nodes, and the import assumes two; remove the block if the cluster has more")
	}
	if names := matching(disks, kernelName); names != "" {
		c.remark(config.Differs, at, "%s: such a name can change at a boot, and differ between the nodes; use the link in /dev/disk/by-id", names)
	}
	if names := matching(disks, mapperName); names != "" {
		// sbd had to outlast a path failover within its watchdog's timeout.
		store.Timeout = min(max(store.Timeout, c.cfg.Watchdog.Timeout), config.MaxStoreTimeout)
		c.remark(config.Differs, at, "%s: with multipath, timeout must exceed the time of a path failover, and the name must be the same on both nodes; "+
			"check the assumed %s, of which each second adds two to a failover", names, settings.DurationText(store.Timeout))
	}
	c.remark(config.SpelledOut, at, "it uses sbd's disks, in another format: stop sbd on both nodes, form the cluster, and run 'ha tiebreaker init %s' before 'ha apply'", strings.Join(disks, " "))
}

// disks returns those of the first device that names any, or else those of the settings.
func (c *converter) disks(devices []device) (disks []string) {
	var source string
	add := func(from string, list []string) {
		switch {
		case len(list) == 0:
		case disks == nil:
			disks, source = list, from
		case !slices.Equal(slices.Sorted(slices.Values(list)), slices.Sorted(slices.Values(disks))):
			c.remark(config.LeftOut, from, "its disks (%s) differ from those of %s, which are used; check that both nodes have those", strings.Join(list, ", "), source)
		}
	}
	for _, d := range devices {
		list, err := addDisks(nil, d.param("sbd_device")+";"+d.param("devices"))
		if err != nil {
			c.remark(config.LeftOut, d.title(), "its disks: %v", err)
		}
		add(d.title(), list)
	}
	add(c.file.file, c.file.disks)
	return disks
}

func matching(disks []string, pattern string) string {
	re := regexp.MustCompile(pattern)
	return strings.Join(slices.DeleteFunc(slices.Clone(disks), func(d string) bool { return !re.MatchString(d) }), ", ")
}

// withoutDisks reports what replaces the qdevice that diskless sbd needs with two nodes.
func (c *converter) withoutDisks() {
	if fencesafety.Usable(c.cfg, nil) {
		c.remark(config.SpelledOut, "cluster", "with two nodes the fence devices decide; the watchdog replaces a failed device only if you add a tiebreaker block")
		return
	}
	c.remark(config.LeftOut, config.TiebreakerAt, "two nodes cannot fail over with watchdogs alone, and a qdevice is not part of the CIB; "+
		"add a tiebreaker block with a witness server, shared disks or S3; 'ha import /etc/corosync/corosync.conf' shows the block that replaces a qdevice")
}
