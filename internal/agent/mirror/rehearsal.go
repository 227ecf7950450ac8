package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/mirror/trial"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/sandbox"
)

// A rehearsal starts a volume's services on the spare, in a sandbox and on a snapshot. Its result only warns,
// because a service may lack nothing but the network.

// SandboxCommand is the first argument with which this binary must call SandboxMain.
const SandboxCommand = "agent-sandbox"

// SandboxMain runs a stage of a rehearsal's sandbox.
func SandboxMain() error { return sandbox.Main(trial.CarryOut) }

const (
	// rehearsalTime limits a whole rehearsal, whatever the timeouts of its units are.
	rehearsalTime = 2 * time.Hour
	// leastRehearsalStore is enough for the writes of a few minutes, so a large volume needs no large root disk.
	leastRehearsalStore = 256 << 20
	// rehearsalPause follows a weekly rehearsal, and failedPause one that has failed, so that a repair ends its alert.
	rehearsalPause = 7 * 24 * time.Hour
	failedPause    = 24 * time.Hour
)

// rehearse returns the result of a rehearsal, and records it. One that is refused or interrupted has none.
func (in *instance) rehearse(ctx context.Context, by string, dryRun bool) (*client.VolumeAnswer, error) {
	state := in.host.State()
	plan, err := in.checkRehearsal(ctx, state)
	if err != nil || dryRun {
		return &client.VolumeAnswer{}, err
	}
	result, err := in.runRehearsal(ctx, state, plan)
	if err != nil {
		return nil, err
	}
	r := &cluster.Rehearsal{Time: time.Now(), Error: cluster.Shortened(result.Error), Starts: result.Starts, Checks: result.Checks}
	if err := in.recordRehearsal(ctx, by, r); err != nil {
		return nil, notNow{fmt.Errorf("the rehearsal has ended, but its result cannot be recorded: %w", err)}
	}
	return &client.VolumeAnswer{Rehearsal: r, Journal: result.Journal}, nil
}

// checkRehearsal refuses what the sandbox cannot verify.
func (in *instance) checkRehearsal(ctx context.Context, state *cluster.State) (rehearsalPlan, error) {
	plan, err := planRehearsal(state, in.id, time.Now())
	enforcing, _ := os.ReadFile("/sys/fs/selinux/enforce") // Without the file, SELinux is off.
	switch {
	case state.FormatInUse() < cluster.FormatVolumeCare:
		return plan, notNow{errors.New(cluster.NoVolumeCare)}
	case err != nil:
		return plan, err
	case !hasSystemd():
		return plan, errors.New("a rehearsal needs systemd")
	case string(enforcing) == "1":
		return plan, errors.New("a host that enforces SELinux cannot rehearse, because the sandbox's files would have other labels")
	}
	if _, _, err := in.checkSnapshot(ctx); err != nil {
		return plan, err
	}
	if err := in.checkSnapshotTools(ctx); err != nil {
		return plan, err
	}
	for _, u := range plan.units {
		needed, err := run(ctx, nil, "systemctl", "show", "--value", "--property=Requires,BindsTo,Wants", "--", systemd.Unit(u.Agent.Type))
		if err != nil {
			return plan, notNow{err}
		}
		if slices.ContainsFunc(strings.Fields(needed), func(unit string) bool { return slices.Contains(engineUnits, unit) }) {
			return plan, fmt.Errorf("%s cannot be rehearsed, because it needs a container engine", u.Resource)
		}
	}
	return plan, nil
}

func (in *instance) runRehearsal(ctx context.Context, state *cluster.State, plan rehearsalPlan) (result trial.Result, err error) {
	s, err := in.takeSnapshot(ctx, client.SnapshotOptions{Limit: rehearsalTime}, leastRehearsalStore)
	if err != nil {
		return result, err
	}
	defer s.release(ctx)
	spec := plan.sandboxSpec(&state.Config, in.id, s.device.Path(), hostAddresses())
	output, failure := sandbox.Run(s.ctx, []string{in.host.Program, SandboxCommand}, spec)
	// A service that has lost its disk proves nothing by its failure.
	if err := s.checkIntact(ctx); err != nil {
		return result, fmt.Errorf("the rehearsal was interrupted, because its snapshot has ended: %w", err)
	}
	if failure != nil {
		return result, failure
	}
	return result, json.Unmarshal(output, &result)
}

// hostAddresses returns those to which a service may be bound, or which the host's name may have.
func hostAddresses() (addresses []netip.Addr) {
	all, _ := net.InterfaceAddrs() // Without them, only such a service fails.
	for _, each := range all {
		if prefix, err := netip.ParsePrefix(each.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			addresses = append(addresses, prefix.Addr())
		}
	}
	return addresses
}

func (in *instance) recordRehearsal(ctx context.Context, by string, r *cluster.Rehearsal) error {
	e := cluster.Event{Kind: "resource", Node: in.host.Node, Resource: in.id}
	e.Text = fmt.Sprintf("the rehearsal of %s on %s, requested by %s, has passed", in.id, in.host.Node, by)
	if r.Error != "" {
		e.Severity, e.Text = "warning", fmt.Sprintf("the rehearsal of %s on %s, requested by %s, has failed: %s", in.id, in.host.Node, by, r.Error)
	}
	self := in.host.State().Member(in.host.Node)
	if self == nil {
		return errors.New("this node was removed")
	}
	return in.host.Daemon.Commit(ctx, append(cluster.SetRehearsal(self, in.id, r), cluster.Command{Event: &e})...)
}

// hasPassed reports whether a pause has passed since a time.
func hasPassed(pause time.Duration, since, now time.Time) bool {
	return now.Sub(since) >= pause || cluster.IsFromWrongClock(since, now)
}

// rehearsalIsDue reports whether the option rehearse asks for one on a node now.
func rehearsalIsDue(state *cluster.State, node string, params builtin.VolumeParams, id string, now time.Time) bool {
	self, record := state.Member(node), cluster.VolumeRecord(state, id)
	isSpare := record.Primary != "" && record.Primary != node && volume.IsWhole(record)
	if !params.RehearsesWeekly || !isSpare || self == nil || !cluster.ManagesVolumeOn(state, self, id) {
		return false
	}
	switch last := cluster.RehearsalOn(self, id); {
	case last == nil:
		return true
	case last.Error != "":
		return hasPassed(failedPause, last.Time, now)
	default:
		return hasPassed(rehearsalPause, last.Time, now)
	}
}

// rehearseUnattended records a lasting refusal as a failure, because no administrator would see it otherwise.
func (in *instance) rehearseUnattended(ctx context.Context) error {
	const by = "its schedule"
	_, err := in.rehearse(ctx, by, false)
	if _, isTemporary := errors.AsType[notNow](err); err == nil || isTemporary || ctx.Err() != nil {
		return err
	}
	return in.recordRehearsal(ctx, by, &cluster.Rehearsal{Time: time.Now(), Error: cluster.Shortened(err.Error())})
}

// outdatedRehearsals returns the commands that delete the results which no longer say anything. Those are the
// results for a copy that the node has lost, those from before an upgrade of its packages, and the failure of services
// that have since run there.
func outdatedRehearsals(state *cluster.State, self *cluster.Member, upgrades map[string]time.Time) (commands []cluster.Command) {
	for _, id := range cluster.RehearsedVolumes(self) {
		own, _ := volume.CopiesOf(cluster.VolumeRecord(state, id), self.Name)
		hasCopy := own.Node != ""
		if !hasCopy || rehearsalIsOutdated(state, self, id, upgrades[id]) {
			commands = append(commands, cluster.SetRehearsal(self, id, nil)...)
		}
	}
	return commands
}

func rehearsalIsOutdated(state *cluster.State, self *cluster.Member, id string, upgraded time.Time) bool {
	last := cluster.RehearsalOn(self, id)
	if last == nil || last.Time.Before(upgraded) {
		return true
	}
	hasFailed := last.Error != ""
	return hasFailed && servesAllOn(state, self, id)
}

func servesAllOn(state *cluster.State, self *cluster.Member, id string) bool {
	if cluster.VolumeRecord(state, id).Primary != self.Name {
		return false
	}
	isDown := func(resource string) bool { return !cluster.InstanceOn(state, self, resource).Healthy() }
	return !slices.ContainsFunc(state.Config.Dependents()(id), isDown)
}
