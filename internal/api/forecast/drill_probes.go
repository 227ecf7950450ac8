package forecast

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/portprobe"
)

// drilled returns the service that a drill of a resource moves. A clone that runs on several nodes
// fails over by its virtual IP.
func drilled(s *cluster.State, id string) *cluster.Service {
	v := s.Agreed().ServiceOf(id)
	if v.IsPlainClone() && len(s.Facts.Service(v).On) > 1 {
		for _, ip := range cluster.VirtualIPsOf(&s.Config, s.Config.FindResource(v.ID)) {
			if own := s.Agreed().ServiceOf(ip.ID); own != nil && !own.Stopped {
				return own
			}
		}
	}
	return v
}

// awaitProbes waits for the first probes of a service that has just started or moved. Without them
// the drill would not know that its address answered before.
func (f *Forecaster) awaitProbes(ctx context.Context, id string) {
	for end := time.Now().Add(5 * portprobe.Interval); ctx.Err() == nil && time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		s, local := f.daemon.State()
		pending := func(e *cluster.Endpoint) bool {
			if e.Direct() {
				return slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return portprobe.At(s, e, &m).Verdict == portprobe.Pending })
			}
			return e.Managed && portprobe.Holder(s, e) != nil && portprobe.Address(s, e.ID).Verdict == portprobe.Pending
		}
		if !local.Quorate || s.OpenDrill() != nil || !slices.ContainsFunc(s.Agreed().EndpointsOf(drilled(s, id)), pending) {
			return
		}
	}
}

// addObserver names the addresses that must answer after a drill, and a node that reaches the first
// one now. That is the new holder only if there is no other.
func addObserver(s *cluster.State, d *cluster.Drill) error {
	for _, id := range append([]string{d.Service}, d.With...) {
		for _, e := range s.Agreed().EndpointsOf(s.Agreed().ServiceOf(id)) {
			r := portprobe.Address(s, e.ID)
			if r.Verdict == portprobe.Closed {
				return event.Refuse(cluster.RefusedConflict, "no drill of %s: %s; see 'ha status'", cluster.ServiceName(s, d.Service), r.Text)
			}
			if len(r.Answering) == 0 || len(d.Addresses) == portprobe.PerRound || slices.Contains(d.Addresses, e.ID) {
				continue
			}
			for _, node := range r.AnsweredTo {
				if d.Addresses == nil && node != d.From && (d.Observer == "" || d.Observer == d.To) {
					d.Observer = node
				}
			}
			if d.Observer != "" {
				d.Addresses = append(d.Addresses, e.ID)
			}
		}
	}
	return nil
}
