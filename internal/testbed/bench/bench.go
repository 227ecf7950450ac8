// Package bench measures failover in labs as a client sees it, for ha and for the cluster
// managers that it is compared with. All get the same hosts, client, server and faults.
package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// MinRuns is the least number of runs that a measurement of ha is made of.
const MinRuns = 7

// Measurement is what was measured of one thing.
type Measurement struct {
	Name    string    `json:"name"`
	Unit    string    `json:"unit"`
	Samples []float64 `json:"samples"` // in the order of the runs
	Median  float64   `json:"median"`
	P90     float64   `json:"p90"`
	Max     float64   `json:"max"`
	Goal    float64   `json:"goal,omitempty"` // for the median; 0: none
}

// newMeasurement is of times in milliseconds.
func newMeasurement(name string, goal time.Duration, samples []float64) Measurement {
	sorted := slices.Sorted(slices.Values(samples))
	rank := func(share float64) float64 { // nearest rank
		return sorted[min(len(sorted)-1, max(0, int(math.Ceil(share*float64(len(sorted))))-1))]
	}
	return Measurement{
		Name: name, Unit: "ms", Samples: samples, Goal: float64(goal.Microseconds()) / 1000,
		Median: rank(0.5), P90: rank(0.9), Max: sorted[len(sorted)-1],
	}
}

// Bench is a whole measurement of failover on this machine.
type Bench struct {
	Filesystem   string        `json:"filesystem"` // that the nodes' state is on
	Load         string        `json:"load"`       // of the machine before, over 1, 5 and 15 minutes
	Measurements []Measurement `json:"measurements"`
	Results      []Result      `json:"results,omitempty"` // the medians again, by contender
}

// Options say where and how often a bench measures.
type Options struct {
	Name, Binary string            // of its labs
	Runs         int               // of each fault; 0: as many as suit each contender
	Say          func(string)      // gets what is begun
	Tell         func(Measurement) // gets each measurement when it is done
}

func (b *Bench) record(o Options, m Measurement) {
	b.Measurements = append(b.Measurements, m)
	o.Tell(m)
}

// MeasureForming measures the disk, and the time from nothing to a running service.
func (b *Bench) MeasureForming(ctx context.Context, o Options) error {
	o.Say("forming clusters")
	var starts, syncs []float64
	for range cmp.Or(o.Runs, MinRuns) {
		took, err := timeToService(ctx, lab.Spec{Name: o.Name, Nodes: 3, Links: 2, Temporary: true}, o.Binary, func(l *lab.Lab) (err error) {
			if syncs == nil {
				syncs, err = measureSync(l.Dir())
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("form a cluster: %w", err)
		}
		starts = append(starts, took)
	}
	b.record(o, newMeasurement("write and fsync of 4 KiB", 0, syncs))
	b.record(o, newMeasurement("nothing to a running service, 3 nodes", 3*time.Second, starts))
	return nil
}

// New notes the state of the machine before anything is measured.
func New() *Bench {
	return &Bench{Load: machineLoad(), Filesystem: lab.Filesystem(filepath.Dir(lab.Directory("")))}
}

// withLogs saves the hosts' logs from the lab's end, and adds to a failure where they are.
func withLogs(l *lab.Lab, failure error) error {
	dir, err := os.MkdirTemp("", "ha-bench-")
	for _, node := range l.Nodes() {
		if err == nil {
			err = os.CopyFS(filepath.Join(dir, node), os.DirFS(l.HostDir(node, "disk", "var-log")))
		}
	}
	if err != nil {
		return errors.Join(failure, fmt.Errorf("save the logs: %w", err))
	}
	return fmt.Errorf("%w (load %s; the hosts' logs are in %s)", failure, machineLoad(), dir)
}

// machineLoad is the load over 1, 5 and 15 minutes, "" if that is not known.
func machineLoad() string {
	load, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(load))[:3], " ")
}

// timeToService measures from nothing to an answering service, in milliseconds.
func timeToService(ctx context.Context, spec lab.Spec, binary string, look func(*lab.Lab) error) (ms float64, err error) {
	begun := time.Now()
	l, err := lab.Up(ctx, spec, binary)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, l.Down(context.WithoutCancel(ctx))) }()
	if err := formWithService(ctx, l, "normal"); err != nil {
		return 0, err
	}
	p, err := l.StartProbe(ctx, lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	if err != nil {
		return 0, err
	}
	defer p.Stop()
	if err := p.AwaitAnswers(ctx, 1); err != nil {
		return 0, err
	}
	ms = float64(time.Since(begun).Microseconds()) / 1000
	return ms, look(l)
}

// formWithService forms the cluster and has it start an address and a server
// under ha:process.
func formWithService(ctx context.Context, l *lab.Lab, detection string) error {
	if err := l.Form(ctx, detection); err != nil {
		return err
	}
	const inPlace = "  meta = { migration_threshold = infinity }\n" // repeated kills are no crash loop here
	return l.Apply(ctx, l.BaseConfig(detection)+lab.ServiceConfig(lab.ProcessServer+inPlace))
}

// measureSync times small synced writes in a directory, in milliseconds.
func measureSync(dir string) (samples []float64, err error) {
	file, err := os.Create(filepath.Join(dir, "fsync"))
	if err != nil {
		return nil, fmt.Errorf("measure fsync: %w", err)
	}
	defer file.Close()
	for range 101 {
		begun := time.Now()
		if _, err := file.Write(make([]byte, 4096)); err != nil {
			return nil, fmt.Errorf("measure fsync: %w", err)
		}
		if err := file.Sync(); err != nil {
			return nil, fmt.Errorf("measure fsync: %w", err)
		}
		samples = append(samples, float64(time.Since(begun).Microseconds())/1000)
	}
	return samples, nil
}
