package ops

import (
	"errors"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// attempts is how often a request is worked out. Of the guarded ones that are given together, only
// one succeeds in each round.
const attempts = 16

// Run prepares an order and has it committed.
func Run(look func() (Env, error), o client.Order, commit func(*Change) error) (c *Change, err error) {
	err = retry(look, func(env Env) (again bool, err error) {
		if c, err = Prepare(env, o); err != nil || c.Result.Unchanged {
			return false, err
		}
		err = commit(c)
		return overtaken(err) && (o.Base == 0 || o.Base == env.State.Revision), err
	})
	return c, err
}

// RunStep has one step of a script committed, unless it has nothing to do.
func RunStep(look func() (Env, error), step func(*cluster.State) client.Request, commit func(client.Request) error) error {
	return retry(look, func(env Env) (again bool, err error) {
		if r := step(env.State); len(r.Commands) > 0 {
			err = commit(r)
		}
		return overtaken(err), err
	})
}

// retry repeats an attempt for as long as it asks for that and the state changes.
func retry(look func() (Env, error), attempt func(Env) (again bool, err error)) (last error) {
	var from uint64
	for i := range attempts {
		env, err := look()
		if err != nil {
			return err
		}
		if i > 0 && env.State.Index == from {
			break
		}
		again, err := attempt(env)
		if from, last = env.State.Index, err; !again {
			break
		}
	}
	return last
}

// overtaken reports whether another change may have come first. The rejected entry has had no effect.
func overtaken(err error) bool {
	no, refused := errors.AsType[*client.Refusal](err)
	return refused && (no.Kind == cluster.RefusedConflict || no.Kind == cluster.RefusedNotFound)
}
