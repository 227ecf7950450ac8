package client

import (
	"context"
	"io"
	"net/url"
	"time"
)

// Alerts says who is told of what, and whether that works.
type Alerts struct {
	Recipients []AlertRecipient `json:"recipients"`
	Troubles   []*Notice        `json:"troubles"` // that were told of and are not resolved
	// Services are the last states that the recipients of "services" know.
	Services []*Notice `json:"services,omitempty"`
}

// AlertRecipient is one recipient of one alert.
type AlertRecipient struct {
	ID        string    `json:"id"`
	Alert     string    `json:"alert"`
	Agent     string    `json:"agent"`
	Recipient string    `json:"recipient"` // without secrets
	Select    []string  `json:"select"`
	Enabled   bool      `json:"enabled"`
	Waiting   int       `json:"waiting"` // messages
	Dropped   uint64    `json:"dropped"`
	Sent      time.Time `json:"sent,omitzero"`   // of the last success
	Error     string    `json:"error,omitempty"` // of the last attempt
}

// Alerts returns the recipients of alerts and the open troubles.
func (c *Client) Alerts(ctx context.Context) (*Alerts, error) {
	var v Alerts
	return &v, c.get(ctx, "/v1/alerts", &v)
}

// TestAlert has a message sent to the recipient of that id. Whether it arrived is in the answer's Error.
func (c *Client) TestAlert(ctx context.Context, id string) (*AlertRecipient, error) {
	var v AlertRecipient
	return &v, c.do(ctx, "POST", "/v1/alerts/test?id="+url.QueryEscape(id), nil, into(&v))
}

// Metrics returns the metrics in Prometheus's text format.
func (c *Client) Metrics(ctx context.Context) (text []byte, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerTime, errSilent)
	defer cancel()
	err = c.do(ctx, "GET", "/metrics", nil, func(r io.Reader) (err error) {
		text, err = io.ReadAll(r)
		return err
	})
	return text, err
}
