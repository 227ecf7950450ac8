package config

import (
	"reflect"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
)

// A postgres block is short for a promotable clone of ha:postgres, its virtual IPs and their
// constraints. The configuration stores only those, so nothing else has to know the block.

// What follows the name of a block in the names of its parts.
const (
	serverSuffix      = "-server"
	addressSuffix     = "-address"
	readAddressSuffix = cluster.ReadAddressSuffix
	nodesSuffix       = "-nodes"
	neverSuffix       = "-never-primary-"
)

// postgresBlock is the content of a block.
type postgresBlock struct {
	name, description    string
	address, readAddress string
	nodes, neverPrimary  []string
	params               []cluster.NVPair // of the agent
	claim                []cluster.NVPair // parameters of the virtual IPs
	meta                 []cluster.AttrSet
	healthPort           uint16
}

// expand returns the resources and constraints that the block stands for.
func (b *postgresBlock) expand() *cluster.Config {
	cfg := &cluster.Config{Resources: []cluster.Resource{b.clone()}}
	if b.address != "" || b.claim != nil {
		cfg.Resources = append(cfg.Resources, b.virtualIP(b.name+addressSuffix, b.address, cluster.NVPair{Name: cluster.ServesParam, Value: b.name}))
	}
	if id := b.name + readAddressSuffix; b.readAddress != "" {
		cfg.Resources = append(cfg.Resources, b.virtualIP(id, b.readAddress))
		// It falls back to the primary, and has no say in which instance that is.
		cfg.Colocations = []cluster.Colocation{
			{ID: id + "-with-server", Resource: id, With: b.name, Score: cluster.Infinity, Influence: "false"},
			{ID: id + "-with-replica", Resource: id, With: b.name, WithRole: settings.RoleUnpromoted.String(), Score: "1000", Influence: "false"},
		}
	}
	if role := cluster.Value(b.meta, TargetRole); role == settings.RoleStopped.String() { // or the addresses would count as down
		for i := range cfg.Resources[1:] {
			cfg.Resources[i+1].Meta = plainSet([]cluster.NVPair{{Name: TargetRole, Value: role}})
		}
	}
	if len(b.nodes) > 0 {
		for _, r := range cfg.Resources {
			cfg.Locations = append(cfg.Locations, confine(r.ID, b.nodes))
		}
	}
	for _, node := range b.neverPrimary {
		cfg.Locations = append(cfg.Locations, cluster.Location{
			ID: b.name + neverSuffix + node, Resource: b.name, Node: node, Role: settings.RolePromoted.String(), Score: "-" + cluster.Infinity,
		})
	}
	return cfg
}

func (b *postgresBlock) clone() cluster.Resource {
	server := cluster.Resource{ID: ServerOf(b.name), Kind: cluster.Primitive, Agent: builtin.Postgres.Agent, Params: plainSet(b.params)}
	if timeout := settings.FailureTimeout.Name; !says(b.meta, timeout) { // or a failed start would never be retried
		server.Meta = plainSet([]cluster.NVPair{{Name: timeout, Value: "1m"}})
	}
	server.Operations = advisedMonitors(builtin.Postgres)
	return cluster.Resource{
		ID: b.name, Kind: cluster.Clone, Description: b.description, HealthPort: b.healthPort, Children: []cluster.Resource{server},
		Meta: withFirst(b.meta, cluster.NVPair{Name: settings.Promotable.Name, Value: "true"}),
	}
}

// advisedMonitors returns the monitors that a block gives to a built-in agent.
func advisedMonitors(agent *builtin.Description) (monitors []cluster.Operation) {
	for _, a := range agent.Actions {
		if a.Name != "monitor" {
			continue
		}
		monitor := cluster.Operation{Name: a.Name, Interval: settings.DurationText(a.Interval)}
		if a.Role != "" {
			monitor.Attrs = []cluster.NVPair{{Name: settings.MonitorRole.Name, Value: a.Role}}
		}
		monitor.Attrs = append(monitor.Attrs, cluster.NVPair{Name: settings.OnFailure.Name, Value: "restart"}) // whatever the defaults say
		monitors = append(monitors, monitor)
	}
	return monitors
}

func (b *postgresBlock) virtualIP(id, address string, params ...cluster.NVPair) cluster.Resource {
	if address != "" {
		params = slices.Insert(params, 0, cluster.NVPair{Name: "address", Value: address})
	}
	return cluster.Resource{
		ID: id, Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent,
		Params:     plainSet(append(params, b.claim...)),
		Operations: []cluster.Operation{{Name: "monitor", Interval: advisedInterval(cluster.VirtualIPAgent)}},
	}
}

// confine keeps a resource, and its probes, off all other nodes: those may lack the software.
func confine(id string, nodes []string) cluster.Location {
	rule := cluster.Rule{Score: "-" + cluster.Infinity}
	for _, node := range nodes {
		rule.Conditions = append(rule.Conditions, cluster.Condition{Attribute: &cluster.AttrExpr{Attribute: "#uname", Operation: "ne", Value: node}})
	}
	return cluster.Location{ID: id + nodesSuffix, Resource: id, Discovery: "never", Rules: []cluster.Rule{rule}}
}

// confinedTo returns the nodes that confine has made a location from; nil for any other location.
func confinedTo(l *cluster.Location) (nodes []string) {
	if len(l.Rules) != 1 {
		return nil
	}
	namedInRule(&l.Rules[0], func(name string) { nodes = append(nodes, name) })
	if !reflect.DeepEqual(*l, confine(l.Resource, nodes)) {
		return nil
	}
	return nodes
}

// blockOf returns the block that a clone may have come from, or nil if it is no clone of ha:postgres.
func blockOf(cfg *cluster.Config, clone *cluster.Resource) *postgresBlock {
	if clone.Kind != cluster.Clone || len(clone.Children) != 1 || clone.Children[0].Agent != builtin.Postgres.Agent {
		return nil
	}
	b := &postgresBlock{name: clone.ID, description: clone.Description, healthPort: clone.HealthPort}
	if params := clone.Children[0].Params; len(params) > 0 {
		b.params = params[0].Pairs
	}
	if meta := clone.Meta; len(meta) > 0 && len(meta[0].Pairs) > 0 {
		b.meta = append([]cluster.AttrSet{{Pairs: slices.Clone(meta[0].Pairs[1:])}}, meta[1:]...)
		for i := range b.meta[0].Pairs {
			b.meta[0].Pairs[i].ID = "" // the text does not show that a command has set it
		}
	}
	if r := cfg.FindResource(b.name + addressSuffix); r != nil {
		b.address, b.claim = cluster.Value(r.Params, "address"), claimOf(r)
	}
	if r := cfg.FindResource(b.name + readAddressSuffix); r != nil {
		b.readAddress, b.claim = cluster.Value(r.Params, "address"), claimOf(r)
	}
	for _, l := range cfg.Locations {
		if l.ID == b.name+nodesSuffix {
			b.nodes = confinedTo(&l)
		} else if strings.HasPrefix(l.ID, b.name+neverSuffix) {
			b.neverPrimary = append(b.neverPrimary, l.Node)
		}
	}
	return b
}

// ServerOf returns the name of the ha:postgres resource of a postgres block.
func ServerOf(block string) string { return block + serverSuffix }

// AddressesOf returns the virtual IPs of the postgres block that a resource is the clone of.
func AddressesOf(cfg *cluster.Config, r *cluster.Resource) (addresses []*cluster.Resource) {
	for _, suffix := range []string{addressSuffix, readAddressSuffix} {
		if ip := cfg.FindResource(r.ID + suffix); ip != nil && ip.Agent == cluster.VirtualIPAgent && blockOf(cfg, r) != nil {
			addresses = append(addresses, ip)
		}
	}
	return addresses
}

// foldPostgres replaces the objects that a postgres block would expand to by that block. Objects
// that were changed in a way that the block cannot express stay as they are.
func foldPostgres(cfg *cluster.Config, objects []Object) []Object {
	for i := range cfg.Resources {
		b := blockOf(cfg, &cfg.Resources[i])
		if b == nil {
			continue
		}
		objects = fold(objects, printed(b.expand()), b.object())
	}
	return objects
}

// fold replaces parts by a block, if objects has all of them and the block's text expands to them.
func fold(objects, parts []Object, block Object) []Object {
	again := reread(block)
	if again == nil || !slices.Equal(printed(again), parts) {
		return objects
	}
	if slices.ContainsFunc(parts, func(part Object) bool { return !slices.Contains(objects, part) }) {
		return objects
	}
	objects[slices.Index(objects, parts[0])] = block
	return slices.DeleteFunc(objects, func(o Object) bool { return slices.Contains(parts, o) })
}

// AwaitData stops the databases of a backup that are not running, and returns a warning for each. On new
// hosts they would be created empty, take writes, and archive into the former database's archive.
// It also removes their parameter adopt: the primary may have moved since, and adopting that node
// again would discard the later commits.
func AwaitData(backup, running *cluster.Config) (warnings []Problem) {
	backup.EachPath(func(path []*cluster.Resource) {
		database, server := path[0], path[len(path)-1]
		if server.Agent != builtin.Postgres.Agent || running.FindResource(server.ID) != nil {
			return
		}
		server.Params = pruned(server.Params, func(p cluster.NVPair) bool { return p.Name == cluster.AdoptParam })
		for _, r := range append(AddressesOf(backup, database), database) {
			SetMeta(r, TargetRole, ByHand(settings.RoleStopped.String()))
		}
		warnings = append(warnings, Problem{
			At:   "postgres " + database.ID,
			Text: "the database stays stopped, because this backup does not contain its data",
			Hint: "once a node has the data, run 'ha postgres adopt " + database.ID + " NODE'; in a new cluster, 'ha resource start " + database.ID + "' creates an empty database",
		})
	})
	return warnings
}
