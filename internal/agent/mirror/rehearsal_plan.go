package mirror

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/unit"

	"linuxha/internal/agent/mirror/trial"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/sandbox"
)

// rehearsalPlan is what the configuration specifies for a rehearsal.
type rehearsalPlan struct {
	units     []trial.Unit // in the order of their starts
	addresses []netip.Addr // the virtual IPs
}

// planRehearsal returns why the services on a volume cannot be rehearsed, or else what to start.
func planRehearsal(state *cluster.State, id string, now time.Time) (plan rehearsalPlan, err error) {
	cfg := &state.Config
	for _, resource := range rehearsedResources(state, id) {
		r := cfg.FindResource(resource)
		agent, _ := cfg.ParamsOf(r)
		switch below := cluster.VolumeOf(state, resource); {
		case below != nil && below.ID == id, cluster.IsAddressAgent(agent):
		case below != nil:
			return plan, fmt.Errorf("a service on %s also needs the volume %s, and two snapshots would not be of the same moment", id, below.ID)
		case agent.Class != "systemd" || cluster.IsMountAgent(agent):
			return plan, fmt.Errorf("%s cannot be rehearsed, because only systemd services run in the sandbox, and its agent is %s", resource, agent)
		default:
			u := trial.Unit{Resource: resource, Agent: agent, Checks: cfg.ChecksOf(r)}
			u.Timeout, u.ByUnit = cfg.At(now).Timeout(r, "start")
			plan.units = append(plan.units, u)
			plan.addAddressesOf(cfg, state.Agreed().ServiceOf(resource))
		}
	}
	if plan.units == nil {
		return plan, notNow{fmt.Errorf("no service is configured to run on %s", id)}
	}
	return plan, nil
}

// rehearsedResources returns the primitives that are to run after a volume, and all that those start after.
func rehearsedResources(state *cluster.State, id string) []string {
	isStopped := func(resource string) bool {
		v := state.Agreed().ServiceOf(resource)
		return v == nil || v.Stopped || !slices.Contains(v.Parts, resource)
	}
	dependents := state.Config.Dependents()
	users := slices.DeleteFunc(dependents(id), isStopped)
	var resources []string
	state.Config.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		precedesUser := slices.ContainsFunc(dependents(r.ID), func(later string) bool { return slices.Contains(users, later) })
		if r.Kind == cluster.Primitive && (precedesUser || slices.Contains(users, r.ID)) {
			resources = append(resources, r.ID)
		}
	})
	// A resource has more dependents than any that starts after it.
	slices.SortStableFunc(resources, func(a, b string) int { return cmp.Compare(len(dependents(b)), len(dependents(a))) })
	return resources
}

func (p *rehearsalPlan) addAddressesOf(cfg *cluster.Config, service *cluster.Service) {
	for _, ip := range cluster.VirtualIPsOf(cfg, cfg.FindResource(service.ID)) {
		if prefix, err := cluster.ParseAddress(ip.Address); err == nil && !slices.Contains(p.addresses, prefix.Addr()) { // A claimed one may have none.
			p.addresses = append(p.addresses, prefix.Addr())
		}
	}
}

// engineUnits run containers, whose storage cannot lie on an overlay.
var engineUnits = []string{"containerd.service", "docker.service", "docker.socket", "podman.service", "podman.socket"}

// sandboxSpec describes the sandbox for a plan, on a snapshot's device.
func (p rehearsalPlan) sandboxSpec(cfg *cluster.Config, id, device string, hostAddresses []netip.Addr) sandbox.Spec {
	task, _ := json.Marshal(p.units) // Plain data never fails.
	return sandbox.Spec{
		Device: device, MountPoint: config.VolumeMountPoint(id), Directories: config.VolumeDirectories(cfg, id),
		Omitted: clusterMountPoints(cfg), Masked: append([]string{"ha.service", "ha-witness.service"}, engineUnits...),
		Addresses: slices.Concat(p.addresses, hostAddresses), Task: task,
	}
}

// resolved returns a path as the mount table has it. One that does not exist stays as it is.
func resolved(path string) string {
	target, _ := filepath.EvalSymlinks(path)
	return cmp.Or(target, path)
}

// clusterMountPoints returns the directories on which any resource mounts a file system.
func clusterMountPoints(cfg *cluster.Config) (directories []string) {
	cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		switch agent, _ := cfg.ParamsOf(r); {
		case cluster.MountsDirectly(agent):
			if directory, err := cluster.CleanDirectory(cfg.Param(r, "directory")); err == nil {
				directories = append(directories, resolved(directory))
			}
		case cluster.IsMountAgent(agent):
			directories = append(directories, unit.UnitNamePathUnescape(strings.TrimSuffix(agent.Type, ".mount")))
		}
	})
	return directories
}
