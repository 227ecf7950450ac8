package cli

import (
	"context"
	"errors"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/ops"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// During an upgrade the daemon may be too old for an order. This process then runs the same code
// on a copy of the state, and sends the log commands.

func clientEnv(ctx context.Context) (ops.Env, error) {
	state, err := connect().State(ctx)
	if err != nil {
		return ops.Env{}, err
	}
	env := ops.Env{State: state.WithConfig(state.Config), Now: time.Now(), Caller: ops.Caller{Role: client.Admin}, InClient: true}
	if me, err := connect().Whoami(ctx); err == nil { // version 0.1 has no roles
		env.Caller = ops.Caller{Name: string(me.Kind) + " " + me.Name, Role: me.Role}
	}
	env.Schedule = func(next *cluster.State) (*cluster.Plan, error) {
		status := placement.Status(next, env.Now)
		status.Quorate = true // without quorum the request is refused
		return scheduler.Schedule(placement.Config(next), status, env.Now, scheduler.Options{Reasons: true})
	}
	return env, nil
}

func prepareInClient(ctx context.Context, o client.Order) (*ops.Change, error) {
	env, err := clientEnv(ctx)
	if err != nil {
		return nil, err
	}
	c, err := ops.Prepare(env, o)
	return c, badName(o, err)
}

func send(ctx context.Context, r client.Request) (uint64, error) {
	ops.Sign(&r, whoami())
	return connect().Request(ctx, r)
}

func sendStep(ctx context.Context, step func(*cluster.State) client.Request) error {
	return ops.RunStep(func() (ops.Env, error) { return clientEnv(ctx) }, step, func(r client.Request) error {
		_, err := send(ctx, r)
		return err
	})
}

// isOlderDaemon reports whether the daemon is of version 0.4 or older.
func isOlderDaemon(ctx context.Context) bool {
	_, err := connect().Operations(ctx)
	return errors.Is(err, client.ErrNoRoute)
}
