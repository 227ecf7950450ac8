package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/view/status"
)

// A resync may take hours. A command waits for that, but not for a volume that needs the administrator.
const (
	// faultPatience lets the cluster retry a copy that has a fault, and clear the faults of a former disk.
	faultPatience = 30 * time.Second
	// idlePatience is how long a command waits while no resync runs, in all. It allows for a fencing and a boot.
	idlePatience = 5 * time.Minute
)

// volumeHoldup is why a volume is getting no nearer to what a command waits for.
type volumeHoldup struct {
	patience time.Duration // 0 if a resync runs
	reason   error
}

func holdupOf(s *client.Status, v client.Volume) volumeHoldup {
	hasFault := func(c client.VolumeCopy) bool { return c.Fault != "" }
	isSynchronising := func(c client.VolumeCopy) bool { return c.State == client.VolumeCopySynchronising }
	switch {
	case slices.ContainsFunc(v.Copies, hasFault):
		return volumeHoldup{faultPatience, volumeProblem(s, v)}
	case !slices.ContainsFunc(v.Copies, isSynchronising):
		return volumeHoldup{idlePatience, volumeProblem(s, v)}
	}
	return volumeHoldup{}
}

// volumeProblem returns the most urgent problem of a volume, or else of one of its nodes.
func volumeProblem(s *client.Status, v client.Volume) error {
	objects := []string{v.ID}
	for _, c := range v.Copies {
		objects = append(objects, c.Node)
	}
	for _, object := range objects {
		for _, p := range s.Problems {
			if p.Object == object {
				return fmt.Errorf("%s; %s", p.Text, cmp.Or(p.Hint, "see 'ha status'"))
			}
		}
	}
	return errors.New(status.VolumeText(v) + "; see 'ha status'")
}

// holdupTimer gives up when a holdup has outlasted its patience, although no new status may arrive.
type holdupTimer struct {
	giveUp   func(reason error)
	timer    *time.Timer
	patience time.Duration
	since    time.Time
	// spent is the time of the earlier holdups. Without it, a fault that comes and goes would never end the wait.
	spent time.Duration
}

func (t *holdupTimer) note(h volumeHoldup) {
	t.stop()
	if h.patience != t.patience {
		if t.patience > 0 {
			t.spent += time.Since(t.since)
		}
		t.patience, t.since = h.patience, time.Now()
	}
	if h.patience > 0 {
		patience := min(h.patience, idlePatience-t.spent)
		t.timer = time.AfterFunc(patience-time.Since(t.since), func() { t.giveUp(h.reason) })
	}
}

func (t *holdupTimer) stop() {
	if t.timer != nil {
		t.timer.Stop()
	}
}

// awaitVolume ignores a status whose index is lower than the given one.
func awaitVolume(ctx context.Context, out io.Writer, id string, limit time.Duration, index uint64, wanted func(client.Volume) bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	holdups := holdupTimer{giveUp: cancel}
	defer holdups.stop()

	var shown string
	var shownAt time.Time
	var failure error
	err := waitStatus(ctx, limit, func(s *client.Status) bool {
		if s.Index < index {
			return false
		}
		v := status.Volume(s, id)
		if v == nil {
			failure = errRemoved
			return true
		}
		holdups.note(holdupOf(s, *v))
		text, done := status.VolumeText(*v), wanted(*v)
		if done || text != shown && time.Since(shownAt) >= progressInterval {
			fmt.Fprintf(out, "volume %s: %s\n", id, text)
			shown, shownAt = text, time.Now()
		}
		return done
	})
	if err = cmp.Or(err, failure); err != nil {
		return fmt.Errorf("wait for volume %s: %w", id, err)
	}
	return nil
}
