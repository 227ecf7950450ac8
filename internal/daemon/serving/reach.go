package serving

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/stream"
	"linuxha/internal/policy/portprobe"
)

// reachQuestion asks another node whether it reaches what this one does not.
type reachQuestion struct {
	Gateways []string     `json:"gateways,omitempty"` // of these virtual IPs
	Disks    []check.Disk `json:"disks,omitempty"`
	Routes   []string     `json:"routes,omitempty"`   // the default routes of these virtual IPs
	Endpoint string       `json:"endpoint,omitempty"` // a virtual IP whose probe of that node has failed
	// ProbeAge is how long ago that probe was sent.
	ProbeAge time.Duration `json:"probe_age,omitempty"`

	Results serviceResults `json:"results,omitempty"` // of the services whose checks fail here
}

type reachAnswer struct {
	Gateways []string        `json:"gateways,omitempty"`
	Disks    bool            `json:"disks,omitempty"`
	Host     *portprobe.Host `json:"host,omitempty"`
	Results  serviceResults  `json:"results,omitempty"`
}

const (
	reachPeers = 8               // the most that are asked
	readTime   = 3 * time.Second // for a node to read the disks that it is asked about
)

// askPeers returns the answers that nodes which could take over give within limit.
func (sv *Serving) askPeers(ctx context.Context, limit time.Duration, q reachQuestion) (answers []reachAnswer) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	state, _ := sv.Daemon.State()
	peers := slices.DeleteFunc(slices.Clone(state.Members), func(m cluster.Member) bool {
		return m.Name == sv.Node || m.State != cluster.NodeOnline || state.IsWitness(&m) || state.Standby(m.Name)
	})
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, m := range peers[:min(len(peers), reachPeers)] {
		asking.Go(func() {
			var a reachAnswer
			if plugin.Ask(ctx, sv.Daemon, &m, stream.ProtocolReach, q, &a) == nil {
				mu.Lock()
				defer mu.Unlock()
				answers = append(answers, a)
			}
		})
	}
	asking.Wait()
	return answers
}

func (sv *Serving) storageReachable(ctx context.Context, disks []check.Disk) bool {
	return slices.ContainsFunc(sv.askPeers(ctx, readTime+time.Second, reachQuestion{Disks: disks}), func(a reachAnswer) bool { return a.Disks })
}

// serveReach answers a reachQuestion. A node whose own state disk stalls vouches for no storage:
// separate virtual disks often share one datastore.
func (sv *Serving) serveReach(ctx context.Context, conn net.Conn, peer string) {
	var q reachQuestion
	if !sv.readQuestion(conn, peer, &q) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTime)
	defer cancel()
	_, local := sv.Daemon.State()
	// A gateway that answers is no evidence of a route: it may be that of the other address family.
	q.Gateways = slices.DeleteFunc(q.Gateways, func(id string) bool { return slices.Contains(q.Routes, id) })
	answer := reachAnswer{Gateways: sv.gateways.Steady(q.Gateways), Disks: len(q.Disks) > 0 && !local.Disk.Stalled() && check.Read(ctx, q.Disks)}
	answer.Gateways, answer.Host = append(answer.Gateways, sv.gateways.Routed(q.Routes)...), sv.describeHost(q.Endpoint)
	if answer.Host != nil {
		sv.failedProbes.add(q.Endpoint, time.Now().Add(-q.ProbeAge))
	}
	answer.Results = sv.comparing.answer(ctx, peer, q.Results)
	if err := json.NewEncoder(conn).Encode(answer); err != nil {
		sv.Log.Debug("cannot answer a query about gateways or disks", "from", peer, "error", err)
	}
}

func (sv *Serving) readQuestion(conn net.Conn, peer string, question any) bool {
	err := plugin.ReadQuestion(conn, question)
	if err != nil {
		sv.Log.Debug("cannot read a query", "from", peer, "error", err)
	}
	return err == nil
}
