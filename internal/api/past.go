package api

import (
	"context"
	"net/url"
	"time"

	"linuxha/internal/timeline"
)

// Timeline returns what happened between two moments. With the same one twice it tells where everything was then.
func (c *Client) Timeline(ctx context.Context, from, to time.Time) (*timeline.Timeline, error) {
	query := url.Values{"from": {from.Format(time.RFC3339Nano)}, "to": {to.Format(time.RFC3339Nano)}}
	var t timeline.Timeline
	return &t, c.get(ctx, "/v1/timeline?"+query.Encode(), &t)
}

// Availability returns how much each service has served since a moment.
func (c *Client) Availability(ctx context.Context, from time.Time) (out []timeline.Availability, err error) {
	err = c.get(ctx, "/v1/availability?from="+url.QueryEscape(from.Format(time.RFC3339Nano)), &out)
	return out, err
}
