package httpstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"

	"linuxha/internal/driver/register"
)

// Check tries both conditions on a scratch record, in tiebreaker.CheckRequests requests. The
// record has a random name, because both nodes may check at once.
func (r *Register) Check(ctx context.Context, name string) error {
	scratch := name + register.ScratchMark + rand.Text()
	if _, _, err := r.Read(ctx, scratch); err != nil {
		return err
	}
	failed := r.tryConditions(ctx, scratch)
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
