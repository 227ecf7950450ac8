package act

import (
	"cmp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// execution is what carrying out an operation of a resource takes, apart from
// what depends on the node.
type execution struct {
	timeout int64 // ms
	params  []cluster.NVPair
	digest  string
	env     []cluster.NVPair // by name
}

// execKey tells executions apart. The node counts only where parameters or
// properties of the operation may depend on it.
type execKey struct {
	resource *model.Resource
	task     string
	interval int64
	node     *model.Node
	late     bool
}

// describeExecution adds what the agent needs to carry an action out: its
// parameters, and the properties that it finds in its environment.
func (rn *transition) describeExecution(a *model.Action, out *cluster.Action) {
	x := rn.executionOf(a)
	out.Params, out.Meta = x.params, rn.environment(a, x.env)
	switch a.Task {
	case model.TaskCancel, model.TaskClearFail, model.TaskForget, model.TaskDelete:
		return // not the agent's business
	}
	out.Timeout, out.OpDigest = milliseconds(x.timeout), x.digest
}

func (rn *transition) executionOf(a *model.Action) *execution {
	r := a.Resource
	key := execKey{resource: r, task: a.Task, interval: a.Interval, late: rn.late[a]}
	if rn.ParamsVary(r) || rn.Operation(r, a.Task, a.Interval, nil).Varies {
		key.node = a.Node
	}
	if x := rn.executions[key]; x != nil {
		return x
	}
	params, _ := rn.OperationParams(r, a.Node, a.Task, a.Interval)
	x := &execution{timeout: rn.Timeout(r, a.Task, a.Interval, a.Node)}
	x.digest = cluster.ParamsDigest(params, nil)
	if i, found := model.FindParam(params, model.TimeoutParam); found {
		params = slices.Concat(params[:i], params[i+1:])
	}
	if p := r.ReplicaOfChild(); p != nil && p.Addr != "" {
		params = model.WithParam(params, "pcmk_external_ip", p.Addr)
	}
	x.params = params

	env := map[string]string{}
	for name, value := range rn.Operation(r, a.Task, a.Interval, a.Node).Properties() {
		env[strings.ReplaceAll(name, "-", "_")] = value
	}
	env["name"] = a.Task
	env["timeout"] = strconv.FormatInt(x.timeout, 10)
	if rn.TimedByUnit(r, a.Task, a.Interval, a.Node) {
		env[cluster.UnitTimeout.Name] = cluster.UnitTimeout.Value
	}
	delete(env, "interval")
	if a.Interval > 0 {
		env["interval"] = strconv.FormatInt(a.Interval, 10)
	}
	if r.Container != nil {
		env["container"] = r.Container.ID
	}
	if r.RemoteName != "" && !r.IsConnection {
		env["remote_node"] = r.RemoteName
	}
	if target := r.Options.AttributeTarget; target != "" {
		env["container_attribute_target"] = target
	}
	if c := r.CloneOf(); c != nil {
		rn.cloneEnvironment(a, c, env)
	}
	x.env = model.Pairs(env)
	rn.executions[key] = x
	return x
}

// environment gives the properties of an operation and of its resource that
// agents may look at, by the names they know them under: the common ones, and
// those of this action. What is on_node for an ordinary node, whoever runs the
// agent knows, so that most actions share one list.
func (rn *transition) environment(a *model.Action, common []cluster.NVPair) []cluster.NVPair {
	if !a.Node.BehindConnection() && a.Task != model.TaskNotify && a.Meta == nil {
		return common
	}
	env := append(make([]cluster.NVPair, 0, len(common)+5), common...)
	add := func(name, value string) { env = append(env, cluster.NVPair{Name: name, Value: value}) }
	if a.Node.BehindConnection() {
		add("on_node", a.Node.Name)
		add("on_node_uuid", a.Node.ID)
		if host := rn.hostOf(a.Node); host != "" {
			add("physical_host", host)
		}
	}
	if a.Task == model.TaskNotify {
		kind, about, _ := strings.Cut(a.Detail, "-")
		add("notify_type", kind)
		add("notify_operation", about)
	}
	for _, name := range []string{"migrate_source", "migrate_target"} {
		if value := a.Meta[name]; value != "" {
			add(name, value)
		}
	}
	slices.SortFunc(env, func(a, b cluster.NVPair) int { return strings.Compare(a.Name, b.Name) })
	return env
}

// hostOf is the cluster node that a guest or bundle node runs on, "" if n is
// none of those.
func (rn *transition) hostOf(n *model.Node) string {
	container := n.Container()
	if container == nil {
		return ""
	}
	if at := container.Current(); at != nil {
		return at.Name
	}
	if container.Assigned != nil {
		return container.Assigned.Name
	}
	return ""
}

func (rn *transition) cloneEnvironment(a *model.Action, c *model.Resource, env map[string]string) {
	r, d := a.Resource, c.Clone
	env["clone"] = strconv.Itoa(model.InstanceNumber(r))
	env["clone_max"] = strconv.Itoa(d.Max)
	env["clone_node_max"] = strconv.Itoa(d.NodeMax)
	env["globally_unique"] = strconv.FormatBool(c.Unique)
	env["notify"] = strconv.FormatBool(c.Notify)
	if c.Promotable {
		// The older names are what most agents look at.
		for name, value := range map[string]int{"max": d.PromotedMax, "node_max": d.PromotedNodeMax} {
			env["promoted_"+name] = strconv.Itoa(value)
			env["master_"+name] = strconv.Itoa(value)
		}
	}
	if !c.Notify {
		return
	}
	switch a.Task {
	case model.TaskNotify, model.TaskStart, model.TaskStop, model.TaskPromote, model.TaskDemote:
	default:
		return
	}
	told := rn.notifications[c]
	if told.lists == nil {
		told.lists = rn.notifyLists(c, false)
	}
	lists := told.lists
	if rn.late[a] {
		lists = rn.notifyLists(c, true)
	}
	for name, value := range lists {
		env[name] = value
	}
}

// instanceOnNode is one instance with a node, as agents are told of it.
type instanceOnNode struct{ instance, node string }

// notifyLists are the lists of instances and nodes that notified agents get: who
// is in which role now, and who will start, stop, be promoted and demoted. For a late
// notification, they show the promotion of the primary as still to come.
func (rn *transition) notifyLists(c *model.Resource, late bool) map[string]string {
	lists := map[string][]instanceOnNode{}
	c.Primitives(func(r *model.Resource) {
		here := instanceOnNode{instance: r.ID}
		if len(r.Active) > 0 {
			here.node = r.Active[0].Name
		}
		switch r.Role {
		case settings.RolePromoted:
			lists["promoted"] = append(lists["promoted"], here)
		case settings.RoleUnpromoted:
			lists["unpromoted"] = append(lists["unpromoted"], here)
		}
		if r.Role >= settings.RoleStarted {
			lists["active"] = append(lists["active"], here)
		} else {
			lists["inactive"] = append(lists["inactive"], here)
		}
		for _, a := range r.Actions {
			switch a.Task {
			case model.TaskStart, model.TaskStop, model.TaskPromote, model.TaskDemote:
				if !a.Optional && a.Node != nil && (a.Runnable || a.Task == model.TaskStop && a.Node.Unclean) {
					lists[a.Task] = append(lists[a.Task], instanceOnNode{r.ID, a.Node.Name})
				}
			}
		}
	})
	for _, task := range []string{model.TaskStop, model.TaskDemote} {
		for _, x := range rn.untold(c, task) {
			if past := (instanceOnNode{x.Instance, x.Node}); !slices.Contains(lists[task], past) {
				lists[task] = append(lists[task], past)
			}
		}
	}
	if late {
		lists[model.TaskPromote], lists["promoted"] = lists["promoted"], nil
		lists["unpromoted"] = append(lists["unpromoted"], lists[model.TaskPromote]...)
	}
	lists["master"], lists["slave"] = lists["promoted"], lists["unpromoted"]

	env := map[string]string{}
	for _, name := range []string{"active", "promoted", "master", "unpromoted", "slave", model.TaskStart, model.TaskStop, model.TaskPromote, model.TaskDemote} {
		env["notify_"+name+"_resource"], env["notify_"+name+"_uname"] = joinInstances(lists[name])
	}
	env["notify_inactive_resource"], _ = joinInstances(lists["inactive"])
	env["notify_available_uname"] = joinNodes(rn.AllowedNodes(c))
	env["notify_all_uname"] = joinNodes(rn.Nodes)
	return env
}

// joinInstances gives the two parallel lists; what is empty is one blank, since
// an empty variable would not reach the agent.
func joinInstances(list []instanceOnNode) (instances, nodes string) {
	sort.SliceStable(list, func(i, j int) bool {
		if list[i].instance != list[j].instance {
			return list[i].instance < list[j].instance
		}
		return list[i].node < list[j].node
	})
	var a, b []string
	for _, each := range list {
		a, b = append(a, each.instance), append(b, each.node)
	}
	return cmp.Or(strings.Join(a, " "), " "), cmp.Or(strings.Join(b, " "), " ")
}

func joinNodes(nodes []*model.Node) string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}
	return cmp.Or(strings.Join(names, " "), " ")
}
