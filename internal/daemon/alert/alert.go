// Package alert tells people and their programs what happens in the cluster: by mail,
// webhook, chat, PagerDuty, Alertmanager, or a script that was written for Pacemaker.
//
// What is to be told waits in the replicated cluster.Outbox. The leader adds the troubles
// and the states of services that it sees. The nodes take turns to send what waits, the leader first,
// and commit how far they have come. A node without quorum cannot commit, so it sends what it sees directly.
package alert

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// Node is what alerts need of the daemon.
type Node interface {
	State() (*cluster.State, *event.Local)
	Request(context.Context, event.Request) event.Reply
	AgentMetadata(cluster.Agent) *cluster.AgentMetadata // nil if it is not known
}

// Dispatcher is one node's part in sending alerts.
type Dispatcher struct {
	Node     Node
	Log      *slog.Logger
	Tools    string                            // directory of Pacemaker's tools, which scripts call
	ReadFile func(path string) (string, error) // gives the value of a file() parameter
	Notes    Notes
}

const (
	pause      = 500 * time.Millisecond // between two looks at the state
	commitTime = 5 * time.Second
	grace      = 2 * time.Second // that a message under way gets when the daemon ends
)

// Run sends alerts until ctx ends. Each destination has a courier of its own, so that one
// that does not answer holds up no other.
func (d *Dispatcher) Run(ctx context.Context) {
	sending, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	var working sync.WaitGroup
	defer working.Wait()
	var troubles tracker
	var own localWatch
	couriers, told := map[string]*courier{}, d.recall()
	for {
		select {
		case <-ctx.Done():
			time.AfterFunc(grace, abort)
			return
		case <-cadence.Next(pause):
		}
		state, local := d.Node.State()
		now := time.Now()
		if changes := troubles.look(state, local, now); len(changes) > 0 {
			d.commit(ctx, changes...) // else the next look finds them again
		}
		news := own.look(state, local, told.hasAny(state), now)
		if !state.Alerting() {
			continue
		}
		for _, to := range state.Config.Destinations() {
			if couriers[to.ID] == nil {
				couriers[to.ID] = &courier{Dispatcher: d, id: to.ID, told: told}
			}
			if c := couriers[to.ID]; c.busy.TryLock() {
				working.Go(func() {
					defer c.busy.Unlock()
					for ctx.Err() == nil && c.step(sending, news, time.Now()) {
					}
				})
			}
		}
	}
}

func leads(l *event.Local) bool { return l.Quorate && l.Leader == l.Node }

// commit tells whether the changes are known to have taken effect.
func (d *Dispatcher) commit(ctx context.Context, changes ...cluster.OutboxChange) bool {
	ctx, cancel := context.WithTimeout(ctx, commitTime)
	defer cancel()
	var r event.Request
	for i := range changes {
		r.Commands = append(r.Commands, cluster.Command{Outbox: &changes[i]})
	}
	return d.Node.Request(ctx, r).Err == nil
}

// Test sends a message that says that it is a test. Its success ends the warning of an
// earlier failure, unless messages still wait.
func (d *Dispatcher) Test(ctx context.Context, to cluster.Destination) error {
	state, local := d.Node.State()
	const summary = "this is a test; nothing has happened"
	err := d.send(ctx, state, to, &cluster.Notice{
		Time: time.Now(), Kind: kindTest, Code: "test", Node: local.Node, Severity: "info", Summary: summary,
	})
	if err == nil && state.Outbox.Delivery(to.ID).Error != "" && len(state.Outbox.Waiting(to)) == 0 {
		d.commit(ctx, cluster.OutboxChange{End: &cluster.DeliveryEnd{ID: to.ID}})
	}
	return err
}
