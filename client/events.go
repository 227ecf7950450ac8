package client

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// Gap is the kind of the event that stands for those which were asked for and are not kept any more.
const Gap = "gap"

// Events calls take for each event numbered from on; with follow it goes on.
func (c *Client) Events(ctx context.Context, from uint64, follow bool, take func(*Event) error) error {
	path := "/v1/events?from=" + strconv.FormatUint(from, 10)
	if follow {
		path += "&follow=1"
	}
	return c.do(ctx, "GET", path, nil, lines(take))
}

// Seen is what a client knows already.
type Seen struct {
	Status string `json:"status,omitempty"` // a digest
	Event  uint64 `json:"event,omitempty"`  // the number of the last one
}

// News is what it does not know yet.
type News struct {
	Time time.Time `json:"time"`
	Seen Seen      `json:"seen"` // for the next question
	// The rest is left out while the status is the same.
	Status  *Status  `json:"status,omitempty"`
	Events  []Event  `json:"events,omitempty"`
	Caller  *Caller  `json:"caller,omitempty"`
	Origins []Origin `json:"origins,omitempty"`
}

// Origin is where a browser may reach a node.
type Origin struct {
	Node string `json:"node"`
	URL  string `json:"url"`
}

// Timeline returns what happened between two moments. With the same one twice it tells where everything was then.
func (c *Client) Timeline(ctx context.Context, from, to time.Time) (*Timeline, error) {
	return c.timeline(ctx, from, to, url.Values{})
}

// NamedTimeline is Timeline with each NamedService in place of its resources.
func (c *Client) NamedTimeline(ctx context.Context, from, to time.Time) (*Timeline, error) {
	return c.timeline(ctx, from, to, url.Values{"named": {"1"}})
}

func (c *Client) timeline(ctx context.Context, from, to time.Time, query url.Values) (*Timeline, error) {
	query.Set("from", from.Format(time.RFC3339Nano))
	query.Set("to", to.Format(time.RFC3339Nano))
	var t Timeline
	return &t, c.get(ctx, "/v1/timeline?"+query.Encode(), &t)
}

// Availability returns how much each service has served since a moment.
func (c *Client) Availability(ctx context.Context, from time.Time) (out []Availability, err error) {
	return c.availability(ctx, from, url.Values{})
}

// NamedAvailability is Availability with each NamedService in place of its resources.
func (c *Client) NamedAvailability(ctx context.Context, from time.Time) ([]Availability, error) {
	return c.availability(ctx, from, url.Values{"named": {"1"}})
}

func (c *Client) availability(ctx context.Context, from time.Time, query url.Values) (out []Availability, err error) {
	query.Set("from", from.Format(time.RFC3339Nano))
	err = c.get(ctx, "/v1/availability?"+query.Encode(), &out)
	return out, err
}
