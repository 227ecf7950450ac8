package units

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/agent/sites"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/sockets"
	"linuxha/internal/driver/watchdog"
	"linuxha/internal/host/platform"
	"linuxha/internal/view/coverage"
)

func (u *Units) answerHost(ctx context.Context, q client.HostQuestion, view *client.HostView) (answered bool, err error) {
	if q.Unit == nil {
		return false, nil
	}
	view.Unit, err = u.answerUnit(ctx, q.By, q.Unit)
	return true, err
}

// answerUnit inspects, claims or releases a systemd unit, for 'ha protect' and 'ha unprotect'.
func (u *Units) answerUnit(ctx context.Context, by string, q *client.UnitQuestion) (*client.UnitFacts, error) {
	if q.Disable || q.Release {
		return u.handOverUnit(ctx, by, q)
	}
	if q.Move != nil {
		return u.moveVolumes(q)
	}
	limit := 2 * plugin.QuestionTime
	if cluster.NamesProject(q.Name) {
		limit = projectTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s, project, err := u.inspect(ctx, q)
	if err != nil {
		return nil, err
	}
	facts := &client.UnitFacts{Installed: s.Loaded, Active: s.Active, Enabled: s.Enabled, Listens: s.Listens, Project: project}
	facts.ID, facts.Static, facts.Wrapper, facts.StartTimeout, facts.ListensUDP = s.ID, s.Static, s.Wrapper, s.StartTimeout, s.ListensUDP
	facts.Parts, facts.TriggeredBy, facts.Triggers, facts.Dependents = s.Parts, s.TriggeredBy, s.Triggers, s.Dependents
	facts.ConfigDirectory = sites.ConfigDirectory(s.Command)
	if q.FindData {
		facts.HasSoftdog, facts.Hypervisor = watchdog.HasSoftdog(ctx), platform.Hypervisor(ctx)
	}
	if err := u.o.Runner.Storage().FindData(ctx, q, facts, u.o.AskHost); err != nil {
		return nil, err
	}
	if q.FindData && s.Active && project == nil {
		if err := u.findOutside(ctx, q, facts); err != nil {
			return nil, err
		}
	}
	if q.Address == "" && !q.OwnAddress {
		return facts, nil
	}
	address, err := cluster.ParseAddress(q.Address)
	if q.OwnAddress {
		address = netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	} else if err != nil {
		return nil, event.Refuse(cluster.RefusedInvalid, "%v", err)
	}
	if !q.OwnAddress && !q.Configured {
		facts.Interface, facts.AddressProblem = u.o.Runner.Addresses().Vacant(ctx, q.Address, q.Claimed)
	}
	facts.NonlocalBind = bindsNonlocal(address.Addr())
	facts.Beside = addressesBeside(address.Addr())
	if q.NoSites {
		return facts, nil
	}
	if facts.HostPorts, err = hostPorts(); err != nil {
		return nil, err
	}
	facts.FailedCommands = tryCommands(ctx, q.Commands, s.Active)
	return facts, u.surveySites(ctx, q, s, address.Addr(), facts)
}

func (u *Units) inspect(ctx context.Context, q *client.UnitQuestion) (systemd.State, *client.ProjectFacts, error) {
	if cluster.NamesProject(q.Name) {
		return u.inspectProject(ctx, q)
	}
	s, err := u.o.Runner.Systemd().Inspect(ctx, q.Name)
	return s, nil, err
}

// findOutside adds to facts what serves a unit's checked ports, and the pages of a question, in place of
// the unit's own processes.
func (u *Units) findOutside(ctx context.Context, q *client.UnitQuestion, facts *client.UnitFacts) error {
	var ports []uint16
	for _, url := range q.URLs {
		ports = append(ports, cluster.CheckPort(cluster.Check{HTTP: url}))
	}
	state, _ := u.o.Daemon.State()
	for _, use := range config.Uses(&state.Config) {
		if use.Agent.MayBeUnit() && systemd.Unit(use.Agent.Type) == systemd.Unit(q.Name) {
			ports = append(ports, state.Config.ServedPorts(state.Config.FindResource(use.Resource), netip.Addr{})...)
		}
	}
	outside, err := u.o.Runner.Systemd().Outside(ctx, q.Name, ports)
	facts.Engine, facts.ForeignListeners = outside.Engine, outside.Listeners
	return err
}

// surveySites adds the sites of a unit to facts, and the test of its configuration.
func (u *Units) surveySites(ctx context.Context, q *client.UnitQuestion, s systemd.State, virtual netip.Addr, facts *client.UnitFacts) error {
	survey := sites.Survey{Listens: s.Listens, Virtual: virtual, Web: q.Web, Control: q.Control}
	state, _ := u.o.Daemon.State()
	for _, m := range state.Members {
		survey.Nodes = append(survey.Nodes, m.Name)
	}
	for _, ip := range state.Config.VirtualIPs() {
		if address, err := cluster.ParseAddress(ip.Address); err == nil {
			survey.Further = append(survey.Further, address.Addr())
		}
	}
	for _, text := range q.URLs {
		url, err := cluster.Check{HTTP: text}.URL()
		if err != nil {
			return event.Refuse(cluster.RefusedInvalid, "%v", err)
		}
		survey.URLs = append(survey.URLs, url)
	}
	if server := sites.Recognize(s.Command); server != nil {
		began := time.Now()
		reading, err := server.Read(ctx, survey.Nodes)
		if ctx.Err() != nil {
			return fmt.Errorf("the configuration test of %s timed out, so its result is unknown; check the node's load, disks and DNS, and try again", q.Name)
		}
		if err != nil {
			facts.Invalid = err.Error()
		}
		survey.Hosts, facts.CertificateFiles, facts.Unread = reading.Hosts, reading.Certificates, reading.Unread(s.Listens)
		survey.Web, facts.Validate, facts.ValidateTook = true, server.Validate(), time.Since(began)
		if s.Command.Omitted != "" {
			facts.Validate, facts.Invalid, facts.Untestable = "", "", s.Command.Omitted
		}
	}
	if s.Active {
		facts.Sites = survey.Run(ctx)
	}
	// The field Check is for callers that take a single check, and do not know the option verify.
	if i := slices.IndexFunc(facts.Sites, func(s client.Site) bool { return s.Check != nil && s.Status < 400 && !s.Check.UsesTLS() }); i >= 0 {
		facts.Check = facts.Sites[i].Check
	}
	return nil
}

// tryCommands returns why some checks fail. Where the unit does not run, their programs must only exist.
func tryCommands(ctx context.Context, commands []string, active bool) map[string]string {
	failed := map[string]string{}
	for _, command := range commands {
		c := coverage.NamedCheck(command)
		_, err := c.Validate()
		if err == nil {
			err = check.Lacks(c)
		}
		if err == nil && active {
			if found := check.Diagnose(ctx, c); found.Reason != "" {
				err = errors.New(said.Why(found.Reason, found.Output)) // only the administrator who has asked sees it
			}
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			failed[command] = err.Error()
		}
	}
	return failed
}

func hostPorts() (ports []uint16, err error) {
	all, err := sockets.Listeners(func(sockets.Socket) bool { return true })
	for _, l := range all {
		ports = append(ports, l.Port())
	}
	slices.Sort(ports)
	return slices.Compact(ports), err
}

func bindsNonlocal(address netip.Addr) bool {
	family := "ipv6"
	if address.Is4() {
		family = "ipv4"
	}
	value, _ := os.ReadFile("/proc/sys/net/" + family + "/ip_nonlocal_bind")
	return string(value) == "1\n"
}

// handOverTimeout allows for a unit with a SysV script on a busy host, where systemctl reloads systemd several times.
const handOverTimeout = 2 * time.Minute

// handOverUnit gives a configured unit to the cluster or, with Release, back to systemd.
func (u *Units) handOverUnit(ctx context.Context, by string, q *client.UnitQuestion) (*client.UnitFacts, error) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	if cluster.NamesProject(q.Name) {
		return u.handOverProject(ctx, by, q)
	}
	unit := systemd.Unit(q.Name)
	if !u.o.Runner.ConfiguresUnit(unit) {
		return nil, event.Refuse(cluster.RefusedNotFound, "no resource runs the unit %.60q", unit)
	}
	text := fmt.Sprintf("%s disables %s at boot on %s", by, unit, u.o.Node)
	if q.Release {
		text = fmt.Sprintf("%s hands %s back to systemd on %s", by, unit, u.o.Node)
	}
	if err := u.o.Announce(ctx, cluster.Event{Kind: "node", Text: text}); err != nil {
		return nil, err
	}
	if !q.Release {
		return &client.UnitFacts{}, systemd.Claim(ctx, unit)
	}
	active, err := u.o.Runner.Systemd().Release(ctx, unit, q.Mounts)
	return &client.UnitFacts{Active: active}, err
}
