package postgres

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster/replication"
)

const (
	portInterval = 30 * time.Second // between probes of a port that is open
	portPatience = time.Second
	portFailures = 3 // in a row; a peer's report outlasts its server
)

// ports is what a node knows about its way to the other servers. Any of them may be its next source.
type ports struct {
	mu    sync.Mutex // held during the probes
	peers map[string]port
}

type port struct {
	open     time.Time
	failures int
}

// probePorts reports the running servers that this host cannot connect to.
func (db database) probePorts(own replication.Report, peers map[string]replication.Report) {
	if !db.ports.mu.TryLock() {
		return
	}
	defer db.ports.mu.Unlock()
	var found []replication.Finding
	probed := map[string]port{}
	for _, node := range slices.Sorted(maps.Keys(peers)) {
		peer, p := peers[node], db.ports.peers[node]
		if peer.Role != replication.Primary && peer.Role != replication.Replica {
			continue
		}
		if time.Since(p.open) > portInterval || peer.Role == replication.Primary && own.Job == nil && streamOf(own.Copy, peer.Streams) < 0 {
			if p = (port{failures: p.failures + 1}); db.reaches(node) {
				p = port{open: time.Now()}
			}
		}
		if probed[node] = p; p.failures >= portFailures {
			found = append(found, replication.Finding{
				Kind: replication.PortBlocked, Text: fmt.Sprintf("it cannot connect to port %d on %s", db.config.Port, node),
				Hint: fmt.Sprintf("allow TCP port %d between the nodes on the cluster's links", db.config.Port),
			})
		}
	}
	db.ports.peers = probed
	db.findings.set("ports", found...)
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
