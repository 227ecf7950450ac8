package mirror

import (
	"context"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/blockstat"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

// DRBD detaches a disk that fails, but waits for one that hangs. A hang on either node stops the
// primary's writes, so only the backing disk itself shows whose disk it is. The kernel counts the writes
// that are pending on it. A read finds a disk that is given nothing to write.

const (
	// slowTime is how long a disk may be stalled before the node asks for no new connection.
	slowTime = 3 * time.Second
	// hangTime is how long a disk may be stalled before it counts as hung.
	hangTime = 20 * time.Second
	// proofTime is how long a completed write shows that a disk works. When the peer's disk counts as
	// hung, such a write has come after the beginning of that hang.
	proofTime = hangTime / 2
)

// The requests to the worker.
const (
	probeRead  = 'r'
	probeWrite = 'w' // also writes, and has the disk write out its cache
)

// probeWorker reads in a process of its own, because a thread that hangs would keep the daemon from exiting.
var probeWorker = spawn.Worker{Name: "ha-volume-probe", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serveProbes}

func init() { probeWorker.Main() }

// serveProbes carries out each request that it gets, and answers probeWrite if it has written. An error
// is an answer too. DRBD gets the same one, and detaches the disk.
func serveProbes(socket *os.File, args []string) {
	for request := make([]byte, 1); ; {
		if _, err := socket.Read(request); err != nil {
			return
		}
		if probeDisk(args[0], request[0]) != nil {
			request[0] = probeRead
		}
		if _, err := socket.Write(request); err != nil {
			return
		}
	}
}

func probeDisk(path string, request byte) error {
	disk, err := openDirect(path)
	if err != nil {
		return err
	}
	defer disk.Close()
	blocks, err := readBlocks(disk, []int64{0})
	if err != nil || request != probeWrite {
		return err
	}
	// A flush alone proves nothing of a disk without a write cache, because the kernel does not pass it on.
	// The counters would take it for a write all the same.
	if err := writeHarmlessly(path, blocks[0]); err != nil {
		return err
	}
	return disk.Sync()
}

// diskActivity is what the probes and the counters of one disk have shown.
type diskActivity struct {
	probedSince time.Time // zero between two probes
	needsProof  bool      // the peer's disk is slow
	provenAt    time.Time // when a write was last seen to complete

	counters  blockstat.Counters
	writtenAt time.Time // when the counters last showed a newly completed write

	// pendingSince is when the counters first showed pending writes after writtenAt. It is zero without any.
	pendingSince time.Time
	readsThen    uint64
	pendingFor   time.Duration
}

// note takes the counters of a moment.
func (a *diskActivity) note(now time.Time, counters blockstat.Counters) {
	hasWritten := counters.Written != a.counters.Written
	if hasWritten && !a.writtenAt.IsZero() { // The first counters include the writes of any time.
		a.provenAt = now
	}
	a.counters = counters
	if hasWritten {
		a.writtenAt = now
	}
	if hasWritten || counters.PendingWrites == 0 {
		a.pendingSince, a.pendingFor = time.Time{}, 0
	}
	switch {
	case counters.PendingWrites == 0:
	case a.pendingSince.IsZero():
		a.pendingSince, a.readsThen = now, counters.Reads
	case counters.Reads != a.readsThen: // Counters that miss the probes are turned off, and miss the writes too.
		a.pendingFor = now.Sub(a.pendingSince)
	}
}

// beginProbe returns the request for the worker.
func (a *diskActivity) beginProbe(now time.Time, needsProof bool) byte {
	a.probedSince, a.needsProof = now, needsProof
	// A write that overtakes pending ones would hide that those hang.
	if needsProof && a.counters.PendingWrites == 0 {
		return probeWrite
	}
	return probeRead
}

// endProbe takes the worker's answer.
func (a *diskActivity) endProbe(now time.Time, hasWritten bool) {
	a.probedSince = time.Time{}
	if hasWritten {
		a.provenAt = now
	}
}

// isProven reports whether the disk has just completed a write beside a slow one.
func (a *diskActivity) isProven(now time.Time) bool {
	return a.needsProof && now.Sub(a.provenAt) < proofTime
}

// stalledFor returns for how long a write or a probe has waited while the disk completed no write. A
// saturated disk may starve a single request, but it completes others.
func (a *diskActivity) stalledFor(now time.Time) time.Duration {
	if a.probedSince.IsZero() {
		return a.pendingFor
	}
	return max(a.pendingFor, min(now.Sub(a.probedSince), now.Sub(a.writtenAt)))
}

// diskProbe watches one disk.
type diskProbe struct {
	mu       sync.Mutex
	activity diskActivity
}

func (p *diskProbe) update(change func(*diskActivity)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.activity)
}

// waited returns for how long the disk has been stalled.
func (p *diskProbe) waited() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.activity.stalledFor(time.Now())
}

func (p *diskProbe) isProven() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.activity.isProven(time.Now())
}

// diskUser is what a probe needs to know of the volume.
type diskUser interface {
	needsDiskProof() bool
	awaitsDiskWrites() bool
}

// needsDiskProof reports whether the other node may soon be fenced in favour of this one. A copy that is
// not up to date could not serve, and its first block may describe another file system.
func (in *instance) needsDiskProof() bool {
	return in.peerReport(in.host.State()).DiskIsSlow && in.lastSeen().Disk == volume.UpToDate
}

// awaitsDiskWrites reports whether DRBD has writes pending on the disk. The disk's own counters miss
// those that a thin pool or another target of device-mapper holds back.
func (in *instance) awaitsDiskWrites() bool {
	s := in.lastSeen()
	text, _ := os.ReadFile(procDRBD) // Without it, no request is pending.
	counters, _ := blockstat.OfPath("/dev/drbd" + s.minor)
	return hasLocalWrites(s, string(text), counters)
}

// hasLocalWrites decides by the text of /proc/drbd and the counters of DRBD's own device.
func hasLocalWrites(s kernelStatus, text string, counters blockstat.Counters) bool {
	if !hasLocalRequests(text, s.minor) {
		return false
	}
	// DRBD's number includes reads. A secondary reads only for a comparison, or as the source of a resync.
	if !s.Primary {
		return !slices.Contains([]string{"VerifyS", "VerifyT", "SyncSource"}, s.replication)
	}
	return counters.PendingWrites > 0
}

// hasLocalRequests reads the number "lo" of a device from /proc/drbd.
func hasLocalRequests(text, minor string) bool {
	requests := procField(text, minor, ` lo:(\d+) `)
	return requests != "" && requests != "0"
}

// run probes until ctx ends. While the peer's disk is slow, the probes write too. A primary
// whose disk hangs on DRBD's activity log sends no write that could show the same hang here.
func (p *diskProbe) run(ctx context.Context, disk string, user diskUser) {
	defer p.update(func(a *diskActivity) { *a = diskActivity{} })
	var counting sync.WaitGroup
	defer counting.Wait()
	counting.Go(func() { p.followCounters(ctx, disk, user) })
	for ctx.Err() == nil {
		if worker, err := probeWorker.Start(disk); err == nil {
			p.useWorker(ctx, worker, user)
		}
		cadence.Sleep(ctx, plugin.ReportPause)
	}
}

func (p *diskProbe) followCounters(ctx context.Context, disk string, user diskUser) {
	for awaitTick(ctx) {
		counters, _ := blockstat.OfPath(disk) // Without counters, the probes decide.
		if user.awaitsDiskWrites() {
			counters.PendingWrites++
		}
		p.update(func(a *diskActivity) { a.note(time.Now(), counters) })
	}
}

func (p *diskProbe) useWorker(ctx context.Context, worker *os.File, user diskUser) {
	defer worker.Close()
	stop := context.AfterFunc(ctx, func() { worker.Close() })
	defer stop()
	for {
		request, needsProof := make([]byte, 1), user.needsDiskProof()
		p.update(func(a *diskActivity) { request[0] = a.beginProbe(time.Now(), needsProof) })
		_, err := worker.Write(request)
		if err == nil {
			_, err = io.ReadFull(worker, request)
		}
		p.update(func(a *diskActivity) { a.endProbe(time.Now(), err == nil && request[0] == probeWrite) })
		if err != nil || !awaitTick(ctx) {
			return
		}
	}
}

// awaitTick waits for the daemon's next routine wakeup. It returns false if ctx ends first.
func awaitTick(ctx context.Context) bool {
	select {
	case <-cadence.Next(plugin.ReportPause):
		return true
	case <-ctx.Done():
		return false
	}
}
