// Package chaos injects random faults into a lab's cluster while a client writes through it, and
// checks on the hosts themselves that the cluster keeps its guarantees.
package chaos

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

// Options say how a chaos run goes.
type Options struct {
	Seed      uint64
	For       time.Duration // of throwing faults
	Detection string
	// Plant makes a fault in the service itself, to show that the checks see it:
	// "double-owner", "lost-write", or with RideOut "restart" or "fencing".
	Plant string
	// Calm: no faults are thrown.
	Calm bool
	// RideOut: only disturbances are thrown, which must cost no host and stop no service.
	// There is no guest then, so that all hosts but one are idle.
	RideOut bool
	// VRRP adds a stateless service whose address moves by VRRP.
	VRRP bool
	// Balance, with VRRP, spreads that service's connections over all hosts.
	Balance bool
	// IPv6, with VRRP, gives that service an IPv6 address.
	IPv6 bool
}

// Report is what came of a chaos run. It is clean if Lost, Violations, FalseStatus and Harm are
// empty and Unrecovered is "".
type Report struct {
	Nodes        int            `json:"nodes"`
	SetUp        string         `json:"set_up"` // what fences, and whether there is a witness or a tie-breaker
	Detection    string         `json:"detection"`
	Seed         uint64         `json:"seed"`
	Minutes      float64        `json:"minutes"`
	Faults       map[string]int `json:"faults"`
	FaultsTotal  int            `json:"faults_total"`
	Migrations   int            `json:"migrations"`   // of the guest that came to an end
	Acknowledged int            `json:"acknowledged"` // writes
	Lost         []string       `json:"lost"`         // acknowledged and not in the ledger
	Violations   []Violation    `json:"violations"`
	Samples      int            `json:"samples"`           // of ownership
	SlowestMS    float64        `json:"slowest_sample_ms"` // longest time between two of them
	StatusChecks int            `json:"status_checks"`     // answers of nodes that were compared with the hosts
	FalseStatus  []string       `json:"false_status,omitempty"`
	Unrecovered  string         `json:"unrecovered,omitempty"`
	RideOut      bool           `json:"ride_out,omitempty"`
	Harm         []string       `json:"harm,omitempty"` // each fencing and stop after a fault that must be harmless

	Availability float64 `json:"availability"`     // part of the time without an outage, 0..1
	Outages      int     `json:"outages"`          // gaps of more than lab.OutageGap between two acknowledgements
	LongestMS    float64 `json:"longest_ms"`       // outage
	LongestAt    float64 `json:"longest_at"`       // seconds after the first fault, when it began
	Rate         float64 `json:"rate"`             // acknowledged writes a second outside outages
	RecoveryMS   float64 `json:"longest_recovery"` // from the end of a fault to every node being back
}

// Clean tells whether nothing went wrong.
func (r *Report) Clean() bool {
	return len(r.Lost) == 0 && len(r.Violations) == 0 && len(r.FalseStatus) == 0 && len(r.Harm) == 0 && r.Unrecovered == ""
}

// recoveryTime bounds how long everything may take to be well after a fault.
const recoveryTime = 90 * time.Second

// recoveryLimit adds the minute for which a store must work before the cluster relies on it again.
func recoveryLimit(s lab.Spec) time.Duration {
	if s.Tiebreaker != "" {
		return recoveryTime + time.Minute
	}
	return recoveryTime
}

// fullConfig is what the cluster runs meanwhile: the service, and a guest that
// migrates.
func fullConfig(l *lab.Lab, o Options) string {
	config := l.BaseConfig(o.Detection) + lab.ServiceConfig(lab.LedgerServer)
	if !o.RideOut {
		config += lab.GuestConfig()
	}
	if o.Balance {
		config += lab.FrontConfig(lab.CheckedServer, o.frontAddress(), lab.BalanceParams)
	} else if o.VRRP {
		config += lab.FrontConfig(lab.CheckedServer, o.frontAddress(), "")
	}
	return config
}

// Run throws faults at a formed cluster while a client writes through a service
// that it protects and a guest migrates, and checks that there never are two owners, that no
// acknowledged write is lost, that all recovers, and that every node's status is true then. tell is told of each fault.
func Run(ctx context.Context, l *lab.Lab, o Options, tell func(string)) (*Report, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go l.RunHostHelpers(ctx)
	config := fullConfig(l, o)
	if err := l.Apply(ctx, config); err != nil {
		return nil, err
	}
	well := func(s *client.Status) bool {
		return l.AllOnline(s) && lab.ServedBy(s) != "" && (o.RideOut || lab.PlaceOf(s, lab.GuestResource) != "")
	}
	if _, err := l.Await(ctx, recoveryTime, "the service and the guest run", well); err != nil {
		return nil, err
	}
	owners := watchOwnership(ctx, l)
	writer, err := l.StartWriter(ctx)
	if err != nil {
		return nil, err
	}
	c := &chaos{
		lab: l, rand: rand.New(rand.NewPCG(o.Seed, 0xc4a05)), tell: tell, config: config,
		report: &Report{Nodes: l.Spec.Nodes, SetUp: setUp(l.Spec), Detection: o.Detection, Seed: o.Seed, RideOut: o.RideOut, Faults: map[string]int{}, Lost: []string{}},
	}
	if err := c.chooseDisturbances(o.RideOut); err != nil {
		return nil, err
	}
	if o.VRRP {
		if c.front, err = l.WatchHolders(ctx, o.frontAddress()); err != nil {
			return nil, err
		}
		defer c.front.Stop()
		c.frontAddress, c.balanced = o.frontAddress(), o.Balance
		c.checkFront(ctx)
	}
	begin := time.Now()
	if o.Plant == "double-owner" {
		if err := c.plantOwner(ctx); err != nil {
			return nil, err
		}
	}
	for time.Since(begin) < o.For && ctx.Err() == nil && c.report.Unrecovered == "" {
		before, err := observe(c.lab)
		if err != nil {
			return nil, err
		}
		cause, harmless := "no fault", o.RideOut
		switch {
		case o.Plant == "restart" || o.Plant == "fencing":
			cause, err = "a planted "+o.Plant, c.plantHarm(ctx, o.Plant)
			o.Plant = ""
		case o.Calm:
			err = lab.Sleep(ctx, 100*time.Millisecond)
		case o.RideOut:
			c.lossy = true
			cause, err = c.rideOut(ctx)
		case l.Spec.Tiebreaker != "" && c.rand.IntN(100) < storeRounds:
			harmless = true
			cause, err = c.storeRound(ctx)
		default:
			c.round(ctx)
		}
		if err != nil {
			return nil, err
		}
		from := time.Now()
		if err := mend(c.lab); err != nil {
			return nil, err
		}
		// A node that has just been reached again may show for a moment what was before:
		// the client has to be served, too.
		served := writer.Acknowledged()
		wellAndServed := func(s *client.Status) bool { return well(s) && writer.Acknowledged() > served }
		if _, err := l.AwaitEvery(ctx, recoveryLimit(l.Spec), 200*time.Millisecond, "all is well", wellAndServed); err != nil {
			if ctx.Err() != nil {
				break
			}
			c.report.Unrecovered = err.Error()
		}
		c.checkFront(ctx)
		c.report.RecoveryMS = max(c.report.RecoveryMS, float64(time.Since(from).Microseconds())/1000)
		if err := c.checkStatus(ctx, writer); err != nil {
			return nil, err
		}
		if harmless {
			if err := c.noteHarm(before, cause); err != nil {
				return nil, err
			}
		}
	}
	took := time.Since(begin)
	lines, times := writer.Stop()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	if o.Plant == "lost-write" && len(lines) > 0 {
		if err := c.plantLoss(lines[len(lines)/2]); err != nil {
			return nil, err
		}
	}
	r := c.report
	r.Minutes = took.Minutes()
	r.Acknowledged = len(lines)
	if r.Lost, err = l.Lost(lines); err != nil {
		return nil, err
	}
	if r.Migrations, err = l.Migrations(); err != nil {
		return nil, err
	}
	violations, samples, slowest := owners.found()
	r.Violations, r.Samples = append(violations, r.Violations...), samples
	r.SlowestMS = float64(slowest.Microseconds()) / 1000
	r.availability(begin, took, times)
	return r, nil
}

// availability works out outages from the times of acknowledgements.
func (r *Report) availability(begin time.Time, took time.Duration, times []time.Time) {
	var out time.Duration
	last := begin
	for _, t := range append(times, begin.Add(took)) {
		if gap := t.Sub(last); gap > lab.OutageGap {
			out += gap
			r.Outages++
			if ms := float64(gap.Microseconds()) / 1000; ms > r.LongestMS {
				r.LongestMS, r.LongestAt = ms, last.Sub(begin).Seconds()
			}
		}
		last = t
	}
	r.Availability = 1 - out.Seconds()/took.Seconds()
	r.Rate = float64(len(times)) / (took - out).Seconds()
}

// setUp says in words what a cluster in such a lab relies on.
func setUp(s lab.Spec) string {
	var parts []string
	if s.HasFenceDevice() {
		parts = append(parts, "power")
	}
	if s.HasWatchdogs() {
		parts = append(parts, "watchdog")
	}
	if s.Witness {
		parts = append(parts, "witness")
	}
	if s.Tiebreaker != "" {
		parts = append(parts, "tie-breaker "+string(s.Tiebreaker))
	}
	return strings.Join(parts, ", ")
}
