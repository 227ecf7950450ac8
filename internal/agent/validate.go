package agent

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/ocf"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/view/redact"
)

// validateTime bounds the validation of one resource.
const validateTime = 5 * time.Second

// validation is how an OCF agent is asked whether it could start a resource.
type validation struct {
	required string // the parameter without which there is nothing to validate
	run      func(*Runner, context.Context, event.Operation) *cluster.AgentProblem
}

// validations lists the OCF agents whose validate-all pulls, starts and configures nothing, by
// their source in resource-agents 4.12. That of other agents may: some create directories or
// mount file systems.
var validations = map[cluster.Agent]validation{
	cluster.PodmanAgent:        {"image", (*Runner).validateAll},
	cluster.VirtualDomainAgent: {"config", (*Runner).validateDomain},
}

// validate reports what would keep one of those agents from starting a resource. These are
// remarks, so a configuration can be applied before its image or guest is installed.
func (r *Runner) validate(ctx context.Context, use cluster.AgentUse, v validation) []cluster.AgentProblem {
	op, err := plugin.OperationOf(use, "validate-all")
	if err != nil {
		return []cluster.AgentProblem{{Resource: use.Resource, Text: err.Error()}}
	}
	if paramOf(op, v.required) == "" { // a rule may set it
		return nil
	}
	// A caller that runs out of time would lose its findings about all other resources.
	if end, ok := ctx.Deadline(); ok && time.Until(end) < validateTime+time.Second {
		if last, known := r.validated.Load(use.Resource); known && slices.Equal(last.(verdict).params, use.Params) {
			return slices.Clone(last.(verdict).problems)
		}
		return []cluster.AgentProblem{{Resource: use.Resource, Remark: true, Text: "it was not validated, because the other resources took too long"}}
	}
	ctx, cancel := context.WithTimeout(ctx, validateTime)
	defer cancel()
	var problems []cluster.AgentProblem
	if p := v.run(r, ctx, op); p != nil {
		p.Resource, p.Remark = use.Resource, true
		p.Text = said.Why(redact.Values(said.Secrets(use.Params, op.Params), p.Text), "")
		problems = append(problems, *p)
	}
	r.validated.Store(use.Resource, verdict{use.Params, problems})
	return slices.Clone(problems)
}

// verdict is the result of a resource's last validation.
type verdict struct {
	params   []cluster.NVPair
	problems []cluster.AgentProblem
}

func paramOf(op event.Operation, name string) string {
	return cluster.Value([]cluster.AttrSet{{Pairs: op.Params}}, name)
}

// validateAll runs the agent's action of that name. It needs no record, because it changes nothing.
func (r *Runner) validateAll(ctx context.Context, op event.Operation) *cluster.AgentProblem {
	p := &cluster.AgentProblem{Lacks: cluster.FromAdministrator}
	host := r.ocfHost()
	host.Syslog = false // it would log the same line at every inspection
	op.Timeout = validateTime
	path, err := ocf.Path(r.o.OCFRoot, op.Agent)
	if err != nil {
		p.Text = err.Error()
		return p
	}
	env, err := ocf.Environment(host, op)
	if err != nil {
		p.Text = err.Error()
		return p
	}
	output, err := outputOf(ctx, env, path, op.Action)
	// The first reason is the cause: VirtualDomain adds "environment is invalid" to each. The other
	// lines have timestamps, which would make each finding a new one.
	var reason string
	for line := range strings.Lines(output) {
		if reason, _ = ocf.Output(line); reason != "" {
			break
		}
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		p.Text, p.Lacks = fmt.Sprintf("it was not validated: %s took more than %v", op.Agent, validateTime), "" // the host may just be busy
	case reason == "":
		p.Text = fmt.Sprintf("validate-all of %s failed: %v", op.Agent, err)
	default:
		p.Text = reason
	}
	exit, ran := errors.AsType[*exec.ExitError](err)
	if op.Agent == cluster.VirtualDomainAgent && ran && exit.ExitCode() == cluster.CodeNotInstalled {
		p.Lacks = cluster.FromResource // its XML file may be on a file system that the cluster mounts
	}
	return p
}

// validateDomain also asks libvirt, because VirtualDomain's validate-all passes without it.
func (r *Runner) validateDomain(ctx context.Context, op event.Operation) *cluster.AgentProblem {
	if !r.libvirtStartsOnDemand(ctx) {
		args := []string{"virsh", "--quiet", "uri"}
		if uri := paramOf(op, "hypervisor"); uri != "" {
			args = slices.Insert(args, 1, "--connect="+uri)
		}
		output, err := outputOf(ctx, append(r.environ(), "LC_ALL=C"), args...)
		if err != nil {
			if ctx.Err() != nil {
				output = fmt.Sprint("no answer within ", validateTime)
			} else if output == "" {
				output = err.Error()
			}
			return &cluster.AgentProblem{Lacks: cluster.FromAdministrator, Text: "libvirt is not available: " + output, Hint: "check 'systemctl status libvirtd' on that node"}
		}
	}
	if paramOf(op, "hypervisor") == "" { // or the agent would connect to libvirt, for a value that validate-all does not use
		op.Params = append(op.Params, cluster.NVPair{Name: "hypervisor", Value: "qemu:///system"})
	}
	return r.validateAll(ctx, op)
}

// libvirtStartsOnDemand reports whether a connection would make systemd start libvirt's daemon.
func (r *Runner) libvirtStartsOnDemand(ctx context.Context) bool {
	return slices.ContainsFunc([]string{"libvirtd", "virtqemud"}, func(name string) bool {
		return r.systemd.Active(ctx, name+".socket") && !r.systemd.Active(ctx, name+".service")
	})
}

// outputOf runs a program, and returns the beginning of its output.
func outputOf(ctx context.Context, env []string, args ...string) (string, error) {
	out := &spawn.Head{Limit: maxOutput}
	err := spawn.Run(ctx, spawn.Job{Args: args, Env: env, Stdout: out, Stderr: out})
	return out.String(), err
}
