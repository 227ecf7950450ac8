package caller

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/cluster/tiebreaker"
)

// Findings are what Probe learns about a store, besides whether it works.
type Findings struct {
	Latency  time.Duration // of one read
	Degraded string
	Identity string // see register.Register
}

// ProbeTime is the longest that Probe takes.
func ProbeTime(s *tiebreaker.Store) time.Duration {
	return (1 + tiebreaker.CheckRequests) * s.RequestTimeout()
}

// Probe fails if the cluster with that first lineage could not keep its record in the store. It
// never writes the record, so it can run beside the Caller of the daemon.
func Probe(ctx context.Context, s *tiebreaker.Store, cluster string) (f Findings, err error) {
	ctx, cancel := context.WithTimeout(ctx, ProbeTime(s))
	defer cancel()
	c := New()
	defer c.Release()
	if len(s.Disks) > 0 { // the start of their worker processes is not the disks' latency
		c.Call(ctx, tiebreaker.Request{Action: tiebreaker.Read, Store: *s})
	}
	readCtx, cancelRead := context.WithTimeout(ctx, s.RequestTimeout())
	defer cancelRead()
	began := time.Now()
	r, err := c.open(readCtx, s, 0)
	if err != nil {
		return f, err
	}
	data, _, err := r.Read(readCtx, cluster)
	if err != nil {
		return f, err
	}
	f.Latency = time.Since(began)
	if record, err := tiebreaker.Decode(data); err == nil && record.Cluster != cluster {
		return f, errors.New("the store holds the record of another cluster; if that no longer uses the disks, run 'ha tiebreaker init --reset'")
	}
	err = r.Check(ctx, cluster)
	f.Degraded = degraded(r)
	if identity := r.Identity(); identity != "" {
		f.Identity = fmt.Sprintf("%.8x", sha256.Sum256([]byte(identity)))
	}
	return f, err
}
