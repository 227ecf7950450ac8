package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// awaitRolling follows a rolling restart to its end, and prints each node's turn. halted is why the
// restart did not complete.
func awaitRolling(ctx context.Context, out io.Writer, limit time.Duration, id uint64, d *diary) (halted, err error) {
	for last, ended := (client.Restart{}), false; !ended; {
		now := last
		err = waitStatus(ctx, max(limit, last.Limit)+restartMargin, func(s *client.Status) bool {
			i := slices.IndexFunc(s.Restarts, func(x client.Restart) bool { return x.ID == id })
			if ended = i < 0 && s.Index >= id; i >= 0 {
				now = s.Restarts[i]
			}
			return ended || now.Node != last.Node || now.Step != last.Step || now.Waits != last.Waits
		})
		if err != nil {
			return nil, err
		}
		switch {
		case ended:
		case now.Waits != "":
			fmt.Fprintf(out, "waiting: %s\n", now.Waits)
		case now.Step == cluster.RestartWaiting:
		case now.Node != last.Node || last.Step == cluster.RestartWaiting:
			fmt.Fprintf(out, "restarting %s on %s\n", now.Resource, now.Node)
		}
		last = now
	}
	err = connect().Events(ctx, d.from, false, func(e *client.Event) error {
		if e.Details[cluster.RestartEnded] == strconv.FormatUint(id, 10) && e.Details[cluster.RestartFailedIn] != "" {
			halted = errors.New(e.Text)
		}
		if e.Details[cluster.RestartSkipped] == strconv.FormatUint(id, 10) {
			fmt.Fprintln(out, "warning:", e.Text)
		}
		return nil
	})
	return halted, err
}
