package scheduler_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
	"linuxha/internal/testbed/cibtest"
)

var (
	happeningsSeed  = flag.Uint64("happenings-seed", 1, "first seed of TestHappenings")
	happeningsCases = flag.Int("happenings-cases", 40, "random clusters of each kind in TestHappenings")
)

// changing is a cluster to which things happen.
type changing struct {
	*rand.Rand
	problem
	now     time.Time
	plan    *cluster.Plan
	changes []string
	quiet   bool // mostly instances fail, and what is planned is done
}

// layered is a cluster of clones that follow each other, and of what follows these,
// mostly in the plain way.
func layered(random *rand.Rand, nodes int) problem {
	c := &cluster.Config{Origin: cluster.OriginCIB}
	var status *cluster.Status
	c.Nodes, status = machines(nodes)
	c.Resources = append(c.Resources, cluster.Resource{ID: "fence", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "stonith", Type: "fence_xvm"}})
	mostly := func(usual string, others ...string) string {
		if random.IntN(6) > 0 {
			return usual
		}
		return others[random.IntN(len(others))]
	}
	stop := "start"
	if random.IntN(8) == 0 {
		stop = "stop"
	}
	follow := func(then, first string) {
		id := then + "-" + first
		if random.IntN(8) > 0 {
			c.Orders = append(c.Orders, cluster.Order{ID: "o-" + id, First: first, Then: then, FirstAction: mostly("start", "", stop), ThenAction: mostly("start", "", stop),
				Kind: mostly("", "Optional", "Serialize", "Mandatory"), Symmetrical: mostly("", "false", "true"), RequireAll: mostly("", "false", "true")})
		}
		if random.IntN(8) > 0 {
			c.Colocations = append(c.Colocations, cluster.Colocation{ID: "c-" + id, Resource: then, With: first, Score: mostly("INFINITY", "200", "-INFINITY", "-50")})
		}
	}
	var clones []string
	for i := range 1 + random.IntN(5) {
		id := fmt.Sprintf("clone%d", i)
		clone := cloneOf(id, service(fmt.Sprintf("base%d", i), false), "interleave", mostly("true", "false"), "notify", mostly("false", "true"))
		if random.IntN(6) == 0 {
			set := &clone.Meta[0]
			set.Pairs = append(set.Pairs, [][]cluster.NVPair{{{Name: "clone-max", Value: "2"}}, {{Name: "clone-min", Value: "1"}}, {{Name: "ordered", Value: "true"}},
				{{Name: "globally-unique", Value: "true"}, {Name: "clone-node-max", Value: "2"}}}[random.IntN(4)]...)
		}
		c.Resources = append(c.Resources, clone)
		if len(clones) > 0 {
			follow(id, clones[random.IntN(len(clones))])
		}
		clones = append(clones, id)
	}
	var tops []string
	for i := range 4 + random.IntN(16) {
		id := fmt.Sprintf("top%d", i)
		if random.IntN(3) == 0 {
			c.Resources = append(c.Resources, service(id, false))
		} else {
			c.Resources = append(c.Resources, cluster.Resource{ID: id, Kind: cluster.Group, Children: []cluster.Resource{service(id+"a", false), service(id+"b", false)}})
		}
		follow(id, clones[random.IntN(len(clones))])
		if random.IntN(5) == 0 {
			follow(id, clones[random.IntN(len(clones))])
		}
		if len(tops) > 0 && random.IntN(5) == 0 {
			follow(id, tops[random.IntN(len(tops))])
		}
		tops = append(tops, id)
	}
	return problem{c, status}
}

// TestHappenings lets things happen to clusters, the recorded ones and random ones,
// and checks every plan on the way.
func TestHappenings(t *testing.T) {
	for _, c := range recorded(t) {
		read(t, c.name, *happeningsSeed, c.data, c.now).run(t, c.name)
	}
	for i := range *happeningsCases {
		seed := *happeningsSeed + uint64(i)
		name := fmt.Sprintf("random %d", seed)
		read(t, name, seed, cibtest.Generate(seed, cibtest.Limits{Nodes: 6, Resources: 20}).Document.Bytes(), moment).run(t, name)

		c := &changing{Rand: rand.New(rand.NewPCG(seed, 3)), now: moment, quiet: true}
		c.problem = layered(c.Rand, 2+c.IntN(4))
		c.run(t, fmt.Sprintf("layered %d", seed))
	}
}

// read makes a cluster to which things happen of a CIB.
func read(t *testing.T, name string, seed uint64, data []byte, now time.Time) *changing {
	t.Helper()
	doc, err := cib.Parse(string(data), cib.Options{Lenient: true})
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return &changing{Rand: rand.New(rand.NewPCG(seed, 1)), problem: problem{&doc.Config, &doc.Status}, now: now}
}

// run lets twelve things happen, and makes a plan after each.
func (c *changing) run(t *testing.T, name string) {
	t.Helper()
	for step := range 12 {
		if step > 0 {
			c.change()
		} else if c.quiet {
			c.settle()
		}
		what := fmt.Sprintf("%s: after %s", name, strings.Join(c.changes, "; "))
		plan, err := scheduler.Schedule(c.config, c.status, c.now, scheduler.Options{Scores: true})
		if err != nil {
			t.Fatal(err)
		}
		explained, err := scheduler.Schedule(c.config, c.status, c.now, scheduler.Options{Scores: true, Reasons: true})
		if err != nil {
			t.Fatal(err)
		}
		explained.Reasons = nil
		for _, id := range monitoredUnstarted(plan) {
			t.Errorf("%s: %s is monitored where it is not started", what, id)
		}
		if !reflect.DeepEqual(plan, explained) { // it merges preferences one by one
			t.Errorf("%s: with reasons, the plan is another one:\n%s", what, difference(plan, explained))
		}
		c.plan = plan
	}
}

// difference shows where a plan differs from that with reasons.
func difference(plan, explained *cluster.Plan) string {
	a, _ := json.MarshalIndent(plan, "", " ")
	b, _ := json.MarshalIndent(explained, "", " ")
	x, y := strings.Split(string(a), "\n"), strings.Split(string(b), "\n")
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			from := max(i-12, 0)
			return fmt.Sprintf("without reasons:\n%s\nwith them:\n%s", strings.Join(x[from:min(i+10, len(x))], "\n"), strings.Join(y[from:min(i+10, len(y))], "\n"))
		}
	}
	return fmt.Sprintf("%d and %d lines", len(x), len(y))
}

// monitoredUnstarted lists what a plan monitors on a node where it neither is nor
// will be started; but for monitors for role Stopped, of what is not managed, and
// behind connections, where no cluster acts.
func monitoredUnstarted(plan *cluster.Plan) (ids []string) {
	started := map[string]bool{} // by instance and node
	blocked, target := map[string]bool{}, map[string]string{}
	for _, p := range plan.Placements {
		blocked[p.Instance], target[p.Instance] = p.Blocked, p.Node
		for _, n := range p.Current {
			started[p.Instance+" on "+n] = true
		}
	}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == cluster.ActionStart || a.Kind == cluster.ActionMigrateFrom {
			n := a.Node
			if a.Implied { // by multiple-active=stop_unexpected, for one; it names no node
				n = target[a.Instance]
			}
			started[a.Instance+" on "+n] = true
		}
	}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind == cluster.ActionMonitor && a.ExpectRC != 7 && a.Router == "" && !blocked[a.Instance] && !started[a.Instance+" on "+a.Node] {
			ids = append(ids, a.Instance+" on "+a.Node)
		}
	}
	return ids
}

// change lets one thing happen, sometimes several at once.
func (c *changing) change() {
	c.now = c.now.Add(time.Duration(c.IntN(90)) * time.Second)
	count := 1
	if c.IntN(5) == 0 {
		count += 1 + c.IntN(3)
	}
	for range count {
		c.changes = append(c.changes, c.happen())
	}
}

func (c *changing) happen() string {
	if c.quiet {
		switch n := c.IntN(16); {
		case n < 5:
			return c.settle()
		case n < 7:
			return c.carryOut()
		case n < 14:
			return c.instanceFails()
		}
	}
	switch n := c.IntN(24); {
	case n < 5:
		return c.carryOut()
	case n < 6:
		return c.settle()
	case n < 9:
		return c.result()
	case n < 12:
		return c.instanceFails()
	case n < 14:
		return c.attribute()
	case n < 15:
		return c.forget()
	case n < 17:
		return c.locate()
	case n < 21:
		return c.edit()
	case n < 22:
		return c.nodeState()
	case n < 23:
		return c.nodeReturns()
	}
	return "nothing"
}

// carryOut does what was planned.
func (c *changing) carryOut() string {
	c.status = rehearsal.Run(c.status, c.plan, c.now, nil).Status
	return "what was planned"
}

// settle does what is planned again and again.
func (c *changing) settle() string {
	for i := range 5 {
		if i > 0 || c.plan != nil {
			c.carryOut()
		}
		plan, err := scheduler.Schedule(c.config, c.status, c.now, scheduler.Options{})
		if err != nil {
			return err.Error()
		}
		c.plan = plan
	}
	return "all that was planned, and what followed"
}

// instanceFails makes an instance of a clone fail where it has been seen.
func (c *changing) instanceFails() string {
	var clones []cluster.Resource
	for i := range c.config.Resources {
		if r := &c.config.Resources[i]; r.Kind == cluster.Clone {
			clones = append(clones, r.Children...)
		}
	}
	r := choice(c, clones)
	if r == nil {
		return c.result()
	}
	if len(r.Children) > 0 {
		r = choice(c, r.Children)
	}
	type seen struct{ node, name string }
	var where []seen
	for i := range c.status.Nodes {
		for k := range c.status.Nodes[i].History {
			if id := c.status.Nodes[i].History[k].ID; id == r.ID || strings.HasPrefix(id, r.ID+":") {
				where = append(where, seen{c.status.Nodes[i].Name, id})
			}
		}
	}
	at := choice(c, where)
	if at == nil {
		return "no instance"
	}
	x := rehearsal.Result{Resource: at.name, Node: at.node, Operation: "monitor", Interval: 10 * time.Second, RC: []int{1, 7}[c.IntN(2)]}
	return c.add(x)
}

// add lets an operation have a result.
func (c *changing) add(x rehearsal.Result) string {
	status, err := rehearsal.AddResult(c.config, c.status, x, c.now)
	if err != nil {
		return err.Error()
	}
	c.status = status
	return fmt.Sprintf("%s_%s_%v on %s: %d", x.Resource, x.Operation, x.Interval, x.Node, x.RC)
}

// nodeReturns makes all nodes members again.
func (c *changing) nodeReturns() string {
	s := *c.status
	s.Nodes = slices.Clone(s.Nodes)
	c.status = &s
	for i := range s.Nodes {
		if n := &s.Nodes[i]; !n.Remote {
			n.InCCM, n.Crmd, n.Join, n.Expected = "true", "online", "member", "member"
		}
	}
	return "all nodes are back"
}

func choice[T any](c *changing, from []T) *T {
	if len(from) == 0 {
		return nil
	}
	return &from[c.IntN(len(from))]
}

func (c *changing) primitives() []*cluster.Resource {
	var out []*cluster.Resource
	var walk func([]cluster.Resource)
	walk = func(list []cluster.Resource) {
		for i := range list {
			if list[i].Kind == cluster.Primitive {
				out = append(out, &list[i])
			}
			walk(list[i].Children)
		}
	}
	walk(c.config.Resources)
	return out
}

func (c *changing) result() string {
	r, n := choice(c, c.primitives()), choice(c, c.status.Nodes)
	if r == nil || n == nil {
		return "no result"
	}
	x := rehearsal.Result{Resource: (*r).ID, Node: n.Name, Operation: []string{"start", "stop", "monitor", "monitor", "promote", "demote"}[c.IntN(6)]}
	if c.IntN(3) > 0 { // of something known there
		if h := choice(c, n.History); h != nil {
			x.Resource = h.ID
		}
	}
	if x.Operation == "monitor" {
		x.Interval = []time.Duration{0, 10 * time.Second}[c.IntN(2)]
	}
	x.RC = []int{0, 0, 0, 1, 7, 5, 8}[c.IntN(7)]
	return c.add(x)
}

// node returns a node of the status for changing.
func (c *changing) node() *cluster.NodeStatus {
	s := *c.status
	s.Nodes = slices.Clone(s.Nodes)
	c.status = &s
	return choice(c, s.Nodes)
}

func (c *changing) attribute() string {
	n, r := c.node(), choice(c, c.primitives())
	if n == nil || r == nil {
		return "no attribute"
	}
	name := []string{"fail-count-" + (*r).ID + "#monitor_10000", "last-failure-" + (*r).ID + "#monitor_10000", "master-" + (*r).ID, "ping", "site", "standby", "#health-x"}[c.IntN(7)]
	value := []string{"1", "5", "INFINITY", "true", "green", strconv.FormatInt(c.now.Unix()-5, 10)}[c.IntN(6)]
	set := cluster.AttrSet{ID: "t"}
	if len(n.Attributes) > 0 {
		set = n.Attributes[0]
	}
	old := set.Pairs
	set.Pairs = nil
	for _, p := range old {
		if p.Name != name {
			set.Pairs = append(set.Pairs, p)
		}
	}
	if len(set.Pairs) == len(old) || c.IntN(2) == 0 {
		set.Pairs = append(set.Pairs, cluster.NVPair{Name: name, Value: value})
	}
	n.Attributes = []cluster.AttrSet{set}
	return fmt.Sprintf("attribute %s=%s on %s", name, value, n.Name)
}

func (c *changing) forget() string {
	n := c.node()
	if n == nil || len(n.History) == 0 {
		return "nothing to forget"
	}
	i := c.IntN(len(n.History))
	id := n.History[i].ID
	n.History = slices.Delete(slices.Clone(n.History), i, i+1)
	return fmt.Sprintf("%s forgotten on %s", id, n.Name)
}

func (c *changing) nodeState() string {
	n := c.node()
	if n == nil {
		return "no node"
	}
	if n.Crmd == "online" {
		n.InCCM, n.Crmd, n.Join, n.Expected = "false", "offline", "down", []string{"down", "member"}[c.IntN(2)]
	} else {
		n.InCCM, n.Crmd, n.Join, n.Expected = "true", "online", "member", "member"
	}
	return fmt.Sprintf("node %s: %s, expected %s", n.Name, n.Crmd, n.Expected)
}

func (c *changing) locate() string {
	config := *c.config
	c.config = &config
	r, n := choice(c, config.Resources), choice(c, config.Nodes)
	if len(config.Locations) > 0 && c.IntN(3) == 0 {
		i := c.IntN(len(config.Locations))
		id := config.Locations[i].ID
		config.Locations = slices.Delete(slices.Clone(config.Locations), i, i+1)
		return "without " + id
	}
	if r == nil || n == nil {
		return "no location"
	}
	l := cluster.Location{ID: fmt.Sprintf("move-%d", len(c.changes)), Resource: r.ID, Node: n.Name, Score: []string{"500000", "-INFINITY", "20", "INFINITY"}[c.IntN(4)]}
	if c.IntN(5) == 0 {
		l.Role = "Promoted"
	}
	config.Locations = append(slices.Clone(config.Locations), l)
	return fmt.Sprintf("location %+v", l)
}

func (c *changing) edit() string {
	config := *c.config
	config.Resources = slices.Clone(config.Resources)
	c.config = &config
	r := choice(c, config.Resources)
	if r == nil {
		return "nothing to edit"
	}
	if len(r.Children) > 0 && c.IntN(2) == 0 {
		r.Children = slices.Clone(r.Children)
		r = choice(c, r.Children)
	}
	pairs := []cluster.NVPair{
		{Name: "target-role", Value: "Stopped"}, {Name: "target-role", Value: "Started"}, {Name: "is-managed", Value: "false"},
		{Name: "resource-stickiness", Value: "200"}, {Name: "priority", Value: "5"}, {Name: "critical", Value: "false"},
		{Name: "maintenance", Value: "true"}, {Name: "migration-threshold", Value: "1"}, {Name: "failure-timeout", Value: "60s"},
		{Name: "clone-max", Value: "2"}, {Name: "interleave", Value: "false"}, {Name: "allow-migrate", Value: "true"}, {Name: "requires", Value: "nothing"},
	}
	p := *choice(c, pairs)
	switch c.IntN(4) {
	case 0:
		r.Params = []cluster.AttrSet{{ID: r.ID + "-p", Pairs: []cluster.NVPair{{Name: "state", Value: strconv.Itoa(c.IntN(3))}}}}
		return "parameter of " + r.ID
	case 1:
		if r.Kind == cluster.Primitive {
			r.Operations = []cluster.Operation{{ID: r.ID + "-m", Name: "monitor", Interval: []string{"10s", "20s"}[c.IntN(2)]}}
			return "monitor of " + r.ID
		}
	case 2:
		if len(r.Meta) > 0 {
			r.Meta = r.Meta[:len(r.Meta)-1]
			return "less of " + r.ID
		}
	}
	r.Meta = append(slices.Clone(r.Meta), cluster.AttrSet{ID: r.ID + "-more", Score: len(c.changes), Pairs: []cluster.NVPair{p}})
	return fmt.Sprintf("%s=%s of %s", p.Name, p.Value, r.ID)
}

type recordedCase struct {
	name string
	data []byte
	now  time.Time
}

// recorded reads the cases of Pacemaker's regression suite, if they lie beside the
// repository.
func recorded(t *testing.T) []recordedCase {
	shared := os.Getenv("HA_SHARED")
	if shared == "" {
		dir, err := os.Getwd()
		if err != nil {
			t.Fatal(err)
		}
		shared = filepath.Join(dir, "..", "..", "..", "shared")
	}
	raw, err := os.ReadFile(filepath.Join(shared, "pacemaker-scheduler", "cases.json"))
	if err != nil {
		t.Log("the recorded cases are not here; set HA_SHARED to the directory that has pacemaker-scheduler")
		return nil
	}
	var list []struct{ Name, Time string }
	if err := json.Unmarshal(raw, &list); err != nil {
		t.Fatal(err)
	}
	var out []recordedCase
	for _, c := range list {
		data, err := os.ReadFile(filepath.Join(shared, "pacemaker-scheduler", "xml", c.Name+".xml"))
		if err != nil {
			t.Fatal(err)
		}
		now, err := time.Parse(time.RFC3339, c.Time)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, recordedCase{c.Name, data, now})
	}
	return out
}

// TestBlockedGroups makes a plan for groups of which each starts after the one before,
// and the first cannot run: nothing is done, nor monitored.
func TestBlockedGroups(t *testing.T) {
	p := plain(2, 0)
	for i := range 6 {
		id := fmt.Sprintf("group%d", i)
		p.config.Resources = append(p.config.Resources, cluster.Resource{ID: id, Kind: cluster.Group, Children: []cluster.Resource{service(id+"a", false), service(id+"b", false)}})
		if i > 0 {
			p.config.Orders = append(p.config.Orders, cluster.Order{ID: "o-" + id, First: fmt.Sprintf("group%d", i-1), Then: id})
		}
	}
	for _, n := range p.config.Nodes {
		p.config.Locations = append(p.config.Locations, cluster.Location{ID: "l-" + n.Name, Resource: "group0", Node: n.Name, Score: "-INFINITY"})
	}
	for _, a := range p.schedule(t).Actions {
		t.Errorf("%s of %s on %s, though group0 runs nowhere", a.Kind, a.Instance, a.Node)
	}
}
