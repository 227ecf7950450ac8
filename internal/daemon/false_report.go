package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/atomicfile"
)

// A host that survives its fencing resets itself, and to the others that looks like a working fence
// device. So it saves an alarm, and raises it after the boot.

// saveLimit bounds how long a slow disk may delay the reset.
const saveLimit = 250 * time.Millisecond

func (r Root) falseReport() string { return r.path("var/lib/ha/false-report.json") }

func (d *Daemon) saveFalseReport(alarm *cluster.Event) {
	saved := make(chan error, 1)
	go func() {
		data, err := json.Marshal(alarm)
		if err == nil {
			err = atomicfile.Write(d.root.falseReport(), data, 0o600)
		}
		saved <- err
	}()
	err := context.DeadlineExceeded
	select {
	case err = <-saved:
	case <-time.After(saveLimit):
	}
	if err != nil {
		d.log.Error("cannot save an alarm for the next boot", "alarm", alarm.Text, "error", err)
	}
}

// raiseFalseReport commits the saved alarm, if there is one.
func (l *coreRun) raiseFalseReport() {
	path := l.d.root.falseReport()
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var alarm cluster.Event
	if err == nil {
		err = json.Unmarshal(data, &alarm)
	}
	if err != nil {
		l.d.log.Error("cannot read the alarm that a fence device has left this host running; check the device, and remove the file", "file", path, "error", err)
		return
	}
	ctx, cancel := l.context()
	defer cancel()
	for {
		changed := l.d.Changed()
		if _, local := l.d.State(); local != nil && local.Quorate && l.d.Request(ctx, event.Request{Commands: []cluster.Command{{Event: &alarm}}}).Err == nil {
			os.Remove(path) // otherwise the next daemon repeats the alarm
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-time.After(time.Second):
		}
	}
}
