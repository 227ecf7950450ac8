package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
)

// Options say where and how patiently agents are played.
type Options struct {
	Lab      string // its name
	Binary   string
	Patience time.Duration // for each step
	Keep     bool          // leave the lab standing after a failure
}

// Play plays the life of one agent on a lab of its own, so that it meets nothing that
// another has left. The error is one of the lab; a failure of the agent is in the result.
func (c *Case) Play(ctx context.Context, o Options) (result Result, err error) {
	result = Result{Agent: c.Agent, Outcome: Failed, Note: c.Note}
	spec := lab.Spec{Name: o.Lab, Nodes: 2, Links: 1, Temporary: !o.Keep}
	if c.Kernel {
		spec.Kernel = lab.DefaultKernel
	}
	hosts, err := lab.Up(ctx, spec, o.Binary)
	if err != nil {
		return result, err
	}
	defer func() {
		if !o.Keep || result.Outcome != Failed {
			err = errors.Join(err, hosts.Down(context.WithoutCancel(ctx)))
		}
	}()
	if err := hosts.Form(ctx, detection); err != nil {
		return result, err
	}
	l := &life{Case: c, hosts: hosts}
	for _, step := range []struct {
		name string
		play func(context.Context) error
	}{
		{"prepare", l.prepare}, {"start", l.start}, {"promote", l.settle}, {"monitor", l.monitor},
		{"break", l.sabotage}, {"recover", l.settle}, {"move", l.move}, {"stop", l.stop},
	} {
		if step.name == "promote" && c.Promoted == "" {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, o.Patience)
		err := step.play(limited)
		cancel()
		if err != nil {
			result.Reason = step.name + ": " + strings.Join(strings.Fields(err.Error()), " ")
			if step.name == c.FailsAt {
				result.Outcome = Partial
			}
			return result, ctx.Err()
		}
		if step.name != "prepare" {
			result.Passed = append(result.Passed, step.name)
		}
	}
	result.Outcome = Full
	return result, nil
}

const (
	detection = "patient" // no host is lost here, however busy the machine is
	pause     = 500 * time.Millisecond
)

// life is one agent's, as far as it has come.
type life struct {
	*Case
	hosts  *lab.Lab
	active string // the node where it runs, or is promoted
	broken string // the node where it was broken
}

func (l *life) prepare(ctx context.Context) error {
	if err := l.prepareEngine(ctx); err != nil {
		return err
	}
	// The machine's name server is none of the lab's, so services are not to ask it.
	const ownResolver = "rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf\n"
	for _, node := range l.hosts.Nodes() {
		if err := l.shell(ctx, node, ownResolver+l.Prepare); err != nil {
			return err
		}
	}
	return l.onlyOn(ctx, l.Runs) // a check that cannot fail shows nothing
}

func (l *life) prepareEngine(ctx context.Context) (err error) {
	switch l.Engine {
	case "":
	case "podman":
		err = l.hosts.ConfigurePodman(ctx)
		for _, node := range l.hosts.Nodes() {
			err = errors.Join(err, l.hosts.BuildImage(ctx, node, "localhost/"+resource+":1", node))
		}
	case "libvirt":
		_, err = l.hosts.NewVM(ctx, resource)
		for _, node := range l.hosts.Nodes() {
			err = errors.Join(err, l.hosts.ConfigureLibvirt(ctx, node))
		}
	default:
		err = fmt.Errorf("there is no engine %q", l.Engine)
	}
	return err
}

func (l *life) start(ctx context.Context) error {
	if err := l.hosts.Apply(ctx, l.hosts.BaseConfig(detection)+l.config()); err != nil {
		return err
	}
	if l.Promoted == "" {
		return l.settle(ctx)
	}
	return l.await(ctx, func(*client.Status) error { return l.onlyOn(ctx, l.Runs, l.hosts.Nodes()...) })
}

// settle waits until cluster and hosts agree that it serves on one node, and notes which.
func (l *life) settle(ctx context.Context) error { return l.settleOn(ctx, l.hosts.Nodes()...) }

func (l *life) settleOn(ctx context.Context, nodes ...string) error {
	return l.await(ctx, func(s *client.Status) error {
		r := primitive(s)
		i := slices.IndexFunc(r.On, func(i client.Instance) bool {
			return i.Failed == "" && (l.Promoted == "" || i.Role == "promoted") && slices.Contains(nodes, i.Node)
		})
		if i < 0 || len(r.Starting) > 0 {
			return fmt.Errorf("it does not serve on %s, and is %s", strings.Join(nodes, " or "), r.State)
		}
		l.active = r.On[i].Node
		if l.Promoted != "" {
			if err := l.onlyOn(ctx, l.Runs, l.hosts.Nodes()...); err != nil {
				return err
			}
		}
		return cmp.Or(l.onlyOn(ctx, cmp.Or(l.Promoted, l.Runs), l.active), l.shell(ctx, l.active, l.Effect))
	})
}

// monitor waits for the first result of the recurring monitor, which the metrics show.
func (l *life) monitor(ctx context.Context) error {
	sample := fmt.Sprintf(`ha_operation_duration_seconds{node=%q,operation="monitor",resource=%q}`, l.active, resource)
	if err := l.await(ctx, func(*client.Status) error { return l.shell(ctx, l.active, "ha metrics | grep -F '"+sample+"'") }); err != nil {
		return err
	}
	return l.settle(ctx) // and that result was no failure
}

func (l *life) sabotage(ctx context.Context) error {
	l.broken = l.active
	if err := l.shell(ctx, l.active, l.Break); err != nil {
		return err
	}
	return l.await(ctx, func(s *client.Status) error {
		if !slices.ContainsFunc(s.Failures, l.provoked) {
			return errors.New("the monitor notices nothing")
		}
		return nil
	})
}

// provoked tells whether a failure follows from the break: the monitor's, once, and that of the
// demotion of a primary that is dead.
func (l *life) provoked(f client.Failure) bool {
	monitor := strings.HasPrefix(f.Operation, "monitor every") && f.Count == "1"
	return f.Node == l.broken && (monitor || f.Operation == "demote" && f.RC == cluster.CodeNotRunning)
}

func (l *life) move(ctx context.Context) error {
	other := slices.DeleteFunc(l.hosts.Nodes(), func(n string) bool { return n == l.active })[0]
	if err := l.shell(ctx, other, "ha resource move --wait 0 "+l.target()+" "+other); err != nil {
		return err
	}
	return l.settleOn(ctx, other)
}

func (l *life) stop(ctx context.Context) error {
	if err := l.shell(ctx, l.active, "ha resource stop "+l.target()); err != nil {
		return err
	}
	return l.await(ctx, func(s *client.Status) error {
		if r := primitive(s); len(r.On) > 0 {
			return fmt.Errorf("it is %s on %s", r.State, r.On[0].Node)
		}
		return l.onlyOn(ctx, l.Runs)
	})
}

// await repeats a check until it passes. Any failure that was not provoked ends the wait.
func (l *life) await(ctx context.Context, check func(*client.Status) error) (last error) {
	for ; ; time.Sleep(pause) {
		s, err := l.hosts.ClusterStatus(ctx)
		if err == nil {
			if i := slices.IndexFunc(s.Failures, func(f client.Failure) bool { return !l.provoked(f) }); i >= 0 {
				return fmt.Errorf("%s failed on %s: %s", s.Failures[i].Operation, s.Failures[i].Node, s.Failures[i].Outcome)
			}
			err = check(s)
		}
		if ctx.Err() != nil {
			return cmp.Or(last, ctx.Err())
		}
		if last = err; err == nil {
			return nil
		}
	}
}

// onlyOn checks that a command succeeds on these nodes and fails on the others.
func (l *life) onlyOn(ctx context.Context, command string, nodes ...string) error {
	for _, node := range l.hosts.Nodes() {
		err := l.shell(ctx, node, command)
		_, saidNo := errors.AsType[*lab.ExitError](err)
		switch wanted := slices.Contains(nodes, node); {
		case err == nil && !wanted:
			return fmt.Errorf("it is active on %s, where it should not be", node)
		case err != nil && (wanted || !saidNo):
			return err
		}
	}
	return nil
}

// prelude is what the catalog's commands may use.
const prelude = `attribute() { /run/ha/sbin/crm_attribute --lifetime reboot --query --quiet --name "$1"; }
listens() { ss -Hltun "sport = :$1" | grep -q .; }
`

func (l *life) shell(ctx context.Context, node, script string) error {
	if _, stderr, err := l.hosts.Output(ctx, node, "sh", "-ec", prelude+script); err != nil {
		if strings.Contains(script, "\n") {
			script = "a script"
		}
		return fmt.Errorf("%s on %s: %w %s", script, node, err, stderr[max(0, len(stderr)-300):])
	}
	return nil
}

func primitive(s *client.Status) client.Resource {
	for _, r := range s.Resources {
		if len(r.Members) > 0 {
			r = r.Members[0]
		}
		if r.ID == resource {
			return r
		}
	}
	return client.Resource{State: "not configured"}
}
