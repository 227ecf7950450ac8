package postgres

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

const (
	portInterval = 30 * time.Second // between probes of a port that is open
	portPatience = time.Second
)

// ports is what a node knows about its way to the other servers. Any of them may be its next source.
type ports struct {
	mu    sync.Mutex // held during the probes
	peers map[string]port
	login originLogin
}

type port struct {
	open   time.Time // when a probe last succeeded
	closed time.Time // since when all probes have failed
}

// probePorts reports the running servers that this host cannot connect to.
func (db database) probePorts(own replication.Report, peers map[string]replication.Report) {
	if !db.ports.mu.TryLock() {
		return
	}
	defer db.ports.mu.Unlock()
	var found []replication.Finding
	probed := map[string]port{}
	state := db.agent.host.State()
	// A host that has crashed is lost after the dead time, and is not to be taken for a firewall before.
	patience := state.Config.Detection.Resolve().DeadTime + surveyInterval
	for _, node := range slices.Sorted(maps.Keys(peers)) {
		peer, p := peers[node], db.ports.peers[node]
		hasServer := peer.Role == replication.Primary || peer.Role == replication.Replica
		if !hasServer || db.isStopped(state, node) {
			continue
		}
		shouldStream := peer.Role == replication.Primary && own.Job == nil
		if time.Since(p.open) > portInterval || shouldStream && streamOf(own.Copy, peer.Streams) < 0 {
			p = db.probePort(node, p)
		}
		probed[node] = p
		if !p.closed.IsZero() && time.Since(p.closed) > patience {
			found = append(found, replication.Finding{
				Kind: replication.PortBlocked, Text: fmt.Sprintf("it cannot connect to port %d on %s", db.config.Port, node),
				Hint: fmt.Sprintf("allow TCP port %d between the nodes on the cluster's links", db.config.Port),
			})
		}
	}
	db.ports.peers = probed
	db.findings.set("ports", found...)
	db.tryOriginLogin(own.Source)
}

// isStopped reports whether the log shows that a peer's server has ended, or is meant to. The peer's own
// report can outlast the server by seconds.
func (db database) isStopped(s *cluster.State, node string) bool {
	m, id := s.Member(node), cluster.ConfiguredID(db.name)
	return m != nil && (s.Presence(m, id) == cluster.Absent || s.StopIsPlanned(node, id))
}

func (db database) probePort(node string, last port) port {
	if db.reaches(node) {
		return port{open: time.Now()}
	}
	if last.closed.IsZero() {
		return port{closed: time.Now()}
	}
	return last
}

func (db database) reaches(node string) bool {
	addresses, _ := db.addresses(node)
	return slices.ContainsFunc(addresses, func(address netip.Addr) bool {
		conn, err := net.DialTimeout("tcp", netip.AddrPortFrom(address, uint16(db.config.Port)).String(), portPatience)
		if err == nil {
			conn.Close() // the server logs no error for a connection without data
		}
		return err == nil
	})
}
