package ops

import (
	"errors"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// attempts is how often a request is worked out. Of the guarded ones that are given together, only
// one succeeds in each round.
const attempts = 16

// Run prepares an order and has it committed. If another change overtakes it, Run works it out again.
func Run(look func() Env, o client.Order, commit func(*Change) error) (c *Change, err error) {
	env := look()
	for range attempts {
		c, err = Prepare(env, o)
		if err != nil || c.Result.Unchanged {
			return c, err
		}
		err = commit(c)
		basedOnThisRevision := o.Base == 0 || o.Base == env.State.Revision
		if !overtaken(err) || !basedOnThisRevision {
			return c, err
		}
		tried := env.State.Index
		env = look()
		if env.State.Index == tried { // The same state would yield the same refusal.
			break
		}
	}
	return c, err
}

// overtaken reports whether another change may have come first. The rejected entry has had no effect.
func overtaken(err error) bool {
	no, refused := errors.AsType[*client.Refusal](err)
	return refused && (no.Kind == cluster.RefusedConflict || no.Kind == cluster.RefusedNotFound)
}
