package vm

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/platform"
)

// Prepare reports what would keep the guest from starting on this node.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem {
	params := builtin.ParseVMParams(op.Params)
	domain, err := validate(params)
	if err == nil {
		params.Definition, err = a.complete(domain.UUID, params.Definition)
	}
	if err == nil {
		domain, err = validate(params)
	}
	if err != nil {
		return plugin.Invalid(err)
	}
	var problems []cluster.AgentProblem
	err = a.ask(ctx, func(s *session) error {
		if problems = s.check(domain); s.ctx.Err() != nil {
			return errNotResponding
		}
		return nil
	})
	if err != nil {
		problems = []cluster.AgentProblem{{Text: err.Error(), Hint: "install and start it: systemctl enable --now libvirtd (with modular daemons: virtqemud)"}}
	}
	return slices.Concat(problems, checkDevices(ctx, domain), checkTPM(ctx, domain))
}

// check asks libvirt whether this host can run a guest.
func (s *session) check(domain *builtin.Domain) (problems []cluster.AgentProblem) {
	add := func(hint, format string, args ...any) {
		problems = append(problems, cluster.AgentProblem{Text: fmt.Sprintf(format, args...), Hint: hint})
	}
	if version, err := s.ConnectGetLibVersion(); err == nil {
		if err := platform.Libvirt.Check(fmt.Sprintf("%d.%d", version/1e6, version/1e3%1e3)); err != nil {
			problems = append(problems, cluster.AgentProblem{Text: err.Error(), Remark: true})
		}
	}
	if defined, err := s.DomainLookupByName(domain.Name); err == nil && defined.UUID != domainOf(domain.UUID).UUID {
		if persistent, _ := s.DomainIsPersistent(defined); persistent != 0 { // or it is this guest, before its UUID was changed
			add("rename one of them: virsh domrename "+domain.Name+" NEW_NAME", "libvirt has another guest named %s", domain.Name)
		}
	}
	if autostart, _ := s.DomainGetAutostart(domainOf(domain.UUID)); autostart != 0 {
		problems = append(problems, cluster.AgentProblem{Unsafe: true, Hint: "virsh autostart --disable " + domain.UUID,
			Text: fmt.Sprintf("libvirt starts %s at boot, so it could run on two nodes", domain.Name)})
	}
	emulator, arch, machine, kind := optional(domain.Emulator), optional(domain.OS.Arch), optional(domain.OS.Machine), optional(domain.Type)
	if _, err := s.ConnectGetDomainCapabilities(emulator, arch, machine, kind, 0); err != nil {
		add("compare the definition with 'virsh capabilities'", "libvirt cannot run this type of guest: %v", err)
	} else if cpu := domain.CPU; cpu.Model != "" && domain.Type == "kvm" && cmp.Or(cpu.Mode, "custom") == "custom" {
		// Software emulation leaves out the features that it lacks.
		if _, err := s.ConnectCompareHypervisorCPU(emulator, arch, machine, kind, "<cpu>"+cpu.Inner+"</cpu>", uint32(libvirt.ConnectCompareCPUFailIncompatible)); err != nil {
			add("choose a model that all nodes support: 'virsh hypervisor-cpu-baseline'", "the host cannot provide the CPU model %s: %v", cpu.Model, err)
		}
	}
	if _, kib, _, _, _, _, _, _, err := s.NodeGetInfo(); err == nil && kib<<10 < domain.MemoryBytes {
		add("", "the guest needs %d MiB of memory, and the host has %d MiB", domain.MemoryBytes>>20, kib>>10)
	}
	for _, nic := range domain.Interfaces {
		if name := nic.Source.Network; name != "" {
			network, err := s.NetworkLookupByName(name)
			if err != nil {
				problems = append(problems, lacks(cluster.FromAdministrator, "define it with 'virsh net-define'", "libvirt has no network %s", name))
			} else if active, _ := s.NetworkIsActive(network); active == 0 {
				problems = append(problems, lacks(cluster.FromResource, "virsh net-start "+name, "libvirt's network %s is not active", name))
			}
		}
	}
	return problems
}

// checkDevices looks for the guest's bridges and disks.
func checkDevices(ctx context.Context, domain *builtin.Domain) (problems []cluster.AgentProblem) {
	const hint = "provide it on this node, unless a resource that starts earlier does"
	for _, nic := range domain.Interfaces {
		if name := cmp.Or(nic.Source.Bridge, nic.Source.Dev); name != "" && nic.Source.Network == "" {
			if _, err := net.InterfaceByName(name); err != nil {
				problems = append(problems, lacks(cluster.FromResource, hint, "there is no bridge or interface %s", name))
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, storagePatience)
	defer cancel()
	for _, disk := range domain.Disks {
		path := cmp.Or(disk.Source.File, disk.Source.Dev)
		if path == "" || disk.Source.StartupPolicy == "optional" {
			continue
		}
		if err, answered := plugin.Within(ctx, func() error { _, err := os.Stat(path); return err }); !answered {
			return append(problems, lacks(cluster.FromAdministrator, "", "the storage of %s is not responding", path))
		} else if err != nil {
			problems = append(problems, lacks(cluster.FromResource, hint, "there is no disk %s", path))
		}
	}
	return problems
}

func lacks(from cluster.Prerequisite, hint, format string, args ...any) cluster.AgentProblem {
	return cluster.AgentProblem{Parameter: "definition", Text: fmt.Sprintf(format, args...), Hint: hint, Remark: true, Lacks: from}
}

func optional(text string) libvirt.OptString {
	if text == "" {
		return nil
	}
	return libvirt.OptString{text}
}
