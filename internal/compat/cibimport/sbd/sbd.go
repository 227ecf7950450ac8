// Package sbd converts the sbd setup of a Pacemaker configuration: its fence devices become
// a watchdog and, for two nodes, its disks become a tie-breaker. Each setting is converted,
// known to be harmless, or reported.
package sbd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// sbd's defaults.
const (
	defaultWatchdog = "/dev/watchdog"
	defaultTimeout  = 5 * time.Second
)

const (
	onlyResets  = "a watchdog can only reset its node"
	useSettings = "import again with --sbd /etc/sysconfig/sbd (Debian: /etc/default/sbd)"
)

type converter struct {
	cfg     *cluster.Config
	file    *Settings
	nodes   []string
	remarks []config.Remark
}

func (c *converter) remark(kind config.RemarkKind, at, format string, args ...any) {
	c.remarks = append(c.remarks, config.Remark{Kind: kind, At: at, Text: fmt.Sprintf(format, args...)})
}

// Convert replaces the sbd setup in cfg, which was read from a CIB. file may be nil.
// A configuration without sbd stays as it is.
func Convert(cfg *cluster.Config, file *Settings) []config.Remark {
	c := &converter{cfg: cfg, file: cmp.Or(file, &Settings{})}
	for _, n := range cfg.Nodes {
		if n.Kind == cluster.NodeCluster {
			c.nodes = append(c.nodes, n.Name)
		}
	}
	options := cfg.At(time.Time{}).Cluster()
	devices := c.devices()
	wait, diskless := c.takeWatchdogWait()
	fences := len(devices) > 0 || diskless
	if !fences && !options.HaveWatchdog {
		if file != nil {
			c.remark(config.LeftOut, file.file, "the CIB shows no use of sbd: it has no sbd fence device, stonith-watchdog-timeout or have-watchdog")
		}
		return c.remarks
	}
	c.remarks = append(c.remarks, c.file.remarks...)
	if !fences {
		c.remark(config.Differs, "cluster", "sbd ran, but Pacemaker did not fence with it; ha uses the watchdog as its last fencing level, unless you remove watchdog")
	}
	withDisks := len(c.file.disks) > 0 || slices.ContainsFunc(devices, func(d device) bool { return d.usesDisks })
	for _, d := range devices {
		c.reportDevice(d)
	}
	c.reportCoverage(devices)
	c.remove()
	c.watchdog(wait, withDisks)
	switch {
	case len(c.nodes) > 2 && withDisks:
		c.remark(config.SpelledOut, "cluster", "sbd's disks are not needed: with %d nodes the majority decides, and watchdogs fence", len(c.nodes))
	case len(c.nodes) > 2:
	case withDisks:
		c.tiebreaker(devices)
	default:
		c.withoutDisks()
	}
	c.quorumPolicy(options.NoQuorum)
	if options.FenceAction != settings.FenceReboot {
		c.remark(config.Differs, "cluster", "stonith-action=%s applies only to fence devices; %s", options.FenceAction, onlyResets)
	}
	return c.remarks
}

// takeWatchdogWait removes stonith-watchdog-timeout, and tells whether it enables diskless sbd.
// A negative value does, and leaves the time to sbd's settings; the wait is then 0.
func (c *converter) takeWatchdogWait() (wait time.Duration, enabled bool) {
	for _, value := range c.takeOption(settings.WatchdogTimeout) {
		text, negative := strings.CutPrefix(strings.TrimSpace(value), "-")
		d, err := settings.ParseSeconds(text)
		if err != nil {
			c.remark(config.LeftOut, "cluster", "stonith-watchdog-timeout: %v", err)
		}
		if enabled = enabled || d > 0; !negative {
			wait = max(wait, d)
		}
	}
	return wait, enabled
}

// takeOption removes a cluster option from all blocks, and returns its values.
func (c *converter) takeOption(o *settings.Option) (values []string) {
	for i := range c.cfg.Options {
		set := &c.cfg.Options[i]
		set.Pairs = slices.DeleteFunc(set.Pairs, func(p cluster.NVPair) bool {
			if p.Name == o.Name {
				values = append(values, p.Value)
			}
			return p.Name == o.Name
		})
	}
	return values
}

func (c *converter) watchdog(wait time.Duration, withDisks bool) {
	w := &cluster.Watchdog{Device: cmp.Or(c.file.watchdog, defaultWatchdog), Timeout: cmp.Or(c.file.timeout, defaultTimeout)}
	c.cfg.Watchdog = w
	if c.file.noWatchdog || w.Device == "/dev/null" {
		w.Device = defaultWatchdog
		c.remark(config.Differs, c.file.file, "sbd ran without a watchdog, and ha needs one: provide %s on every node, or use power fence devices", w.Device)
	}
	source := "sbd's settings"
	switch {
	case c.file.file != "":
	case wait > 0: // by convention twice the watchdog's timeout
		w.Timeout = max((wait / 2).Truncate(time.Second), time.Second)
		source = "sbd's default device and half of stonith-watchdog-timeout; for the real values, " + useSettings
	default:
		source = "sbd's defaults; for the real values, " + useSettings
	}
	c.remark(config.SpelledOut, "cluster", "watchdog (%s, %s) replaces sbd, with %s", w.Device, settings.DurationText(w.Timeout), source)
	if withDisks {
		c.remark(config.SpelledOut, "cluster", "sbd prefers the watchdog timeout in its disks' header, which 'sbd -d DISK dump' shows; the import does not read the disks")
	}
}

// quorumPolicy replaces a policy under which the watchdog would not be armed.
func (c *converter) quorumPolicy(policy settings.QuorumPolicy) {
	if policy == settings.QuorumStop || policy == settings.QuorumFence {
		return
	}
	c.takeOption(settings.NoQuorum.Option)
	if policy == settings.QuorumIgnore && c.cfg.Tiebreaker != nil {
		c.remark(config.SpelledOut, "cluster", "no-quorum-policy=ignore is not needed: the tie-breaker gives the surviving node quorum")
		return
	}
	c.remark(config.Differs, "cluster", "no-quorum-policy=%s becomes stop, which watchdog fencing requires: a node without quorum stops its services", policy)
}
