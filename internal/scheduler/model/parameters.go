package model

import (
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// parameters are the agent parameters of a resource, by name, as evaluated for a node.
type parameters struct {
	byName map[string]string
	files  settings.Values  // the paths of those that the node reads from a file
	inList []cluster.NVPair // those that digests cover, sorted, once needed
}

// covered are the parameters that digests cover, by name. Not to be changed.
func (p *parameters) covered() []cluster.NVPair {
	if p.inList == nil {
		p.inList = slices.DeleteFunc(Pairs(p.byName), func(p cluster.NVPair) bool { return cluster.OutsideDigests(p.Name) })
		for i := range p.inList {
			p.inList[i].File = p.files[p.inList[i].Name]
		}
	}
	return p.inList
}

// Params returns the agent parameters of r as evaluated for n (nil: no node).
// The map is shared: not to be changed.
func (rn *Run) Params(r *Resource, n *Node) map[string]string { return rn.paramsFor(r, n).byName }

func (rn *Run) paramsFor(r *Resource, n *Node) *parameters {
	owner := r
	if r.ParamTwin != nil {
		owner = r.ParamTwin
	}
	if owner.paramRules == unknownRules {
		owner.paramRules = noRules
		for a := owner; a != nil; a = a.Parent {
			if a.Config != nil && rn.Eval.Ruled(a.Config.Params) {
				owner.paramRules = hasRules
			}
		}
	}
	if owner.paramRules == noRules {
		n = nil
	}
	if known := owner.paramCache[n]; known != nil {
		return known
	}
	m := map[string]string{}
	c := rn.context(r, n)
	c.Files = settings.Values{}
	c.Own = func(source, name string) (value string, set bool) { // parameters cannot be looked at while they are evaluated
		if source != "param" {
			value, set = r.Meta[name]
		}
		return value, set
	}
	for a := owner; a != nil; a = a.Parent {
		if a.Config != nil {
			rn.Eval.Merge(a.Config.Params, c, m)
		}
	}
	if owner.paramCache == nil {
		owner.paramCache = make(map[*Node]*parameters, 1)
	}
	p := &parameters{byName: m, files: c.Files}
	owner.paramCache[n] = p
	return p
}

// ParamsVary tells whether the parameters of r, or of one of its operations, may
// differ between nodes.
func (rn *Run) ParamsVary(r *Resource) bool {
	rn.Params(r, nil)
	owner := r
	if r.ParamTwin != nil {
		owner = r.ParamTwin
	}
	if owner.paramRules == hasRules || r.IsConnection {
		return true
	}
	for _, op := range r.Ops {
		if op.config != nil && len(op.config.Params) > 0 {
			return true
		}
	}
	return false
}

// ruleUse tells whether evaluating something depends on rules.
type ruleUse uint8

const (
	unknownRules ruleUse = iota
	noRules
	hasRules
)

// context is what rules about a resource on n (nil: no node) look at.
func (rn *Run) context(r *Resource, n *Node) settings.Context {
	c := settings.Context{Agent: &r.Agent, Own: rn.Own(r, n)}
	if n != nil {
		c.Node = n
	}
	return c
}

// Own looks up parameters and meta-attributes of r for rules.
func (rn *Run) Own(r *Resource, n *Node) func(source, name string) (string, bool) {
	return func(source, name string) (value string, set bool) {
		if source == "param" {
			value, set = rn.Params(r, n)[name]
		} else {
			value, set = r.Meta[name]
		}
		return value, set
	}
}

// OperationParams are the parameters that an operation of r on n depends on, as
// far as digests cover them (SCHEDULER.md 20), by name. The list may be shared: not to be
// changed. own tells whether the operation has parameters of its own.
func (rn *Run) OperationParams(r *Resource, n *Node, task string, interval int64) (params []cluster.NVPair, own bool) {
	params = rn.paramsFor(r, n).covered()
	if r.IsConnection && r.Container != nil && valueOf(params, "addr") == "#uname" {
		if host := rn.hostName(r); host != "" {
			params = WithParam(params, "addr", host)
		}
	}
	if op := r.ConfiguredOperation(task, interval, true); op != nil && op.config != nil && len(op.config.Params) > 0 {
		more, c := map[string]string{}, rn.context(r, n)
		c.Files = settings.Values{}
		rn.Eval.Merge(op.config.Params, c, more)
		for name, value := range more {
			if !cluster.OutsideDigests(name) {
				params = WithParam(params, name, value)
				at, _ := FindParam(params, name)
				params[at].File = c.Files[name]
			}
		}
		own = len(more) > 0
	}
	if interval > 0 {
		params = WithParam(params, TimeoutParam, strconv.FormatInt(rn.Timeout(r, task, interval, n), 10))
	}
	return params, own
}

// TimeoutParam is what digests call the timeout of a recurring operation.
const TimeoutParam = metaPrefix + "timeout"

const metaPrefix = "CRM_meta_"

// valueOf returns the value of a name among parameters, "" if there is none.
func valueOf(params []cluster.NVPair, name string) string {
	if i, found := FindParam(params, name); found {
		return params[i].Value
	}
	return ""
}

// FindParam returns where a name is, or belongs, among sorted parameters.
func FindParam(params []cluster.NVPair, name string) (int, bool) {
	return slices.BinarySearchFunc(params, name, func(p cluster.NVPair, name string) int { return strings.Compare(p.Name, name) })
}

// WithParam returns a list with a parameter set, and leaves params as they are.
func WithParam(params []cluster.NVPair, name, value string) []cluster.NVPair {
	i, found := FindParam(params, name)
	rest := params[i:]
	if found {
		rest = rest[1:]
	}
	list := append(make([]cluster.NVPair, 0, len(params)+1), params[:i]...)
	return append(append(list, cluster.NVPair{Name: name, Value: value}), rest...)
}

// hostName is the name of the node that r's container is on or goes to.
func (rn *Run) hostName(r *Resource) string {
	if n := r.Container.Assigned; n != nil {
		return n.Name
	}
	if n := r.Container.Current(); n != nil {
		return n.Name
	}
	return ""
}

// OpenParams leaves out the secret ones, and those that tell the fencer about a
// device.
func OpenParams(r *Resource, params []cluster.NVPair, secret []string) []cluster.NVPair {
	var open []cluster.NVPair
	for _, p := range params {
		if hasName(secret, p.Name) || strings.HasPrefix(p.Name, metaPrefix) || r.IsFence && strings.HasPrefix(p.Name, "pcmk_") {
			continue
		}
		open = append(open, p)
	}
	return open
}

func hasName(list []string, name string) bool {
	for _, each := range list {
		if each == name {
			return true
		}
	}
	return false
}

// Pairs lists values by name.
func Pairs(values map[string]string) []cluster.NVPair {
	if len(values) == 0 {
		return nil
	}
	list := make([]cluster.NVPair, 0, len(values))
	for name, value := range values {
		list = append(list, cluster.NVPair{Name: name, Value: value})
	}
	slices.SortFunc(list, func(a, b cluster.NVPair) int { return strings.Compare(a.Name, b.Name) })
	return list
}
