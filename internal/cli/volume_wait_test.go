package cli

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
)

func TestAVolumeCommandWaitsOnlyForAResync(t *testing.T) {
	s := &client.Status{Problems: []client.Warning{
		{Object: "other", Text: "other is down"},
		{Object: "beta", Text: "beta is offline", Hint: "start it"},
	}}
	for _, tt := range []struct {
		spare client.VolumeCopy
		want  time.Duration // 0: for ever
	}{
		{client.VolumeCopy{State: client.VolumeCopySynchronising}, 0},
		{client.VolumeCopy{State: client.VolumeCopySynchronising, Fault: client.VolumeDiskHangs}, faultPatience},
		{client.VolumeCopy{State: client.VolumeCopyStale, Fault: client.VolumeUnprepared}, faultPatience},
		{client.VolumeCopy{State: client.VolumeCopyStale}, idlePatience},
	} {
		synctest.Test(t, func(t *testing.T) {
			tt.spare.Node = "beta"
			v := client.Volume{ID: "data", Copies: []client.VolumeCopy{{Node: "alpha", State: client.VolumeCopyCurrent}, tt.spare}}
			began, reasons := time.Now(), make(chan error, 1)
			holdups := holdupTimer{giveUp: func(reason error) { reasons <- reason }}
			// A holdup that ends in time is forgotten, and a repeated status prolongs none.
			holdups.note(volumeHoldup{time.Second, errors.New("an earlier holdup")})
			holdups.note(holdupOf(s, v))
			time.Sleep(10 * time.Second)
			holdups.note(holdupOf(s, v))
			select {
			case reason := <-reasons:
				if time.Since(began) != tt.want || reason.Error() != "beta is offline; start it" {
					t.Errorf("%+v: it ends after %v with %q", tt.spare, time.Since(began), reason)
				}
			case <-time.After(time.Hour):
				if tt.want != 0 {
					t.Errorf("%+v: it still waits", tt.spare)
				}
			}
		})
	}
}

func TestAFaultThatComesAndGoesEndsAVolumeCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, ended := time.Now(), make(chan time.Duration, 1)
		holdups := holdupTimer{giveUp: func(error) { ended <- time.Since(began) }}
		const step = 21 * time.Second
		cycle := []time.Duration{faultPatience, idlePatience, 0}
		for i := 0; len(ended) == 0 && i < 100; i++ {
			holdups.note(volumeHoldup{patience: cycle[i%len(cycle)]})
			time.Sleep(step)
		}
		if len(ended) == 0 {
			t.Fatal("it still waits")
		}
		// The seven resyncs do not count.
		if got, want := <-ended, idlePatience+7*step; got != want {
			t.Errorf("it ends after %v, want %v", got, want)
		}
	})
}
