package agent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"linuxha/internal/agent/fence"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/agent/vm"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// maxReading bounds how many agents are asked for their metadata at once: some need a
// good part of a second of a processor.
const maxReading = 4

// Check tells what would keep this node from running what is asked about, and what is
// worth knowing. Nothing is started but agents that tell about themselves, and the health checks
// that are to be tried.
func (r *Runner) Check(ctx context.Context, uses []cluster.AgentUse) []cluster.AgentProblem {
	c := &checker{runner: r, known: map[cluster.Agent]*asked{}}
	c.read(ctx, uses)
	for i := range uses {
		c.use(ctx, &uses[i])
	}
	return slices.Concat(c.problems, vm.Duplicates(uses), r.tryChecks(ctx, uses))
}

// checker collects what is wrong with uses of agents.
type checker struct {
	runner   *Runner
	known    map[cluster.Agent]*asked
	problems []cluster.AgentProblem
}

// asked is what an agent said of itself, or why it did not.
type asked struct {
	metadata *cluster.AgentMetadata
	err      error
	missing  bool // it is not installed
	program  string
	enabled  bool                       // systemd starts the unit at boot
	timeouts map[string]systemd.Timeout // of a unit, by action
}

// read asks each agent once.
func (c *checker) read(ctx context.Context, uses []cluster.AgentUse) {
	var reading sync.WaitGroup
	places := make(chan struct{}, maxReading)
	for i := range uses {
		agent := uses[i].Agent
		if c.known[agent] != nil {
			continue
		}
		t := &asked{}
		c.known[agent] = t
		reading.Go(func() {
			places <- struct{}{}
			defer func() { <-places }()
			c.runner.ask(ctx, agent, t)
		})
	}
	reading.Wait()
}

// ask fills in what an agent says of itself.
func (r *Runner) ask(ctx context.Context, agent cluster.Agent, t *asked) {
	t.metadata, t.err = r.Metadata(ctx, agent)
	if agent.Class == "systemd" || agent.Class == "service" && r.systemd.Has(ctx, agent.Type) {
		t.missing = t.err != nil
		t.enabled = t.err == nil && r.systemd.Enabled(ctx, agent.Type)
		if r.mayBeUnit(agent) {
			t.timeouts, _ = r.systemd.Timeouts(ctx, agent.Type) // t.err has the reason
		}
		return
	}
	if agent.IsBuiltin() {
		t.missing = t.err != nil
		return
	}
	var err error
	if t.program, _, err = r.metadataSource(agent); err != nil {
		t.missing, t.err = true, err
	}
}

func (c *checker) add(use *cluster.AgentUse, p cluster.AgentProblem) {
	p.Resource = use.Resource
	c.problems = append(c.problems, p)
}

func (c *checker) use(ctx context.Context, use *cluster.AgentUse) {
	t := c.known[use.Agent]
	switch {
	case t.missing:
		text := t.err.Error()
		if rest, ok := strings.CutPrefix(text, "metadata of "); ok {
			text = rest
		}
		c.add(use, cluster.AgentProblem{Text: text, Hint: c.runner.meant(ctx, use.Agent)})
		return
	case t.err != nil:
		c.add(use, cluster.AgentProblem{Text: fmt.Sprintf("%s provides no metadata, so its parameters are not checked: %v", use.Agent, t.err), Remark: true})
		return
	}
	if t.enabled {
		unit := systemd.Unit(use.Agent.Type)
		c.add(use, cluster.AgentProblem{Text: unit + " is enabled: systemd starts it at boot, whatever the cluster decides", Hint: "systemctl disable " + unit, Remark: true, Code: cluster.UnitEnabled})
	}
	if use.Promotable && t.metadata.Action("promote") == nil {
		c.add(use, cluster.AgentProblem{Text: fmt.Sprintf("%s cannot be promoted", use.Agent), Hint: "leave promotable out"})
	}
	if use.Agent.MayBeUnit() {
		c.unitTimeouts(use, t.timeouts)
	} else {
		c.timeouts(use, t.metadata)
	}
	readable := true
	for _, p := range use.Params {
		if p.File == "" {
			continue
		}
		if _, err := plugin.ReadParam(event.Operation{Agent: use.Agent}, p); err != nil {
			readable = false
			c.add(use, cluster.AgentProblem{Parameter: p.Name, Text: err.Error()})
		}
	}
	if readable {
		c.problems = append(c.problems, c.runner.Prepare(ctx, *use)...)
	}
	if use.New {
		c.runsAlready(ctx, use)
	}
	if use.Agent.Class == "ocf" || use.Agent.IsFence() {
		c.parameters(use, t)
	}
}

// runsAlready warns that a plan is made before the probes, and so takes a new resource to be stopped.
func (c *checker) runsAlready(ctx context.Context, use *cluster.AgentUse) {
	if stop, _ := c.runner.Stray(ctx, *use); stop != "" {
		c.add(use, cluster.AgentProblem{Remark: true, Code: cluster.AlreadyRuns, Text: "it is already running, which the plan does not take into account",
			Hint: "the cluster adopts it where it runs, and stops any instance that the configuration does not allow"})
	}
}

// timeouts tells which actions may take less time than their agent advises: a slow start
// would be ended before it is done, and count as failed.
func (c *checker) timeouts(use *cluster.AgentUse, m *cluster.AgentMetadata) {
	var short []string
	var hint string
	for _, name := range slices.Sorted(maps.Keys(use.Timeouts)) {
		given := use.Timeouts[name]
		if a := m.Action(name); a != nil && a.Timeout > given {
			short = append(short, fmt.Sprintf("%s %gs instead of %gs", name, given.Seconds(), a.Timeout.Seconds()))
			hint += fmt.Sprintf(` op "%s" { timeout = "%gs" }`, name, a.Timeout.Seconds())
		}
	}
	if len(short) > 0 {
		c.add(use, cluster.AgentProblem{Text: fmt.Sprintf("its timeouts are shorter than %s advises: %s", use.Agent, strings.Join(short, ", ")),
			Hint: "if it can be slow, write" + hint, Remark: true})
	}
}

// unitTimeouts warns of configured timeouts that end a start or stop while systemd still waits for it.
func (c *checker) unitTimeouts(use *cluster.AgentUse, own map[string]systemd.Timeout) {
	for _, action := range slices.Sorted(maps.Keys(use.Timeouts)) {
		given, t := use.Timeouts[action], own[action]
		if !t.Exceeds(given) {
			continue
		}
		value, effect := "infinity", "counts as failed"
		if t.Step > 0 {
			value = settings.DurationText(t.Step)
		}
		if action == "stop" {
			effect += ", and by default gets the node fenced"
		}
		c.add(use, cluster.AgentProblem{Remark: true, Code: cluster.ShortTimeout,
			Text: fmt.Sprintf("the %s timeout of %s is shorter than %s=%s of %s: a slower %[1]s %[6]s", action, settings.DurationText(given), t.Setting, value, systemd.Unit(use.Agent.Type), effect),
			Hint: fmt.Sprintf(`remove the timeout to use the unit's own, or write op %q { timeout = %q }`, action, settings.DurationText(t.Default))})
	}
}

// parameters checks the parameters of an OCF or fence agent against its metadata, which
// says less than the program in some agents.
func (c *checker) parameters(use *cluster.AgentUse, t *asked) {
	var given []cluster.NVPair
	unknown := false // the one that is missing, most likely
	for _, p := range use.Params {
		if use.Agent.IsFence() && fence.Managed(p.Name) {
			continue
		}
		if p.Value == "" && p.File == "" {
			continue // the same as not given, for nearly all agents
		}
		given = append(given, p)
		err := t.metadata.Check(p)
		if err == nil {
			continue
		}
		problem := cluster.AgentProblem{Parameter: p.Name, Text: err.Error()}
		switch {
		case t.metadata.Parameter(p.Name) != nil:
			// Types are only hints: Filesystem declares force_unmount a boolean, and accepts "safe".
			problem.Remark = true
		case mentions(t.program, p.Name):
			problem.Remark = true
			problem.Text = fmt.Sprintf("%s does not list the parameter %q, though its program mentions it", use.Agent, p.Name)
		default:
			unknown = true
		}
		c.add(use, problem)
	}
	for _, name := range t.metadata.Missing(given) {
		if !unknown && (!use.Agent.IsFence() || !fence.Given(name)) {
			c.add(use, cluster.AgentProblem{Text: fmt.Sprintf("%s needs the parameter %s", use.Agent, name)})
		}
	}
}

// mentions tells whether a program reads a parameter that its metadata does not list:
// by its variable, or as a word in quotes.
func mentions(program, parameter string) bool {
	f, err := os.Open(program)
	if err != nil {
		return false
	}
	defer f.Close()
	name := regexp.QuoteMeta(parameter)
	found, err := regexp.MatchReader(`OCF_RESKEY_`+name+`\b|["']`+name+`["']`, bufio.NewReader(f))
	return err == nil && found
}

// meant names the installed agent that is most likely meant, "" if there is none.
func (r *Runner) meant(ctx context.Context, agent cluster.Agent) string {
	var near string
	switch agent.Class {
	case "ocf":
		near = r.nearestOCF(agent)
	case "stonith":
		var names []string
		for _, dir := range r.o.FencePath {
			names = append(names, filesOf(dir, "fence_")...)
		}
		near = cluster.Nearest(agent.Type, names)
	case "lsb":
		if name := cluster.Nearest(agent.Type, filesOf(r.o.InitDir, "")); name != "" {
			near = "lsb:" + name
		}
	case "systemd", "service":
		if name := cluster.Nearest(systemd.Unit(agent.Type), r.systemd.Units(ctx)); name != "" {
			near = "systemd:" + strings.TrimSuffix(name, ".service")
		}
	case "ha":
		if name := cluster.Nearest(agent.Type, builtin.Types()); name != "" {
			near = "ha:" + name
		}
	}
	if near == "" || near == agent.String() {
		return ""
	}
	return fmt.Sprintf("did you mean %s?", near)
}

// nearestOCF looks among the provider's agents, and for the same agent of another one.
func (r *Runner) nearestOCF(agent cluster.Agent) string {
	root := r.o.OCFRoot + "/resource.d"
	if name := cluster.Nearest(agent.Type, filesOf(root+"/"+agent.Provider, "")); name != "" {
		return "ocf:" + agent.Provider + ":" + name
	}
	providers, err := os.ReadDir(root)
	if err != nil {
		return ""
	}
	for _, p := range providers {
		if _, err := os.Stat(root + "/" + p.Name() + "/" + agent.Type); !errors.Is(err, fs.ErrNotExist) {
			return "ocf:" + p.Name() + ":" + agent.Type
		}
	}
	return ""
}

// filesOf lists the files of a directory whose names begin with prefix.
func filesOf(dir, prefix string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil // then there are none to be meant
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() && strings.HasPrefix(e.Name(), prefix) && !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names
}
