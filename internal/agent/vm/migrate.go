package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

const (
	// progressInterval is how often libvirt is asked for a migration's progress.
	progressInterval = 250 * time.Millisecond
	// handoverTimeout is how long a guest may stay paused beyond migration_pause before its
	// migration is aborted, which resumes it on the source.
	handoverTimeout = 10 * time.Second
	// releaseTimeout is how long the source waits for the target once its own process is gone.
	releaseTimeout = 1500 * time.Millisecond
	// settleTimeout is how long libvirt gets to return, and to end the job of a failed migration.
	settleTimeout = 30 * time.Second
)

// migration is one attempt to move a guest from this node.
type migration struct {
	*Agent
	g      *guest
	q      *qemu
	params builtin.VMParams
	target string

	source, destination *session
	tunnel              *tunnel
	performed           chan struct{}             // closed when libvirt's call has returned
	resume              bool                      // the guest was running, and not paused by an administrator
	pausedAt            atomic.Pointer[time.Time] // when the source paused it for the handover
	foundPaused         *time.Time                // the same, if no event has told; only longestPause uses it
}

func (a *Agent) migrateTo(ctx context.Context, g *guest, op event.Operation, params builtin.VMParams) (outcome event.Result) {
	began := time.Now()
	q, err := a.find(g, "")
	if err != nil {
		return failed(err)
	}
	if q == nil {
		return event.Result{Code: cluster.CodeError, Reason: "the guest is not running"}
	}
	m := &migration{Agent: a, g: g, q: q, params: params}
	if i := slices.IndexFunc(op.Meta, func(p cluster.NVPair) bool { return p.Name == "migrate_target" }); i >= 0 {
		m.target = op.Meta[i].Value
	}
	a.report(g, func(c *cluster.ResourceCondition) { c.Migrating = m.progressOf(jobStats{}) })
	defer func() { a.reportEnd(g, outcome) }()

	// The operation's own timeout must leave time to find out what an abort has led to.
	attempt, cancel := context.WithTimeoutCause(ctx, op.Timeout-min(settleTimeout, op.Timeout/2),
		fmt.Errorf("the migration would exceed its timeout of %s", settings.DurationText(op.Timeout)))
	defer cancel()
	defer m.endSessions()
	if err := m.connect(ctx, op.Resource); err != nil {
		return declined(q, err) // libvirt was not asked to migrate
	}
	defer m.tunnel.close()
	defer a.observe(g, q, m.resume, m.longestPause)()
	go m.limitRelease(attempt)

	a.expectEnd(g, true)
	a.amend(g, func(rec *record) { rec.Resumed = false })
	err = m.transfer(attempt)
	if rec, _ := a.records.Get(g.name); rec.Failure != "" {
		return event.Result{Code: cluster.CodeError, Reason: rec.Failure}
	}
	if err != nil {
		m.tunnel.close()
		m.endSessions()
		a.expectEnd(g, false)
		if context.Cause(ctx) == plugin.ErrDaemonStops {
			return failed(err) // the next daemon calls Conclude
		}
		return a.settle(g, q, err)
	}
	a.amend(g, func(rec *record) { rec.MigratedBy = op.ID })
	result := &cluster.MigrationResult{Target: m.target, Pause: m.release(), Ended: time.Now(), Duration: time.Since(began)}
	a.report(g, func(c *cluster.ResourceCondition) { c.Migrated = result })
	select { // libvirt still cleans up, and would log errors if its connections ended
	case <-m.performed:
	case <-time.After(patience):
	}
	return event.Result{}
}

// connect reaches both libvirts, and marks the guest for its target.
func (m *migration) connect(ctx context.Context, resource string) (err error) {
	if m.relay == nil {
		return errors.New("a migration needs the cluster's daemon")
	}
	if m.source, err = m.Agent.connect(ctx); err != nil {
		return fmt.Errorf("%w on %s", err, m.host.Node)
	}
	dialing, cancel := context.WithTimeout(ctx, 3*patience)
	defer cancel()
	control, err := m.relay.Dial(dialing, resource, m.target)
	if err != nil {
		return err
	}
	if m.destination, err = newSession(ctx, control); err != nil {
		return fmt.Errorf("%w on %s", err, m.target)
	}
	if err := m.source.briefly(m.prepareSource); err != nil {
		return fmt.Errorf("%w on %s", err, m.host.Node)
	}
	data, err := m.relay.Dial(dialing, resource, m.target)
	if err != nil {
		return err
	}
	m.tunnel, err = openTunnel(filepath.Join(m.host.Run, "vm"), data)
	return err
}

// longestPause returns for how long a guest that last ran at a time may stand still.
func (m *migration) longestPause(ran time.Time) time.Duration {
	limit, at := m.params.MigrationPause+time.Second, cmp.Or(m.pausedAt.Load(), m.foundPaused)
	if at == nil && time.Since(ran) > limit { // libvirt saves the pause first, and can die before its event arrives
		if saved, _ := m.savedStates(); saved[m.q.uuid].DomainState == libvirt.DomainPaused {
			at, m.foundPaused = &ran, &ran
		}
	}
	if at != nil && ran.Sub(*at) < time.Second { // and not resumed since
		return limit
	}
	return longestIdle
}

// limitRelease cuts the connections to a target that stops responding at the handover, because the
// guest counts as running here until the operation ends. A slow target resumes it in migrate_from.
func (m *migration) limitRelease(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-m.q.Done():
		if cadence.Sleep(ctx, releaseTimeout) {
			m.destination.close()
			m.tunnel.close()
		}
	}
}

func (m *migration) endSessions() {
	for _, s := range []*session{m.destination, m.source} {
		if s != nil {
			s.end()
		}
	}
}

func (m *migration) prepareSource() error {
	s, err := m.source.confirmedState(m.q.uuid)
	if err != nil {
		return err
	}
	if s.migrating {
		return errors.New("another migration of the guest is under way")
	}
	if reason := m.failure(m.g, s); reason != "" {
		return errors.New(reason)
	}
	if s.waits != "" {
		return errors.New("the guest is paused after a fault")
	}
	if rec, _ := m.records.Get(m.g.name); rec.Fault != "" { // the target would take it for healthy
		return errors.New("the guest has not rebooted after a fault")
	}
	next := mark{Resource: m.g.name}
	if m.resume = s.running(); m.resume {
		next.ResumeOn = m.target
	}
	domain := domainOf(m.q.uuid)
	events, err := m.source.LifecycleEvents(m.source.ctx)
	if err != nil {
		return err
	}
	go func() {
		for e := range events {
			if e.Dom.UUID == domain.UUID && e.Event == int32(libvirt.DomainEventSuspended) && e.Detail == int32(libvirt.DomainEventSuspendedMigrated) {
				m.pausedAt.CompareAndSwap(nil, new(time.Now()))
			}
		}
	}()
	if err := m.watchForPanic(); err != nil {
		return err
	}
	if err := m.source.DomainMigrateSetMaxDowntime(domain, uint64(m.params.MigrationPause.Milliseconds()), 0); err != nil {
		return err
	}
	return m.source.setMark(m.q.uuid, next)
}

// watchForPanic follows QEMU's own events. libvirt would report a panic only after the migration,
// when the guest has left.
func (m *migration) watchForPanic() error {
	domain, err := m.source.DomainLookupByUUID(domainOf(m.q.uuid).UUID)
	if err != nil {
		return err
	}
	events, err := m.source.SubscribeQEMUEvents(m.source.ctx, domain.Name)
	if err != nil {
		return err
	}
	go func() {
		for e := range events {
			if e.Event == "GUEST_PANICKED" {
				m.amend(m.g, func(rec *record) { rec.Failure = crashed })
			}
		}
	}()
	return nil
}

// transfer returns nil when the target has the whole guest, paused, and the source's process is gone.
func (m *migration) transfer(ctx context.Context) error {
	flags := libvirt.MigrateLive | libvirt.MigratePeer2peer | libvirt.MigrateTunnelled | libvirt.MigratePaused |
		libvirt.MigrateAutoConverge | libvirt.MigrateAbortOnError
	if m.params.MigrationUnsafe {
		flags |= libvirt.MigrateUnsafe
	}
	var err error
	m.performed = make(chan struct{})
	go func() {
		defer close(m.performed)
		_, err = m.source.DomainMigratePerform3Params(domainOf(m.q.uuid), libvirt.OptString{m.tunnel.uri()}, nil, nil, flags)
	}()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	go m.supervise(ctx, abort)

	for gone, ended := m.q.Done(), ctx.Done(); ; {
		select {
		case <-gone:
			if gone = nil; m.handedOver() {
				return nil
			}
		case <-ended:
			// Cutting the tunnel fails the migration at any stage, unless it has just succeeded.
			ended = nil
			m.tunnel.close()
			defer time.AfterFunc(patience, m.source.close).Stop()
			go m.source.DomainAbortJob(domainOf(m.q.uuid))
		case <-m.performed:
			if err != nil {
				return m.why(ctx, err)
			}
			// libvirt has ended the process, or at least tried to.
			ending, cancel := context.WithTimeout(m.life, settleTimeout)
			defer cancel()
			return m.powerOff(ending, m.g, m.q, 0)
		}
	}
}

// handedOver reports whether the source's process, which is gone, has ended because the migration
// has succeeded. libvirt reports that 200 ms later, for which the guest need not stay paused.
//
// The danger is a guest that libvirt has resumed on the source, and that has died afterwards: the
// target's copy is then older than the disks. libvirt resumes it only if the target has not
// completed the migration, or if the connection was lost before the target's answer.
func (m *migration) handedOver() bool {
	return m.tunnel.intact() && m.destination.briefly(func() error {
		current, reason, err := m.destination.DomainGetState(domainOf(m.q.uuid), 0)
		// Until it has completed the migration, the target gives another reason.
		if s := (state{DomainState: libvirt.DomainState(current), reason: reason}); err == nil && !s.pausedFor(libvirt.DomainPausedUser) {
			return errors.New("incomplete")
		}
		return err
	}) == nil
}

// why words the failure of libvirt's migration.
func (m *migration) why(ctx context.Context, err error) error {
	refusal, _ := errors.AsType[libvirt.Error](err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case explain(err) == errNotResponding:
		return fmt.Errorf("%w on %s", errNotResponding, m.host.Node)
	case m.destination.briefly(func() error { _, err := m.destination.ConnectGetLibVersion(); return err }) != nil:
		return fmt.Errorf("the connection to libvirt on %s was lost", m.target)
	case refusal.Code == uint32(libvirt.ErrMigrateUnsafe):
		return fmt.Errorf("%w; if all nodes do share its disks, set migration_unsafe = true", err)
	}
	return err
}

// supervise reports the progress, and aborts a migration that has stalled or whose guest has failed.
func (m *migration) supervise(ctx context.Context, abort context.CancelCauseFunc) {
	samples := make(chan jobStats)
	go func() { // apart, because the question can hang together with the migration
		for cadence.Sleep(ctx, progressInterval) {
			if stats, err := m.source.jobStats(m.q.uuid); err == nil {
				select {
				case samples <- stats:
				case <-ctx.Done():
				}
			}
		}
	}()
	p := progress{limit: m.params.StallTimeout, last: time.Now()}
	for {
		select {
		case <-ctx.Done():
			return
		case stats := <-samples:
			if p.note(time.Now(), stats); stats.total > 0 {
				m.report(m.g, func(c *cluster.ResourceCondition) {
					if c.Migrating != nil { // or it has just ended
						c.Migrating = m.progressOf(stats)
					}
				})
			}
		case <-time.After(time.Second):
		}
		if at := m.pausedAt.Load(); at != nil && time.Since(*at) > m.params.MigrationPause+handoverTimeout {
			abort(fmt.Errorf("%s did not take over the paused guest within %s", m.target, settings.DurationText(handoverTimeout)))
		} else if err := p.stalled(time.Now()); err != nil {
			abort(err)
		} else if rec, _ := m.records.Get(m.g.name); rec.Failure != "" { // the target would not know of it
			abort(errors.New(rec.Failure))
		}
	}
}

func (m *migration) progressOf(stats jobStats) *cluster.MigrationProgress {
	return &cluster.MigrationProgress{Target: m.target, Done: stats.total - min(stats.remaining, stats.total), Total: stats.total}
}

// release resumes the guest on the target, and returns for how long it was paused, or 0 if that is
// unknown. If this fails, the target's migrate_from does it.
func (m *migration) release() (pause time.Duration) {
	if !m.resume {
		return 0
	}
	err := m.destination.briefly(func() error {
		resumed, err := m.destination.release(m.q.uuid, m.g.name)
		if at := m.pausedAt.Load(); at != nil && err == nil {
			pause = resumed.Sub(*at)
		}
		return err
	})
	if err != nil {
		m.host.Log.Warn("cannot resume a migrated guest; its new node will", "resource", m.g.name, "target", m.target, "error", err)
	}
	return pause
}
