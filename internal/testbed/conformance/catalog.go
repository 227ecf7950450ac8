// Package conformance plays the life of resource agents, unmodified, under a real cluster on
// lab hosts. Agents never run on the machine itself, and one that has no case in the
// catalog does not run at all.
package conformance

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/testbed/lab"
)

// Catalog says how each agent is played, or why it is not.
type Catalog struct {
	Cases []Case
	Skips []Skip
}

// Skip says why some agents are not played.
type Skip struct {
	Reason string
	Agents []string // patterns of their last names
}

// Case is how to set up, observe and break what one agent manages. Its commands are run by a
// host's shell, and look at the thing itself rather than ask the agent.
type Case struct {
	Agent  string
	Needs  []string // programs
	Kernel bool     // it touches disks or modules, so hosts need a kernel of their own
	Engine string   // podman or libvirt: hosts get it, with the image localhost/it:1 or the guest "it"
	Params map[string]string
	Note   string
	// FailsAt is the step at which a fault of the agent itself, which Note explains, is known to show.
	FailsAt string

	Prepare  string
	Runs     string // succeeds where it is started, and only there
	Effect   string // succeeds where it is started, and may go on to after a stop
	Promoted string // succeeds where it is promoted; makes it a promotable clone
	Break    string
}

// Installed lists the OCF agents of this machine.
func Installed() (agents []string) {
	paths, _ := filepath.Glob("/usr/lib/ocf/resource.d/*/[^.]*") // the pattern is well-formed
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			agents = append(agents, "ocf:"+filepath.Base(filepath.Dir(path))+":"+filepath.Base(path))
		}
	}
	slices.SortFunc(agents, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return agents
}

// LastName returns the name of an agent without class and provider.
func LastName(agent string) string { return agent[strings.LastIndex(agent, ":")+1:] }

const noCase = "the catalog has no case for it"

// Find returns the case of an agent, or the reason why it cannot be played here.
func (c *Catalog) Find(agent string) (*Case, string) {
	for _, skip := range c.Skips {
		for _, pattern := range skip.Agents {
			if matches, _ := filepath.Match(pattern, LastName(agent)); matches {
				return nil, skip.Reason
			}
		}
	}
	i := slices.IndexFunc(c.Cases, func(k Case) bool { return k.Agent == agent })
	if i < 0 {
		return nil, noCase
	}
	for _, program := range c.Cases[i].Needs {
		if _, err := exec.LookPath(program); err != nil {
			return nil, "the program " + program + " is not installed"
		}
	}
	if c.Cases[i].Kernel && lab.CheckKernel(lab.DefaultKernel) != nil {
		return nil, "it needs hosts with a kernel of their own: scripts/lab-kernel"
	}
	return &c.Cases[i], ""
}

// resource is the name of what is played; the catalog knows it from the names of state files.
const resource = "it"

// target is what commands name.
func (c *Case) target() string {
	if c.Promoted != "" {
		return resource + "-clone"
	}
	return resource
}

// config describes the resource. A stop that fails blocks it: fencing would wipe out the evidence.
func (c *Case) config() string {
	var b strings.Builder
	fmt.Fprintf(&b, "resource %q {\n  agent = %q\n  params = {\n", resource, c.Agent)
	for _, name := range slices.Sorted(maps.Keys(c.Params)) {
		fmt.Fprintf(&b, "    %s = %q\n", name, c.Params[name])
	}
	b.WriteString("  }\n")
	op := func(name string, lines ...string) {
		fmt.Fprintf(&b, "  op %q {\n    timeout = \"2m\"\n    %s\n  }\n", name, strings.Join(lines, "\n    "))
	}
	op("start")
	op("stop", `on_fail = "block"`)
	op("monitor", `interval = "3s"`)
	if c.Promoted == "" {
		return b.String() + "}\n"
	}
	op("promote")
	op("demote")
	op("monitor", `interval = "2s"`, `role = "promoted"`)
	return b.String() + fmt.Sprintf("}\nclone %q {\n  resource = %q\n  promotable = true\n  meta = { notify = true }\n}\n", c.target(), resource)
}
