package mirror

import (
	"context"
	"io"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

// DRBD detaches a disk that fails, but waits for one that hangs. A hang on either node stops the
// primary's writes, so only a read from the backing disk itself shows whose disk it is.

const (
	// slowTime is how long a read may take before the node asks for no new connection.
	slowTime = 3 * time.Second
	// hangTime is how long a read may take before the disk counts as hung.
	hangTime = 20 * time.Second

	probeSize = 4096
)

// probeWorker reads in a process of its own, because a thread that hangs would keep the daemon from exiting.
var probeWorker = spawn.Worker{Name: "ha-volume-probe", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serveProbes}

func init() { probeWorker.Main() }

// serveProbes reads from the disk once for each byte that it gets, and then returns that byte.
func serveProbes(socket *os.File, args []string) {
	aligned, err := unix.Mmap(-1, 0, probeSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return
	}
	for request := make([]byte, 1); ; {
		if _, err := socket.Read(request); err != nil {
			return
		}
		// An error is an answer too. DRBD gets the same one, and detaches the disk.
		if disk, err := os.OpenFile(args[0], os.O_RDONLY|unix.O_DIRECT, 0); err == nil {
			_, _ = disk.Read(aligned)
			disk.Close()
		}
		if _, err := socket.Write(request); err != nil {
			return
		}
	}
}

// diskProbe times the reads from one disk.
type diskProbe struct {
	began atomic.Pointer[time.Time] // nil between two reads
}

// waited returns for how long the read under way has taken.
func (p *diskProbe) waited() time.Duration {
	if began := p.began.Load(); began != nil {
		return time.Since(*began)
	}
	return 0
}

// run probes until ctx ends.
func (p *diskProbe) run(ctx context.Context, disk string) {
	for ctx.Err() == nil {
		if worker, err := probeWorker.Start(disk); err == nil {
			p.useWorker(ctx, worker)
		}
		cadence.Sleep(ctx, plugin.ReportPause)
	}
}

func (p *diskProbe) useWorker(ctx context.Context, worker *os.File) {
	defer worker.Close()
	stop := context.AfterFunc(ctx, func() { worker.Close() })
	defer stop()
	for request := make([]byte, 1); ; {
		if _, err := worker.Write(request); err != nil {
			return
		}
		p.began.Store(new(time.Now()))
		_, err := io.ReadFull(worker, request)
		p.began.Store(nil)
		if err != nil {
			return
		}
		select {
		case <-cadence.Next(plugin.ReportPause):
		case <-ctx.Done():
			return
		}
	}
}
