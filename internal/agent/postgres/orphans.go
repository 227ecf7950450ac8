package postgres

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/driver/sockets"
)

// The read address leaves servers that keep running. The kernel keeps their connections to it open, so
// those sessions would hold their locks for hours. TCP's timers are no remedy: keepalives miss a session
// with unsent data, and tcp_user_timeout also ends a live client that pauses its reading.

// orphanGrace lets sessions survive a restart of the address on the same node.
const orphanGrace = 2 * time.Second

// orphanWatch follows one absence of the read address from this host.
type orphanWatch struct {
	address netip.Addr
	since   time.Time // zero while the address is here
	cleared bool      // no connection to it is left
}

// endOrphans terminates the sessions on a read address that has left this host.
func (db database) endOrphans(ctx context.Context, report replication.Report) error {
	w := &db.chores.orphanWatch
	configured := db.readAddress()
	// An address that was changed or removed in the block is followed until its sessions have ended.
	if w.address != configured && (w.cleared || !w.address.IsValid()) {
		*w = orphanWatch{address: configured}
	}
	takesQueries := report.Role == replication.Primary || report.Role == replication.Replica
	if !w.address.IsValid() || !takesQueries {
		return nil
	}
	if here, err := hasAddress(w.address); err != nil || here {
		*w = orphanWatch{address: w.address}
		return err
	}
	if w.since.IsZero() {
		w.since = time.Now()
	}
	if w.cleared || time.Since(w.since) < orphanGrace {
		return nil
	}
	clients, err := clientsOf(netip.AddrPortFrom(w.address, uint16(db.config.Port)))
	if err != nil {
		return err
	}
	if len(clients) == 0 {
		w.cleared = true
		return nil
	}
	return db.terminateClients(ctx, clients)
}

// readAddress is invalid if the block has none.
func (db database) readAddress() netip.Addr {
	cfg := &db.agent.host.State().Config
	r := cfg.FindResource(db.config.Name + cluster.ReadAddressSuffix)
	if r == nil {
		return netip.Addr{}
	}
	text, _, _ := strings.Cut(cfg.Param(r, "address"), "/")
	address, _ := netip.ParseAddr(text) // the address's agent reports an error
	return address
}

func hasAddress(address netip.Addr) (bool, error) {
	all, err := net.InterfaceAddrs()
	return slices.ContainsFunc(all, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(address.AsSlice())
	}), err
}

// clientsOf returns the remote ends of the connections to a local address. It omits those that are also
// connected to another address of the server, because pg_stat_activity cannot tell the two apart.
func clientsOf(server netip.AddrPort) (clients []netip.AddrPort, err error) {
	elsewhere := map[netip.AddrPort]bool{}
	err = sockets.Each(1<<netlink.TCP_ESTABLISHED|1<<netlink.TCP_CLOSE_WAIT, func(s sockets.Socket) {
		if s.Local == server {
			clients = append(clients, s.Remote)
		} else if s.Local.Port() == server.Port() {
			elsewhere[s.Remote] = true
		}
	})
	return slices.DeleteFunc(clients, func(c netip.AddrPort) bool { return elsewhere[c] }), err
}

// terminateClients spares a commit that waits for a replica: it would become visible unconfirmed.
func (db database) terminateClients(ctx context.Context, clients []netip.AddrPort) error {
	var values []string
	for _, c := range clients {
		values = append(values, fmt.Sprintf("('%s'::inet, %d)", c.Addr(), c.Port()))
	}
	ctx, cancel := context.WithTimeout(ctx, inspectPatience)
	defer cancel()
	return db.ask(ctx, func(s *session.Session) error {
		ended, err := s.Rows(ctx, `select pg_terminate_backend(pid) from pg_stat_activity
			where wait_event is distinct from 'SyncRep' and (client_addr, client_port) in (values `+strings.Join(values, ", ")+")")
		if len(ended) > 0 {
			db.log.Info("terminated the sessions on the read address, which has left this node", "sessions", len(ended))
		}
		return err
	})
}
