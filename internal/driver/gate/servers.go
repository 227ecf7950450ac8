package gate

import (
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// serverPrefix begins the names of the servers' gates. No resource's name has a slash.
	serverPrefix = "server/"
	// The wait after a gate could not be loaded or removed doubles between these. The first retries
	// remove a predecessor that is no longer needed, before it closes.
	firstRetry, longestRetry = 100 * time.Millisecond, 10 * time.Second
)

// Server is a gate that covers a TCP port on all of the host's addresses, and all traffic of
// some addresses, in both directions and on loopback.
type Server struct {
	Name      string
	Port      uint16
	Addresses []netip.Addr
	Until     time.Duration // the deadline
}

func (s Server) sameFilter(o Server) bool {
	return s.Name == o.Name && s.Port == o.Port && slices.Equal(s.Addresses, o.Addresses)
}

// Servers keeps the gates of a host's servers. Those of an earlier process stay as they are
// until the first call of Set.
type Servers struct {
	report func(Server, error)
	needed func(name string) bool
	log    *slog.Logger
	wake   chan struct{}

	mu     sync.Mutex // never held during a system call
	wanted []Server
	known  bool             // Set has been called
	loaded map[*Gate]Server // only Run changes it; a gate and its replacement overlap
}

// NewServers returns an empty set. report gets nil when a gate is on all interfaces, and
// otherwise the reason, after each change. If a gate cannot be loaded, its predecessor is removed
// as soon as it is not needed, because nothing would open it again.
func NewServers(report func(Server, error), needed func(name string) bool, log *slog.Logger) *Servers {
	return &Servers{report: report, needed: needed, log: log, wake: make(chan struct{}, 1), loaded: map[*Gate]Server{}}
}

// Set names all gates that the host should have. The deadlines of the loaded ones are in force
// when it returns; Run does the rest.
func (s *Servers) Set(wanted []Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.known || !slices.EqualFunc(s.wanted, wanted, Server.sameFilter) {
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
	s.wanted, s.known = wanted, true
	s.storeDeadlines()
}

func (s *Servers) storeDeadlines() {
	for g, server := range s.loaded {
		if i := indexOf(s.wanted, server.Name); i >= 0 {
			g.OpenUntil(s.wanted[i].Until)
		}
	}
}

func indexOf(servers []Server, name string) int {
	return slices.IndexFunc(servers, func(s Server) bool { return s.Name == name })
}

// Run attaches and removes gates until ended is closed and the last Set is carried out.
// The gates then stay, and close at their deadlines.
func (s *Servers) Run(ended <-chan struct{}) {
	var retry <-chan time.Time
	pause := firstRetry
	for {
		select {
		case <-s.wake:
		case <-retry:
		case <-ended:
			if len(s.wake) > 0 {
				continue
			}
			for g := range s.loaded {
				s.release(g)
			}
			return
		}
		if s.reconcile() {
			retry, pause = nil, firstRetry
		} else {
			retry, pause = time.After(pause), min(2*pause, longestRetry)
		}
	}
}

// reconcile also installs the unchanged gates, so that one that left the list and returned is reported again.
func (s *Servers) reconcile() (complete bool) {
	s.mu.Lock()
	wanted := s.wanted
	s.mu.Unlock()
	complete = true
	var kept []Server
	for _, server := range wanted {
		err := s.install(server)
		if err != nil {
			s.report(server, err)
			complete = false
		}
		if err == nil || s.needed(server.Name) {
			kept = append(kept, server)
		}
	}
	for g, server := range s.loaded {
		if indexOf(kept, server.Name) < 0 {
			s.release(g)
		}
	}
	if err := removeServersExcept(kept); err != nil {
		s.log.Error("a gate cannot be removed, and may block its server", "error", err)
		return false
	}
	return complete
}

// install replaces each filter in one step, so the server is neither uncovered nor interrupted.
func (s *Servers) install(server Server) error {
	g, err := load(&Gate{name: serverPrefix + server.Name, loopback: true}, []uint32{ingress, egress},
		func(hook uint32, deadline int) []instruction { return serverProgram(server, hook, deadline) })
	if err != nil {
		return err
	}
	for former := range s.loaded {
		if former.name == g.name {
			former.unwatch()
			defer s.release(former)
		}
	}
	g.OpenUntil(server.Until)
	s.mu.Lock()
	s.loaded[g] = server
	s.storeDeadlines()
	s.mu.Unlock()
	g.keepAttached(func(err error) { s.report(server, err) },
		func(err error) { s.log.Warn("another program changed a gate", "resource", server.Name, "error", err) })
	return nil
}

func (s *Servers) release(g *Gate) {
	s.mu.Lock()
	delete(s.loaded, g)
	s.mu.Unlock()
	g.Release()
}

// removeServersExcept also finds the gates of earlier processes.
func removeServersExcept(wanted []Server) error {
	return removeWhere(func(name string) bool {
		server, isServer := strings.CutPrefix(name, serverPrefix)
		return isServer && indexOf(wanted, server) < 0
	})
}
