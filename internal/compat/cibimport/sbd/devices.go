package sbd

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// implicitDevice is the name under which fencing levels refer to diskless sbd.
const implicitDevice = "watchdog"

// harmlessParams tune the calls of the agent, or delay them at random against a fencing race.
const harmlessParams = `timeout_bypass sbd_path method action verbose verbose_level quiet debug debug_file disable_timeout retry_on
	login_timeout power_timeout power_wait shell_timeout stonith_status_sleep stonith-timeout timeout priority separator plug_separator`

// device is a fence device that works through sbd.
type device struct {
	*cluster.Resource
	params    []cluster.NVPair
	usesDisks bool
}

func (d device) title() string { return "fence_device " + d.ID }

func (d device) param(name string) string {
	if i := slices.IndexFunc(d.params, func(p cluster.NVPair) bool { return p.Name == name }); i >= 0 {
		return d.params[i].Value
	}
	return ""
}

func isSBD(a cluster.Agent) bool {
	return a.IsFence() && (a.Type == "external/sbd" || a.Type == "fence_sbd" || a.Type == "fence_watchdog")
}

// devices returns copies, which stay valid when the originals are removed.
func (c *converter) devices() (found []device) {
	for i := range c.cfg.Resources {
		for _, r := range c.cfg.Resources[i].Primitives() {
			if agent, params := c.cfg.ParamsOf(r); isSBD(agent) {
				found = append(found, device{new(*r), params, agent.Type != "fence_watchdog"})
			}
		}
	}
	return found
}

// reportDevice reports the settings of a device that the watchdog does not reproduce.
func (c *converter) reportDevice(d device) {
	at := d.title()
	c.remark(config.SpelledOut, at, "it is replaced by watchdog in the cluster block")
	if slices.ContainsFunc(d.Meta, isStopped) {
		c.remark(config.Differs, at, "it is stopped, but the watchdog that replaces it is active")
	}
	if slices.ContainsFunc(d.Params, isIndirect) {
		c.remark(config.LeftOut, at, "parameters under a rule or by id-ref are not read")
	}
	for _, p := range d.params {
		switch p.Name {
		case "sbd_device", "devices":
		case "crashdump":
			if settings.IsTrue(p.Value) {
				c.remark(config.LeftOut, at, "crashdump: %s", onlyResets)
			}
		case "pcmk_reboot_action", "pcmk_off_action":
			if p.Value != "reboot" && p.Value != "reset" {
				c.remark(config.LeftOut, at, "%s=%s: %s", p.Name, p.Value, onlyResets)
			}
		case "delay", settings.FenceDelayBase.Name:
			if strings.ContainsAny(p.Value, "123456789") && len(c.nodes) <= 2 {
				c.remark(config.LeftOut, at, "%s=%s no longer favours a node; the serving node normally wins, and priority_fencing_delay still applies", p.Name, p.Value)
			}
		default:
			if !strings.HasPrefix(p.Name, "pcmk_") && !slices.Contains(strings.Fields(harmlessParams), p.Name) {
				c.remark(config.LeftOut, at, "the parameter %s has no counterpart", p.Name)
			}
		}
	}
}

func isStopped(s cluster.AttrSet) bool {
	return slices.ContainsFunc(s.Pairs, func(p cluster.NVPair) bool {
		return p.Name == settings.TargetRole.Name && strings.EqualFold(p.Value, "stopped")
	})
}

func isIndirect(s cluster.AttrSet) bool {
	return s.Rule != nil || s.Ref != "" || slices.ContainsFunc(s.Pairs, func(p cluster.NVPair) bool { return p.Ref != "" })
}

// reportCoverage reports the nodes that are in no device's host list.
func (c *converter) reportCoverage(devices []device) {
	others := slices.Clone(c.nodes)
	for _, d := range devices {
		hosts := strings.FieldsFunc(d.param(settings.FenceHostList.Name), func(c rune) bool { return strings.ContainsRune(" \t,;", c) })
		others = slices.DeleteFunc(others, func(node string) bool {
			return len(hosts) == 0 || slices.ContainsFunc(hosts, func(h string) bool { return strings.EqualFold(h, node) })
		})
	}
	if len(devices) > 0 && len(others) > 0 {
		c.remark(config.Differs, "cluster", "sbd did not fence %s, but the watchdog is configured for every node", strings.Join(others, ", "))
	}
}
