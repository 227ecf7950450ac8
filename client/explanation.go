package client

import (
	"context"
	"net/url"
)

// Explanation has the sentences with which 'ha explain' begins.
type Explanation struct {
	Placement  []string `json:"placement"`             // where the service runs, and why there
	OtherNodes []string `json:"other_nodes,omitempty"` // what keeps it from each other node
}

// Explain returns the explanation of a service, or of one of its parts. It needs a daemon of version 0.9.
func (c *Client) Explain(ctx context.Context, resource string) (*Explanation, error) {
	var e Explanation
	return &e, c.get(ctx, "/v1/resources/"+url.PathEscape(resource)+"/explanation", &e)
}
