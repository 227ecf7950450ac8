package faults

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/observer"
)

// Scenario is a sequence of faults and operations on a healthy cluster, of which the last ones repair it.
// It is plain data, so that a soak can draw and save it.
type Scenario struct {
	Name   string
	Preset string `json:",omitempty"` // replaces that of the service
	// AcceptsLoss is set if an action gives up confirmed writes.
	AcceptsLoss bool `json:",omitempty"`
	Actions     []Action
}

// Action is one step of a scenario. It names hosts by the roles that they had when the scenario began:
// $HOLDER has the virtual IP of the main service, and $BACKUP is another node. $PRIMARY has that of the
// service beside it, and $REPLICA and $OTHER are the other nodes. $ALL are all nodes.
type Action struct {
	Kind Kind
	// On names the hosts. A command runs by default on a node with quorum, and never on one that is off.
	On     string `json:",omitempty"`
	Script string `json:",omitempty"`
	// Second begins Delay after Script, in a Race. For a Confirm, it is the order after the preview.
	Second string        `json:",omitempty"`
	Delay  time.Duration `json:",omitempty"`
	// Detection replaces that of the service for a Break, if the manual gives a longer time.
	Detection time.Duration `json:",omitempty"`
	// MayFail is set for a command that ha may refuse.
	MayFail bool `json:",omitempty"`
}

// Kind is what an action does.
type Kind string

const (
	Break   Kind = "break"   // the script causes a fault
	Repair  Kind = "repair"  // the script ends one
	Routine Kind = "routine" // the script is planned work that has no preview
	Order   Kind = "order"   // the script is one command of ha, which is first run with --dry-run
	Confirm Kind = "confirm" // the script is an order of the API, which is given with its preview's consent
	Race    Kind = "race"    // two commands, neither of which accepts an outage
	Crash   Kind = "crash"
	Boot    Kind = "boot"
	Isolate Kind = "isolate" // all packets of the hosts are dropped
	Heal    Kind = "heal"
)

// recoveredWithin covers the catching up of a replica, and the slow detection of a patient cluster.
const recoveredWithin = 2 * time.Minute

// RunScenario plays a scenario on a new cluster.
func RunScenario(t *testing.T, s Service, takeover Takeover, scenario Scenario) {
	s.Preset = cmp.Or(scenario.Preset, s.Preset)
	v := newVerdict(t.Name(), nil)
	v.try(t, "cluster", func(t *testing.T) *operator {
		o := start(t, s, takeover, Row{})
		o.playScenario(v.row, scenario)
		return o
	})
	v.requireLimits(t)
}

// RunSoak plays the scenarios that next returns on one cluster, until it returns none.
func RunSoak(t *testing.T, s Service, takeover Takeover, next func() *Scenario) {
	o := start(t, s, takeover, Row{})
	v := newVerdict(t.Name(), nil)
	for scenario := next(); scenario != nil; scenario = next() {
		var isRecovered bool
		v.try(t, scenario.Name, func(round *testing.T) *operator {
			round.Cleanup(o.lendTo(round))
			isRecovered = false // in case the round ends early
			isRecovered = o.playScenario(v.row, *scenario)
			return o
		})
		if !isRecovered {
			t.Fatal("the cluster is not healthy, so the soak cannot continue")
		}
		o.cleanUp()
	}
}

// playScenario reports whether the cluster is healthy at the end.
func (o *operator) playScenario(row string, scenario Scenario) bool {
	o.begin(row)
	roles := o.roles()
	for _, a := range scenario.Actions {
		o.act(roles.fill(a))
	}
	repaired := o.LastStep().Done
	isRecovered := o.watch(repaired+recoveredWithin, func() bool { return o.healthy(repaired, judge.Steady) })
	if !isRecovered {
		o.t.Errorf("%s: the cluster is not healthy %v after the last step", judge.Recovers, recoveredWithin)
	}
	o.awaitPager()
	if !scenario.AcceptsLoss {
		o.audit()
	}
	return isRecovered
}

// roles has the hosts for each name that an action may use.
type roles map[string]string

func (o *operator) roles() roles {
	r := roles{"ALL": strings.Join(o.nodes, " "), "HOLDER": o.at(Serving)[0], "BACKUP": o.spare()}
	for _, beside := range o.service.Beside {
		replicas := []string{"REPLICA", "OTHER"}
		for _, node := range o.nodes {
			if o.holds(node, beside.Address) {
				r["PRIMARY"] = node
			} else if len(replicas) > 0 {
				r[replicas[0]], replicas = node, replicas[1:]
			}
		}
	}
	return r
}

// fill replaces the roles in an action, and leaves the shell's own variables.
func (r roles) fill(a Action) Action {
	hosts := func(name string) string { return cmp.Or(r[name], "${"+name+"}") }
	a.On, a.Script, a.Second = os.Expand(a.On, hosts), os.Expand(a.Script, hosts), os.Expand(a.Second, hosts)
	return a
}

// act takes a step, and waits until the judge can apply each rule to it.
func (o *operator) act(a Action) {
	hosts := slices.Compact(slices.Sorted(strings.FieldsSeq(a.On)))
	if a.On == "" {
		hosts = []string{o.console()}
	}
	if a.Kind != Boot && a.Kind != Heal {
		hosts = o.running(hosts)
	}
	if len(hosts) == 0 {
		return
	}
	step := judge.Step{Text: strings.TrimSpace(fmt.Sprintf("%s %s: %s", a.Kind, strings.Join(hosts, " "), a.Script))}
	step.Text = strings.TrimSuffix(step.Text, ":")
	switch a.Kind {
	case Break:
		step.Detection = max(a.Detection, o.service.Detection)
		o.Step(step, func(*judge.Step) { o.command(a, hosts...) })
	case Repair:
		o.Step(step, func(*judge.Step) { o.command(a, hosts...) })
	case Routine:
		o.Step(step, func(step *judge.Step) { step.Planned = o.command(a, hosts...) })
	case Order:
		o.order(step, a, hosts[0])
	case Confirm:
		o.confirm(step, a, hosts[0])
	case Race:
		step.Text, step.Race = fmt.Sprintf("%s, and after %v: %s", step.Text, a.Delay, a.Second), true
		script := fmt.Sprintf("{ %s; } &\nsleep %g\n{ %s; } || true\nwait", a.Script, a.Delay.Seconds(), a.Second)
		o.Step(step, func(*judge.Step) { o.run(script, hosts[0]) })
	case Crash:
		o.crash(hosts...)
	case Boot:
		o.Step(step, func(*judge.Step) { o.powerOn(hosts) })
	case Isolate:
		step.Detection = o.service.deadTime()
		o.Step(step, func(*judge.Step) { o.onEach(hosts, o.lab.Isolate) })
	case Heal:
		o.Step(step, func(*judge.Step) { o.onEach(hosts, o.lab.Heal) })
	default:
		o.t.Fatalf("there is no action %q", a.Kind)
	}
	// The rules for the status apply to a client that has failed, or been served, for some seconds.
	o.settle(max(o.LastStep().Detection+2*judge.Steady, baseline+time.Second))
}

func (o *operator) onEach(hosts []string, change func(host string) error) {
	for _, host := range hosts {
		o.must(change(host))
	}
}

// console returns the node on which an administrator would work.
func (o *operator) console() string {
	o.Collect()
	running := o.running(o.nodes)
	for _, node := range running {
		hasQuorum := func(s judge.Status) bool { return s.Node == node && s.Quorate }
		if slices.ContainsFunc(o.StatusesAt(o.End), hasQuorum) {
			return node
		}
	}
	return running[0]
}

// command runs an action's script, and reports whether it succeeded.
func (o *operator) command(a Action, hosts ...string) bool {
	return o.accepted(a, o.try(a.Script, hosts...))
}

func (o *operator) accepted(a Action, err error) bool {
	if err != nil && !a.MayFail {
		o.t.Fatalf("%s\n%v", a.Script, err)
	} else if err != nil {
		o.t.Logf("%s\n%v", a.Script, err)
	}
	return err == nil
}

// foundProblem is the exit code of a command that has succeeded and found a problem.
const foundProblem = 3

func (o *operator) order(step judge.Step, a Action, node string) {
	ctx := o.t.Context()
	var preview observer.Preview
	text, _, refusal := o.lab.Output(ctx, node, "sh", "-c", a.Script+" --dry-run --json")
	if refusal == nil {
		var err error
		preview, err = o.ReadPreview(ctx, node, text)
		o.must(err)
	}
	o.Step(step, func(step *judge.Step) {
		err := o.try(a.Script, node)
		exit, _ := errors.AsType[*lab.ExitError](err)
		hasFoundProblem := exit != nil && exit.Code == foundProblem
		if hasFoundProblem || o.accepted(a, err) {
			step.Planned, step.Preview = !hasFoundProblem, preview.States
		}
	})
	if refusal != nil && o.LastStep().Planned {
		o.t.Errorf("%s: '%s' was carried out, but had no preview: %v", judge.Previews, a.Script, refusal)
	}
}

// confirm gives an order as the web UI does, but another administrator acts while its dialog is open.
func (o *operator) confirm(step judge.Step, a Action, node string) {
	post := func(path, body string) (string, error) {
		return o.output(node, observer.API(path, "--header", "Content-Type: application/json", "--data", body)...)
	}
	text, err := post("/v1/orders/preview", a.Script)
	o.must(err)
	preview, err := o.ReadPreview(o.t.Context(), node, text)
	o.must(err)
	o.act(Action{Kind: Routine, Script: a.Second})

	var order map[string]any
	o.must(json.Unmarshal([]byte(a.Script), &order))
	order["consent"] = preview.Consent
	body, err := json.Marshal(order)
	o.must(err)
	o.Step(step, func(step *judge.Step) {
		if answer, err := post("/v1/orders", string(body)); err == nil {
			step.Preview = preview.States
		} else if !strings.Contains(answer, "changed") {
			o.t.Fatalf("the order failed, but not for its outdated consent: %v: %s", err, answer)
		}
	})
}
