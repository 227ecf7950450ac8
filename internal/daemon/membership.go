package daemon

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/stream"
	"linuxha/internal/view/health"
)

// membershipAnswer tells a node how things stand. Only who has quorum knows who is a member now.
type membershipAnswer struct {
	Quorate bool   `json:"quorate,omitempty"`
	Removed bool   `json:"removed,omitempty"` // who asks is no member any more
	Lineage string `json:"lineage,omitempty"`

	// RemovedIDs are the former Raft IDs under the asker's name, if this node does not know it as a member.
	RemovedIDs []uint64 `json:"removed_ids,omitempty"`
}

// serveMembership answers a node that has lost sight of the cluster.
func (d *Daemon) serveMembership(conn *tls.Conn, peer string) {
	defer conn.Close()
	if peer == "" {
		return
	}
	conn.SetDeadline(time.Now().Add(joinTime))
	state, local := d.State()
	m := state.Member(peer)
	gone := m == nil || d.allowed(peer, conn.ConnectionState().PeerCertificates[0]) != nil
	answer := membershipAnswer{Quorate: local.Quorate, Removed: local.Quorate && gone, Lineage: local.Lineage}
	if gone {
		answer.RemovedIDs = event.RemovedIDs(state, peer)
	}
	if err := json.NewEncoder(conn).Encode(answer); err != nil {
		d.log.Debug("a node was not told whether it is a member", "node", peer, "error", err)
	}
}

// look has the addresses of a member tried that is not heard. If its daemon is up, it is
// asked whether it has quorum, and whether this node is still a member.
func (l *coreRun) look(name string) {
	addresses := l.addresses()[name]
	l.working.Go(func() {
		ctx, cancel := l.context()
		defer cancel()
		found := stream.Look(ctx, l.d.credentials.identity, name, addresses)
		if found.Sign == event.SignOurs {
			if answer, ok := askMember(ctx, l.d.credentials.identity, name, addresses); ok && answer.Removed {
				found.Sign = event.SignRemoved
			} else if ok && !answer.Quorate {
				found.Sign, found.Lineage, found.RemovedIDs = event.SignIdle, answer.Lineage, answer.RemovedIDs
			}
		}
		if state, local := l.d.State(); found.Sign == event.SignForeign && found.Cluster == state.Config.Name && !local.Quorate {
			l.d.otherKeys.Store(true)
		}
		l.post(found)
	})
}

// Excluded reports whether this node has evidence that the cluster goes on without it. After a
// key rotation no member can tell it that it was removed, but their new keys show.
func (d *Daemon) Excluded() bool {
	_, local := d.State()
	return local.Removed != "" || !local.Quorate && d.otherKeys.Load()
}

// askMember asks a member how things stand.
func askMember(ctx context.Context, identity *keys.Identity, name string, addresses []netip.AddrPort) (answer membershipAnswer, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, joinTime)
	defer cancel()
	conn, err := dialFirst(ctx, addresses, stream.ProtocolMember, &tls.Config{
		Certificates: []tls.Certificate{identity.Certificate()}, InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			who, err := identity.Verify(state.PeerCertificates)
			if err == nil && who != name {
				err = fmt.Errorf("%s answers in its place", who)
			}
			return err
		},
	})
	if err != nil {
		return answer, false
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.NetConn().Close() })
	defer stop()
	return answer, json.NewDecoder(io.LimitReader(conn, maxJoinRequest)).Decode(&answer) == nil
}

// strangers are hosts that have lately come here with the keys of another cluster, by a
// connection or by heartbeats: they take this node for one of theirs, as a host does that
// was a member of a former cluster.
type strangers struct {
	mu   sync.Mutex
	seen map[netip.Addr]stranger
}

type stranger struct {
	cluster string // its name, "" while only its heartbeats come
	beats   bool   // it acts as if this node were with it
	at      time.Time
}

const (
	strangerTime = time.Minute
	maxStrangers = 16
)

func (s *strangers) met(from netip.Addr, cluster string) {
	s.note(from, func(x *stranger) { x.cluster = cluster })
}

func (s *strangers) beats(from netip.Addr) { s.note(from, func(x *stranger) { x.beats = true }) }

func (s *strangers) note(from netip.Addr, what func(*stranger)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen == nil {
		s.seen = map[netip.Addr]stranger{}
	}
	if x, known := s.seen[from]; known || len(s.seen) < maxStrangers {
		what(&x)
		x.at = time.Now()
		s.seen[from] = x
	}
}

func (s *strangers) recent() (out []health.Stranger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.seen, func(_ netip.Addr, x stranger) bool { return time.Since(x.at) > strangerTime })
	for _, from := range slices.SortedFunc(maps.Keys(s.seen), netip.Addr.Compare) {
		out = append(out, health.Stranger{Address: from.String(), Cluster: s.seen[from].cluster, Heartbeats: s.seen[from].beats})
	}
	return out
}
