package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/coverage"
)

func askUnit(ctx context.Context, node string, q client.UnitQuestion) (*client.UnitFacts, error) {
	v, err := connect().AskHost(ctx, node, client.HostQuestion{Unit: &q})
	if err != nil {
		return nil, err
	}
	if v.Unit == nil || len(v.Unit.Data) != len(q.Data) {
		return nil, fmt.Errorf("%s runs an older version of ha; upgrade it first", node)
	}
	return v.Unit, nil
}

// askHosts returns a copy of hosts, each with its answer.
func askHosts(ctx context.Context, hosts []protect.Host, q client.UnitQuestion) ([]protect.Host, error) {
	hosts = slices.Clone(hosts)
	for i := range hosts {
		facts, err := askUnit(ctx, hosts[i].Name, q)
		if err != nil {
			return nil, err
		}
		hosts[i].UnitFacts = *facts
	}
	return hosts, nil
}

// protectHosts returns the nodes that can run resources. Unless it needs all, it leaves out the absent ones.
func protectHosts(cmd *cobra.Command, needsAll bool) (hosts []protect.Host, err error) {
	status, err := awaitNodes(cmd, cluster.FormatGuard, func(n client.Node) bool { return needsAll || n.Reachable })
	if err != nil {
		return nil, err
	}
	forecast, err := connect().Readiness(cmd.Context(), false)
	if err != nil {
		return nil, err
	}
	for _, n := range status.Nodes {
		switch {
		case n.Witness:
			continue
		case n.State != "online":
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s is not online, so it is not inspected; repeat this command when it is back\n", n.Name)
			continue
		case n.Standby || n.Maintenance:
			return nil, fmt.Errorf("%s is in standby or maintenance; end that first", n.Name)
		}
		h := protect.Host{Name: n.Name}
		h.CanFence = slices.ContainsFunc(forecast.Fencing, func(f report.FencePath) bool { return f.Node == n.Name && f.Works })
		for _, s := range status.Services {
			if slices.Contains(s.On, n.Name) {
				h.Serves = append(h.Serves, s.ID)
			}
		}
		hosts = append(hosts, h)
	}
	return hosts, nil
}

// findUnits reads the state of the named units, and of the active units that start them.
// To take over a unit or its data, all nodes must take part. An update of its checks needs only those online.
func findUnits(cmd *cobra.Command, r protect.Request, names []string, cfg *cluster.Config) (units []protect.Unit, err error) {
	if directory := protect.UnitOf(cfg, names[0]); cluster.NamesProject(directory) && len(names) == 1 {
		u, err := findProject(cmd, directory, cfg)
		return []protect.Unit{u}, err
	}
	isNew := func(name string) bool { return protect.ResourceOf(cfg, protect.UnitOf(cfg, name)) == "" }
	hosts, err := protectHosts(cmd, r.Data != nil || slices.ContainsFunc(names, isNew))
	if err != nil {
		return nil, err
	}
	var triggers []string
	for _, name := range names {
		u, err := findUnit(cmd.Context(), hosts, name, cfg)
		if err != nil {
			return nil, err
		}
		if protect.Includes(units, u.Name) {
			return nil, usage("the unit %s is named twice", u.Name)
		}
		units = append(units, u)
		for _, h := range u.Active() {
			triggers = append(triggers, h.TriggeredBy...)
		}
	}
	for _, name := range triggers {
		u, err := findUnit(cmd.Context(), hosts, name, cfg)
		if err != nil {
			return nil, err
		}
		if len(u.Active()) > 0 && !protect.Includes(units, u.Name) {
			units = append(units, u)
		}
	}
	if slices.ContainsFunc(units, func(u protect.Unit) bool { return isNew(u.Name) }) { // that may be a trigger
		_, err = awaitAllOnline(cmd, cluster.FormatGuard)
	}
	return units, err
}

// findUnit resolves an alias, which would vanish when the unit is disabled.
func findUnit(ctx context.Context, hosts []protect.Host, name string, cfg *cluster.Config) (u protect.Unit, err error) {
	u.Name = protect.ShortName(name)
	if u.Hosts, err = askHosts(ctx, hosts, client.UnitQuestion{Name: u.Name}); err != nil {
		return u, err
	}
	actual := protect.UnitOf(cfg, name)
	if i := slices.IndexFunc(u.Hosts, func(h protect.Host) bool { return h.Installed }); i >= 0 {
		actual = protect.ShortName(cmp.Or(u.Hosts[i].ID, name))
	}
	if actual != u.Name && protect.ResourceOf(cfg, name) == "" {
		u.Alias, u.Name = u.Name, actual
		u.Hosts, err = askHosts(ctx, hosts, client.UnitQuestion{Name: u.Name})
	}
	return u, err
}

// surveyUnits adds what the nodes find out about the units' sites and data, and about the address.
func surveyUnits(ctx context.Context, r protect.Request, units []protect.Unit) (err error) {
	address := cmp.Or(r.FirstAddress, r.Address)
	for i := range units {
		u := &units[i]
		q := client.UnitQuestion{Name: u.Name, Address: address, OwnAddress: address == "", Configured: true, Web: coverage.IsWebServer(u.Name)}
		q.FindData, q.Control = true, true
		for _, url := range r.Checks {
			if serverOf(units, url) == i {
				q.URLs = append(q.URLs, url)
			}
		}
		if i == 0 {
			q.Commands, q.Data = r.Commands, r.Data
		}
		if u.Hosts, err = askHosts(ctx, u.Hosts, q); err != nil {
			return err
		}
	}
	if units[0].IsProject() { // It may have changed since the first look.
		if units[0], err = protect.FindProject(units[0], &cluster.Config{}); err != nil {
			return err
		}
	}
	if err := askVacancy(ctx, r, units[0]); err != nil {
		return err
	}
	return proveSharing(ctx, r, units[0])
}

// serverOf returns the index of the unit that listens on the port of a URL, or else 0.
func serverOf(units []protect.Unit, url string) int {
	onPort := func(l netip.AddrPort) bool { return l.Port() == cluster.CheckPort(cluster.Check{HTTP: url}) }
	return max(0, slices.IndexFunc(units, func(u protect.Unit) bool {
		return !protect.IsTrigger(u.Name) && slices.ContainsFunc(u.Hosts, func(h protect.Host) bool { return slices.ContainsFunc(h.Listens, onPort) })
	}))
}

// askVacancy records in the hosts of u whether a new address can be used there.
func askVacancy(ctx context.Context, r protect.Request, u protect.Unit) error {
	if !r.AddsAddress() || r.Address == "" {
		return nil
	}
	answers, err := askHosts(ctx, u.Hosts, client.UnitQuestion{Name: u.Name, Address: r.Address, Claimed: r.Claim != "", NoSites: true})
	for i, a := range answers {
		h := &u.Hosts[i]
		h.Interface, h.AddressProblem, h.NonlocalBind = a.Interface, a.AddressProblem, a.NonlocalBind
	}
	return err
}

// proveSharing has the only node that runs u test whether the others see its disks.
func proveSharing(ctx context.Context, r protect.Request, u protect.Unit) error {
	if r.Data == nil || r.Disks != nil || len(u.Active()) != 1 {
		return nil
	}
	q := client.UnitQuestion{Name: u.Name, FindData: true, Data: r.Data}
	var holder *protect.Host
	for i, h := range u.Hosts {
		if h.Active {
			holder = &u.Hosts[i]
		} else {
			q.SharedWith = append(q.SharedWith, h.Name)
		}
	}
	facts, err := askUnit(ctx, holder.Name, q)
	if err == nil {
		holder.Data = facts.Data
	}
	return err
}

// unitsOutOfReach is a refusal, so that the command does not wait for a lost node.
func unitsOutOfReach(node string) error {
	text := fmt.Sprintf("%s is lost, so its units can be neither inspected nor changed; "+
		"bring it back, or if it is gone permanently, run 'ha fence confirm %[1]s' and 'ha node remove %[1]s'", node)
	return &client.Refusal{Kind: cluster.RefusedUnsafe, Text: text}
}

func awaitAllOnline(cmd *cobra.Command, format int) (*client.Status, error) {
	return awaitNodes(cmd, format, func(client.Node) bool { return true })
}

// awaitNodes gives a node that has just joined some time. It also waits until that format is in use.
func awaitNodes(cmd *cobra.Command, format int, isNeeded func(client.Node) bool) (status *client.Status, err error) {
	_, err = waitFor(cmd, 15*time.Second, func(ctx context.Context) (waits []string, err error) {
		if status, err = connect().Status(ctx); err != nil {
			return nil, err
		}
		for _, n := range status.Nodes {
			if n.State == "online" || n.Witness || !isNeeded(n) {
				continue
			}
			if n.State == "unclean" && !n.Reachable {
				return nil, unitsOutOfReach(n.Name)
			}
			waits = append(waits, n.Name+" to be online")
		}
		if waits == nil && !status.Quorate {
			waits = []string{"quorum"}
		}
		state, err := connect().State(ctx)
		if err == nil && waits == nil && state.FormatInUse() < format {
			waits = []string{"all nodes to be upgraded to this version of ha"}
		}
		return waits, err
	})
	if err != nil {
		return nil, fmt.Errorf("%w; see 'ha status'", err)
	}
	return status, nil
}
