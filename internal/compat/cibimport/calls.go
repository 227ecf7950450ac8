package cibimport

import (
	"io/fs"
	"regexp"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

var oldPacemaker = oldcalls.Software{
	Daemons: `pacemakerd?|corosync|crmd|pcsd`,
	// ha emulates neither the shells, nor tools that are called by their full path.
	Tools: `(\b(pcs|crm) +|\$\{?(PCS|CRM)\}?"? +|\b(pcs|crm)["'], *["'])(-|resource|node|status|cluster|constraint|property|stonith|configure)|(^|\W|/usr)/sbin/(crm_|attrd_updater|cibadmin|stonith_admin|corosync-)`,
}

// packagedProviders have agents whose needs are known: see outsideCalls.
var packagedProviders = []string{"heartbeat", "pacemaker", "linbit", "suse"}

// calls reports the parameters, agents and scripts that need a running Pacemaker or Corosync.
func (c *converter) calls(root fs.FS) {
	var (
		inFiles, inText = oldcalls.NewFinder(oldPacemaker, root), oldcalls.NewFinder(oldPacemaker, nil)
		tools           = regexp.MustCompile(oldPacemaker.Tools)
		// The paths in other parameters are data, and are not opened.
		namesProgram = regexp.MustCompile(`(?i)script|hook|cmd|command|prog|bin|exec|check|monitor`)
	)
	report := func(at, subject, where string) {
		if where != "" {
			c.remark(config.ToDo, at, "%s relies on Pacemaker or Corosync, which will not be running; change %s", subject, where)
		}
	}
	search := func(at, subject, command string) {
		report(at, subject, inFiles.Find(command))
		for _, file := range inFiles.Unreadable(command) {
			c.remark(config.SpelledOut, at, "%s cannot be read here; make sure that it does not need Pacemaker or Corosync", file)
		}
	}
	for _, p := range c.primitives() {
		agent, params := c.cfg.ParamsOf(p.primitive())
		at := c.title(p)
		if file := ownAgentFile(agent); file != "" {
			search(at, "its agent", file)
		}
		for _, pair := range slices.Concat(params, c.operationParams(p)) {
			switch {
			case agent.Class == "ocf" && tools.MatchString(pair.Value):
				c.remark(config.ToMend, at, "%s calls a program that needs a running Pacemaker; use ha, or one of its emulated tools without a path", pair.Name)
			case namesProgram.MatchString(pair.Name) && !agent.IsBuiltin(): // a container's program is not on the host
				search(at, pair.Name, pair.Value)
			case inText.Find(pair.Value) != "":
				report(at, pair.Name, "its value")
			}
		}
	}
	for _, a := range c.cfg.Alerts {
		search("alert "+a.ID, "its script", a.Path)
	}
}

// ownAgentFile returns the script of an agent that the administrator may have written, or "".
func ownAgentFile(a cluster.Agent) string {
	switch {
	case a.Class == "lsb":
		return "/etc/init.d/" + a.Type
	case a.Class == "ocf" && !slices.Contains(packagedProviders, a.Provider):
		return "/usr/lib/ocf/resource.d/" + a.Provider + "/" + a.Type
	}
	return ""
}

func (c *converter) operationParams(p path) (pairs []cluster.NVPair) {
	for _, source := range c.sources(p) {
		for _, op := range source.Operations {
			for _, set := range op.Params {
				pairs = append(pairs, set.Pairs...)
			}
		}
	}
	return pairs
}
