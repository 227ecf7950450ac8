package vm

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

const (
	// patience is how long libvirt may take to answer a question.
	patience = 5 * time.Second
	// retryPause is the time between attempts to reach libvirt.
	retryPause = 250 * time.Millisecond
)

var (
	errNotRunning    = errors.New("libvirt is not running")
	errNotResponding = errors.New("libvirt is not responding")
)

// session is a connection to libvirt. The library's calls have no timeouts, so it is closed when
// its context ends, which interrupts them.
type session struct {
	*libvirt.Libvirt
	ctx   context.Context // also ends when the connection is lost
	close context.CancelFunc
}

// dial connects to the local libvirt: the modular daemon, or else the monolithic one.
func (a *Agent) dial(ctx context.Context) (net.Conn, error) {
	for _, name := range []string{"virtqemud-sock", "libvirt-sock"} {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", filepath.Join(a.libvirt, name))
		if !errors.Is(err, syscall.ENOENT) && !errors.Is(err, syscall.ECONNREFUSED) {
			return conn, err
		}
	}
	return nil, errNotRunning
}

// connect opens a session with the local libvirt.
func (a *Agent) connect(ctx context.Context) (*session, error) {
	conn, err := a.dial(ctx)
	if err != nil {
		return nil, err
	}
	return newSession(ctx, conn)
}

// ask has a short exchange with the local libvirt.
func (a *Agent) ask(ctx context.Context, exchange func(*session) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	s, err := a.connect(ctx)
	if err != nil {
		return err
	}
	defer s.end()
	return explain(exchange(s))
}

// end closes a session gracefully. libvirt logs an error for one that is simply cut.
func (s *session) end() {
	defer time.AfterFunc(time.Second, s.close).Stop()
	s.ConnectClose()
	s.close()
}

// newSession takes over a connection to libvirt's socket.
func newSession(ctx context.Context, conn net.Conn) (*session, error) {
	s := &session{}
	s.ctx, s.close = context.WithCancel(ctx)
	context.AfterFunc(s.ctx, func() { conn.Close() })
	s.Libvirt = libvirt.NewWithDialer(sessionConn{conn, s.close})
	if err := s.briefly(s.Connect); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// briefly closes the session if calls take longer than patience.
func (s *session) briefly(calls func() error) error {
	defer time.AfterFunc(patience, s.close).Stop()
	return explain(calls())
}

// sessionConn ends its session at the first error in reading. The library would retry a timeout
// for ever.
type sessionConn struct {
	net.Conn
	lost func()
}

func (c sessionConn) Dial() (net.Conn, error) { return c, nil }

func (c sessionConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		c.lost()
		return n, io.EOF
	}
	return n, nil
}

// explain replaces the library's errors for a connection that has ended.
func explain(err error) error {
	for _, lost := range []error{libvirt.ErrInterrupted, syscall.EINVAL, syscall.EPIPE, syscall.ECONNRESET, net.ErrClosed} {
		if errors.Is(err, lost) {
			return errNotResponding
		}
	}
	return err
}

// domainOf returns libvirt's handle for a UUID. libvirt ignores the name in it.
func domainOf(uuid string) libvirt.Domain {
	d := libvirt.Domain{Name: uuid}
	id, _ := hex.DecodeString(strings.ReplaceAll(uuid, "-", "")) // it comes from ParseDomain or libvirt
	copy(d.UUID[:], id)
	return d
}

// state is libvirt's view of a guest.
type state struct {
	libvirt.DomainState
	reason int32
	mark   mark
	// migrating: it is paused for a migration that is still under way. Only confirmedState sets it.
	migrating bool
	// waits is the fault for which it is left paused. Only confirmedState sets it.
	waits cluster.PauseCause
	// unexplained: the question about that fault was not answered.
	unexplained bool
}

func (s state) running() bool { return s.DomainState == libvirt.DomainRunning }

func (s state) pausedFor(reason libvirt.DomainPausedReason) bool {
	return s.DomainState == libvirt.DomainPaused && s.reason == int32(reason)
}

// state returns that of a guest. The mark is read first: it is removed after the guest is resumed,
// so a mark together with a later pause shows a guest that has not run.
func (s *session) state(uuid string) (state, error) {
	m, err := s.mark(uuid)
	if err != nil {
		return state{}, err
	}
	current, reason, err := s.DomainGetState(domainOf(uuid), 0)
	return state{DomainState: libvirt.DomainState(current), reason: reason, mark: m}, err
}

// confirmedState is state for callers that treat a pause of the cluster's making as a failure. A
// libvirt that has just started answers with the state that it had saved, although QEMU may have
// resumed the guest since. The question about the job waits until it has reconnected to QEMU.
func (s *session) confirmedState(uuid string) (state, error) {
	current, err := s.explainedState(uuid)
	migrated := current.pausedFor(libvirt.DomainPausedMigration)
	if awaitsResume := current.DomainState == libvirt.DomainPaused && current.mark.ResumeOn != ""; err != nil || !migrated && !awaitsResume {
		return current, err
	}
	if busy, err := s.hasJob(uuid); err != nil || busy {
		current.migrating = migrated && busy
		return current, err
	}
	return s.state(uuid)
}

// explainedState is state with the cause of a pause.
func (s *session) explainedState(uuid string) (current state, err error) {
	for range 2 { // a resume between the two questions clears the errors of the disks
		if current, err = s.state(uuid); err != nil {
			return current, err
		}
		current.waits, err = s.pauseCause(uuid, current)
		if current.unexplained = err != nil; err != nil || current.waits != "" || !current.pausedFor(libvirt.DomainPausedIoerror) {
			break
		}
	}
	return current, nil
}

// pauseCause returns the fault for which a guest is left paused, or "".
func (s *session) pauseCause(uuid string, current state) (cluster.PauseCause, error) {
	switch {
	case current.pausedFor(libvirt.DomainPausedWatchdog):
		return cluster.PausedForWatchdog, nil
	case current.pausedFor(libvirt.DomainPausedIoerror):
		// Another node may have a working path to the storage, but has no more space on it.
		if full, err := s.lacksOnlySpace(uuid); err != nil || !full {
			return "", err
		}
		return cluster.PausedForSpace, nil
	case current.DomainState == libvirt.DomainCrashed:
		if dumping, err := s.hasJob(uuid); err != nil || !dumping {
			return "", err
		}
		return cluster.PausedForDump, nil
	}
	return "", nil
}

// lacksOnlySpace reports whether a disk is full, and none has another error. It asks QEMU, because
// the library cannot decode the answer of DomainGetDiskErrors.
func (s *session) lacksOnlySpace(uuid string) (full bool, err error) {
	text, err := s.QEMUDomainMonitorCommand(domainOf(uuid), `{"execute": "query-block"}`, 0)
	if err != nil {
		return false, err
	}
	var answer struct {
		Return []struct {
			Status string `json:"io-status"`
		}
	}
	err = json.Unmarshal([]byte(text), &answer)
	for _, disk := range answer.Return {
		if disk.Status == "failed" {
			return false, nil
		}
		full = full || disk.Status == "nospace"
	}
	return full, err
}

// awaitInactive reports whether libvirt notices in time that a guest's process has ended.
func (s *session) awaitInactive(uuid string) bool {
	for deadline := time.Now().Add(patience); ; {
		active, err := s.DomainIsActive(domainOf(uuid))
		if err != nil || active == 0 || time.Now().After(deadline) || !cadence.Sleep(s.ctx, 10*time.Millisecond) {
			return err == nil && active == 0 || libvirt.IsNotFound(err)
		}
	}
}

// hasJob reports whether a migration or another long job is under way.
func (s *session) hasJob(uuid string) (bool, error) {
	kind, _, err := s.DomainGetJobStats(domainOf(uuid), 0)
	return kind != int32(libvirt.DomainJobNone), err
}

// release resumes a guest that was created or migrated paused, and notes that in its mark.
// It returns when the guest began to run.
func (s *session) release(uuid, resource string) (time.Time, error) {
	if err := s.DomainResume(domainOf(uuid)); err != nil {
		return time.Time{}, fmt.Errorf("resume the guest: %w", explain(err))
	}
	resumed := time.Now()
	s.setMark(uuid, mark{Resource: resource}) // otherwise the next monitor does it
	return resumed, nil
}
