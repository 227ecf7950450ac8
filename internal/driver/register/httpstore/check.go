package httpstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/driver/register"
)

// Check tries both conditions on a scratch record, first one write at a time and then in a race.
// The record has a random name, because both nodes may check at once.
func (r *Register) Check(ctx context.Context, name string) error {
	scratch := name + register.ScratchMark + rand.Text()
	if _, _, err := r.Read(ctx, scratch); err != nil {
		return err
	}
	failed := r.tryConditions(ctx, scratch)
	if _, foreign := r.protocol.(s3); foreign && failed == nil {
		failed = r.tryRaces(ctx, scratch)
	}
	if _, err := r.call(ctx, http.MethodDelete, scratch, http.Header{}, nil); err != nil {
		return cmp.Or(failed, fmt.Errorf("delete the test record: %w", err))
	}
	return failed
}

func (r *Register) tryConditions(ctx context.Context, name string) error {
	mustLose := func(version, what string) error {
		switch err := r.Swap(ctx, name, version, []byte(what)); {
		case err == nil:
			return fmt.Errorf("the server ignores %s, so both nodes could win; upgrade it or use another store", what)
		case !errors.Is(err, register.ErrConflict):
			return err
		}
		return nil
	}
	// mustWin returns the new version.
	mustWin := func(version, text string) (string, error) {
		switch err := r.Swap(ctx, name, version, []byte(text)); {
		case errors.Is(err, register.ErrConflict):
			return "", errors.New("the server rejects a conditional write that must succeed; upgrade it or use another store")
		case err != nil:
			return "", err
		}
		data, version, err := r.Read(ctx, name)
		if err == nil && string(data) != text {
			err = errors.New("the server does not return what was just written; connect to it without a cache, or use another store")
		}
		return version, err
	}
	const someETag = "0123456789abcdef0123456789abcdef"
	if err := mustLose(someETag, "If-Match on a missing object"); err != nil {
		return err
	}
	version, err := mustWin("", "first")
	if err != nil {
		return err
	}
	if err := mustLose("", "If-None-Match"); err != nil {
		return err
	}
	if _, err := mustWin(version, "second"); err != nil {
		return err
	}
	return mustLose(version, "If-Match")
}

// A server that tests the condition and then writes without a lock passes every sequential test.
const (
	racers   = 4
	races    = 20
	raceTime = 2 * time.Second
)

// ErrTwoWinners is the result of a race that proves the server unsafe. The next race may not show it.
var ErrTwoWinners = errors.New("the server accepts simultaneous writes with the same If-Match, so both nodes could win; upgrade it (SeaweedFS: to 4.18 or later) or use another store")

// tryRaces fails if simultaneous swaps of one version have several winners. It ends early on a
// slow server. That fits into tiebreaker.CheckRequests, because a usable server answers the other
// requests in half of that time.
func (r *Register) tryRaces(ctx context.Context, name string) error {
	end, decided := time.Now().Add(min(r.timeout, raceTime)), false
	for race := 0; race < races && time.Now().Before(end); race++ {
		_, version, err := r.Read(ctx, name)
		if err != nil {
			return err
		}
		var winners atomic.Int32
		var all sync.WaitGroup
		for racer := range racers {
			all.Go(func() {
				// A server may also throttle the losers, or let them wait for a lock.
				if r.Swap(ctx, name, version, fmt.Appendf(nil, "race %d, writer %d", race, racer)) == nil {
					winners.Add(1)
				}
			})
		}
		if all.Wait(); winners.Load() > 1 {
			return ErrTwoWinners
		}
		decided = decided || winners.Load() == 1
	}
	if !decided {
		return errors.New("the server accepts none of several simultaneous writes; check its load and its rate limits")
	}
	return nil
}
