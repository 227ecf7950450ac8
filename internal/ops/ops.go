// Package ops turns an administrator's request into log commands, or refuses it. The table in
// table.go has one row for each operation. The package is pure: the state, the time and the
// scheduler are passed in.
package ops

import (
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// Env is what an order is worked out against.
type Env struct {
	State  *cluster.State
	Now    time.Time
	Caller Caller
	// Schedule returns what the scheduler would do in a state.
	Schedule func(*cluster.State) (*cluster.Plan, error)
	// Unable lists the services that would be down in a state although the scheduler has a node
	// for them, because that node could not start them.
	Unable func(*cluster.State) ([]string, error)
	// Forecast adds the effects and risks to the consequences of an order that leads to the state next.
	// It may be nil.
	Forecast func(c *Change, next *cluster.State, v *client.Consequences) error
	// Former reads an earlier revision of the configuration. Only a rollback needs it.
	Former func(revision uint64) (*config.Document, error)
	// Resolve looks up the tags of images. It may be nil.
	Resolve Resolver
	// Ask has a node check the use of an agent.
	Ask func(node string, use cluster.AgentUse) ([]cluster.AgentProblem, error)
	// Replicas has the reports on the copies of databases.
	Replicas []event.Replica

	forReboot bool // the rolling reboot itself asks
}

// Caller is who gives an order.
type Caller struct {
	Name string // as refusals name it: "token deploy"
	Role cluster.AccessRole
	// Sees returns a configuration as it is shown to the caller. Only requests of log commands need it.
	Sees func(*cluster.Config) *cluster.Config
}

// Lacks refuses what needs a higher role.
func (c Caller) Lacks(role cluster.AccessRole, what string) *client.Refusal {
	return refusal(client.RefusedForbidden, "%s needs the role %s, and %s is %s", what, role, c.Name, c.Role)
}

// Change is an order that has passed its guard, with the request that carries it out.
type Change struct {
	Request client.Request
	Result  client.Result
	// Document is the new configuration of an order that replaces it. Check has yet to see it.
	Document *config.Document
	// Restores: that configuration was in force before.
	Restores bool

	env       Env
	order     client.Order // with its defaults filled in
	operation *operation
	audit     func(*client.Order) string

	next *cluster.State // computed once, by outcome
	plan *cluster.Plan
	base *cluster.Plan // computed once, by baseline

	judged bool // noteOutages has filled in the result
}

// Prepare checks an order and works out its commands. It changes nothing.
func Prepare(env Env, o client.Order) (*Change, error) {
	op := find(o.Do)
	if op == nil {
		return nil, refusal(cluster.RefusedInvalid, "there is no operation %.40q: GET /v1/operations lists them", o.Do)
	}
	if !env.Caller.Role.Includes(op.role) {
		return nil, env.Caller.Lacks(op.role, "'"+op.command+"'")
	}
	if no := op.checkArguments(env.State, &o); no != nil {
		return nil, no
	}
	if no := limitToServices(env.Caller, env.State, o.Resource); no != nil {
		return nil, no
	}
	if why := op.unavailable(env.State); why != "" {
		return nil, refusal(cluster.RefusedConflict, "%s", why)
	}
	c := &Change{env: env, order: o, operation: op, audit: op.audit}
	err := op.build(c)
	if err == nil && op.guard != nil {
		err = op.guard(c)
	}
	if err == nil && op.refusesOutages {
		err = c.refuseOutages()
	}
	if err == nil && o.Consent != "" {
		err = c.checkConsent()
	}
	if err != nil {
		return nil, err
	}
	c.warnOfSlots()
	c.Result.Resource, c.Result.Node = c.order.Resource, c.order.Node
	if change := c.configChange(); change != nil && op.note != nil {
		change.Note = op.note(&c.order)
	}
	return c, nil
}

func (c *Change) add(commands ...cluster.Command) {
	c.Request.Commands = append(c.Request.Commands, commands...)
}

// configChange returns the request's change of the configuration, nil if it has none.
func (c *Change) configChange() *cluster.ConfigChange {
	if i := slices.IndexFunc(c.Request.Commands, func(x cluster.Command) bool { return x.Config != nil }); i >= 0 {
		return c.Request.Commands[i].Config
	}
	return nil
}

// edit adds a change of the running configuration to the request, and returns it for editing.
func (c *Change) edit() *cluster.ConfigChange {
	change := editing(c.env.State)
	c.add(cluster.Command{Config: change})
	return change
}

func editing(s *cluster.State) *cluster.ConfigChange {
	return &cluster.ConfigChange{Base: s.Revision, Config: *config.Editable(&s.Config)}
}

// resource returns the resource that the order names, as it is configured now.
func (c *Change) resource() *cluster.Resource {
	return c.env.State.Config.FindResource(c.order.Resource)
}

func refusal(kind cluster.RefusalKind, format string, args ...any) *client.Refusal {
	return event.Refuse(kind, format, args...)
}

func rejected(r *cluster.Rejection) *client.Refusal { return refusal(r.Kind, "%s", r.Text) }

const nothingChanged = "nothing was changed: "

// unchanged is a refusal that says so.
func unchanged(kind cluster.RefusalKind, format string, args ...any) *client.Refusal {
	return refusal(kind, nothingChanged+format, args...)
}
