package postgres

import (
	"testing"
	"time"
)

func TestAPrimaryLacksConfirmationFromTheLastReply(t *testing.T) {
	at := func(n int64) time.Time { return time.Unix(100+n, 0) }
	var c confirmation
	c.follow("", nil, at(0))
	c.follow("", nil, at(60))
	if _, counts := c.lacking(); counts {
		t.Error("a primary that needs no replica lacks one")
	}
	c.follow("ANY 1 (b, c)", nil, at(61))
	if _, counts := c.lacking(); counts {
		t.Error("the time before the set came into force counts")
	}
	c.follow("ANY 1 (b, c)", map[string]time.Time{"b": at(62), "c": at(70)}, at(71))
	if _, counts := c.lacking(); counts {
		t.Error("one silent replica of two counts")
	}
	c.follow("ANY 1 (b, c)", nil, at(76))
	if since, counts := c.lacking(); !counts || !since.Equal(at(71)) {
		t.Errorf("the last reply came at %v, and the lack counts from %v: %t", at(70), since, counts)
	}
}
