package daemon

import (
	"context"
	"net"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Daemon implements plugin.Node for the features that outlive a core. State and Changed are in view.go.
// Between two cores, a commit fails, and Wake, Notify and AwaitApplied do nothing.

func (d *Daemon) Commit(ctx context.Context, commands ...cluster.Command) error {
	ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
	defer cancel()
	reply := d.Request(ctx, event.Request{Commands: commands})
	if reply.Err != nil {
		return reply.Err
	}
	if reply.Index > 0 {
		d.AwaitApplied(ctx, reply.Index-1)
	}
	return nil
}

func (d *Daemon) Report(ctx context.Context, state *cluster.State, commands []cluster.Command) bool {
	_, local := d.State()
	if len(commands) == 0 || ctx.Err() != nil || plugin.ReportingMember(state, local) == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
	defer cancel()
	if d.Commit(ctx, commands...) != nil {
		return false
	}
	d.AwaitApplied(ctx, state.Index) // during an election, attributes are accepted before they are committed
	return true
}

func (d *Daemon) Dial(ctx context.Context, to *cluster.Member, protocol string) (net.Conn, error) {
	conn, err := d.connect(ctx, to, protocol)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func (d *Daemon) AwaitApplied(ctx context.Context, index uint64) {
	if l := d.coreRun.Load(); l != nil {
		l.node().AwaitApplied(ctx, index)
	}
}

func (d *Daemon) Wake(loop plugin.Loop) {
	if l := d.coreRun.Load(); l != nil {
		l.node().Wake(loop)
	}
}

func (d *Daemon) Notify(notice event.Notice) {
	if l := d.coreRun.Load(); l != nil {
		l.post(notice)
	}
}

// coreNode is the plugin.Node of the features that end with one core. Agents send notices while they
// are opened, before that core is the daemon's present one, and a late notice must not reach the next.
type coreNode struct {
	*Daemon
	l *coreRun
}

func (l *coreRun) node() coreNode { return coreNode{l.d, l} }

func (n coreNode) Notify(notice event.Notice) { n.l.post(notice) }

func (n coreNode) Wake(loop plugin.Loop) {
	switch loop {
	case plugin.Reports:
		wake(n.l.reportNow)
	case plugin.StatusAndReports:
		n.view.set(func() {})
		wake(n.l.reportNow)
	case plugin.Spares:
		wake(n.l.inspectNow)
	}
}

func (n coreNode) AwaitApplied(ctx context.Context, index uint64) {
	for ctx.Err() == nil {
		changed := n.Changed()
		if state, _ := n.State(); state.Index > index {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-n.l.ended:
			return
		}
	}
}

// wake signals a loop without waiting for it.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default:
	}
}
