package client

import (
	"context"
	"time"
)

// TiebreakerTest is the result of one node's test of a tie-breaker's store.
type TiebreakerTest struct {
	Node     string        `json:"node"`
	Tested   bool          `json:"tested"`             // false: the node could not be asked
	Error    string        `json:"error,omitempty"`    // why it could not be asked, or cannot use the store
	Degraded string        `json:"degraded,omitempty"` // which disk of three fails, and why
	Latency  time.Duration `json:"latency,omitempty"`  // of one read
	// Identity is equal on nodes that use the same set of disks or the same witness token.
	Identity string `json:"identity,omitempty"`
}

// TestTiebreaker has every member test the configured store. The record is not changed.
func (c *Client) TestTiebreaker(ctx context.Context) (tests []TiebreakerTest, err error) {
	err = c.do(ctx, "POST", "/v1/tiebreaker/test", nil, into(&tests))
	return tests, err
}
