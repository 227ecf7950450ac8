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
