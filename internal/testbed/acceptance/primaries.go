package acceptance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

func (r *trial) isPrimary(ctx context.Context, node string) bool {
	return r.attempt(ctx, node, r.IsPrimary) == 0
}

func (r *trial) primaries(ctx context.Context) []string {
	return slices.DeleteFunc(r.lab.Nodes(), func(node string) bool { return !r.isPrimary(ctx, node) })
}

// watchPrimaries fails the test if two hosts are primary at once. They are asked one
// after the other, so the first is asked again: the role may just have changed hands.
func (r *trial) watchPrimaries(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(r.paced(pause / 2)) {
		if found := r.primaries(ctx); len(found) > 1 && r.isPrimary(ctx, found[0]) {
			r.t.Errorf("two primaries at %s: %v", time.Now().Format(time.StampMilli), found)
			return
		}
	}
}

// awaitRedundancy waits until the service can bear a fault, and returns its primary's host.
func (r *trial) awaitRedundancy() (primary string) {
	r.t.Helper()
	ctx := r.t.Context()
	r.await("a primary and a replica that is ready", func() error {
		status, err := r.lab.ClusterStatus(ctx)
		if err != nil {
			return err
		}
		if !r.lab.AllOnline(status) {
			return errors.New("not all nodes are online")
		}
		found := r.primaries(ctx)
		if len(found) != 1 {
			return fmt.Errorf("the primaries are %v", found)
		}
		primary = found[0]
		_, err = shell(ctx, r.lab, primary, r.Redundant)
		return err
	})
	return primary
}
