package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/cadence"
)

// DRBD compares as fast as it resynchronises, and a lower rate could outlast a daemon and slow a real resync.
// So the monthly comparison bounds its rate by taking one slice at a time, with pauses in between.

const (
	comparisonPause = 30 * 24 * time.Hour
	// monthlyRate is the average rate of the monthly comparison, and monthlySlice its step, both in KiB.
	monthlyRate  = 32 << 10
	monthlySlice = 128 << 10
)

var (
	errSuperseded = errors.New("a command has taken over")
	errNotDue     = errors.New("it was turned off, or a maintenance has begun")
)

// comparisons lets one comparison run at a time, and knows how far that is.
type comparisons struct {
	running sync.Mutex

	mu         sync.Mutex
	progress   cluster.ComparisonProgress
	endMonthly context.CancelCauseFunc // nil before the first one
}

func (c *comparisons) update(change func(*comparisons)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(c)
}

func (c *comparisons) lastProgress() (progress cluster.ComparisonProgress) {
	c.update(func(c *comparisons) { progress = c.progress })
	return progress
}

// excludeComparisons ends the monthly comparison, and permits no other until release is called.
func (in *instance) excludeComparisons(ctx context.Context) (release func(), err error) {
	in.comparisons.update(func(c *comparisons) {
		if c.endMonthly != nil {
			c.endMonthly(errSuperseded)
		}
	})
	waiting, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	if cadence.Poll(waiting, func() (bool, error) { return in.comparisons.running.TryLock(), nil }) != nil {
		return nil, fmt.Errorf("the copies of %s are being compared already; 'ha status' shows the progress", in.id)
	}
	return in.comparisons.running.Unlock, nil
}

// compareAtOnce is the comparison of 'ha volume verify'.
func (in *instance) compareAtOnce(ctx context.Context, record volume.Record) (different int64, err error) {
	release, err := in.excludeComparisons(ctx)
	if err != nil {
		return 0, err
	}
	defer release()
	return in.compare(ctx, record, false)
}

// compareMonthly is the regular comparison. A volume that has never had one only starts its first month.
func (in *instance) compareMonthly(ctx context.Context) error {
	if cluster.LastComparison(in.host.State(), in.id, time.Now()).Time.IsZero() {
		return in.recordComparison(ctx, cluster.Comparison{Time: time.Now()})
	}
	record, err := in.servedMirror(ctx)
	if err != nil || !in.comparisons.running.TryLock() {
		return err
	}
	defer in.comparisons.running.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	in.comparisons.update(func(c *comparisons) { c.endMonthly = cancel })
	_, err = in.compare(ctx, record, true)
	return err
}

// comparisonIsDue reports whether a node has to begin the monthly comparison now.
func comparisonIsDue(state *cluster.State, node string, params builtin.VolumeParams, id string, now time.Time) bool {
	self, record := state.Member(node), cluster.VolumeRecord(state, id)
	if !params.ComparesMonthly || state.FormatInUse() < cluster.FormatVolumeCare || self == nil {
		return false
	}
	servesMirror := record.Primary == node && volume.IsWhole(record)
	return servesMirror && cluster.ManagesVolumeOn(state, self, id) && hasPassed(comparisonPause, cluster.LastComparison(state, id, now).Time, now)
}

// compare has DRBD compare all blocks, records the result, and returns the number of bytes that differ.
func (in *instance) compare(ctx context.Context, record volume.Record, isPaced bool) (different int64, err error) {
	if err := in.markDifferences(ctx, record, isPaced); err != nil {
		return 0, err
	}
	// The event of a difference also reports a failure to read or save it, which must not withhold a repair.
	if different, err = in.recheck(ctx); err != nil && different == 0 {
		return 0, err
	}
	if err := in.recordComparison(ctx, cluster.Comparison{Time: time.Now(), HasRun: true, Different: different}); err != nil {
		in.host.Log.Warn("cannot record a comparison", "volume", in.id, "error", err)
	}
	return different, nil
}

func (in *instance) markDifferences(ctx context.Context, record volume.Record, isPaced bool) error {
	defer in.comparisons.update(func(c *comparisons) { c.progress = cluster.ComparisonProgress{} })
	status, err := in.awaitSlice(ctx, func(float64) {}) // DRBD continues a comparison whose command was interrupted.
	if err != nil {
		return err
	}
	size, step := status.size, status.size
	if isPaced {
		step = monthlySlice
	}
	for start := int64(0); start < size; start += step {
		if isPaced && !in.isDue(comparisonIsDue) {
			return errNotDue
		}
		began, length := time.Now(), min(step, size-start)
		note := func(fraction float64) {
			percent := int(100 * (float64(start) + fraction*float64(length)) / float64(size))
			in.comparisons.update(func(c *comparisons) { c.progress = cluster.ComparisonProgress{IsRunning: true, Percent: percent} })
		}
		note(0)
		if err := in.interrupt(ctx, func() error { return in.changeMinor(ctx, "verify", sliceOptions(start, length, size)...) }); err != nil {
			return err
		}
		if status, err = in.awaitSlice(ctx, note); err != nil {
			return err
		}
		if !status.isMirrored() || in.view().Record != record {
			return fmt.Errorf("the comparison was interrupted by a change of %s; repeat it when both copies are current", in.id)
		}
		if isPaced && !cadence.Sleep(ctx, time.Duration(length)*time.Second/monthlyRate-time.Since(began)) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// sliceOptions converts KiB to sectors. It always names the start, or DRBD would continue where it stopped last.
func sliceOptions(start, length, size int64) []string {
	options := []string{fmt.Sprintf("--start=%d", 2*start)}
	if start+length < size {
		options = append(options, fmt.Sprintf("--stop=%d", 2*(start+length)))
	}
	return options
}

// awaitSlice returns the status once DRBD compares no more, and notes the progress until then.
func (in *instance) awaitSlice(ctx context.Context, note func(fraction float64)) (kernelStatus, error) {
	for {
		status, err := in.kernelStatus(ctx)
		if err != nil || status.replication != "VerifyS" {
			return status, err
		}
		text, _ := os.ReadFile(procDRBD) // Without it, the progress is 0.
		note(verifiedFraction(string(text), status.minor))
		if !cadence.Sleep(ctx, plugin.ReportPause) {
			return status, context.Cause(ctx)
		}
	}
}

// verifiedFraction reads the progress of a device's comparison from /proc/drbd.
func verifiedFraction(text, minor string) float64 {
	verified := procField(text, minor, `verified: *([\d.]+)%`)
	percent, _ := strconv.ParseFloat(verified, 64) // Without a comparison, it is 0.
	return min(percent/100, 1)
}

func (in *instance) recordComparison(ctx context.Context, c cluster.Comparison) error {
	state := in.host.State()
	self := state.Member(in.host.Node)
	if self == nil || state.FormatInUse() < cluster.FormatVolumeCare {
		return nil
	}
	return in.host.Daemon.Commit(ctx, cluster.SetComparison(self, in.id, c)...)
}
