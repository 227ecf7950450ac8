package client

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// The default and the greatest number of lines of each log.
const (
	DefaultLogLines = 50
	MaxLogLines     = 10000
)

// LogRequest selects the logs of a resource, group or clone.
type LogRequest struct {
	Resource string
	Node     string // "": the nodes where it runs, or last ran
	Lines    int    // how many of the last lines of each log
	Follow   bool
}

// LogEntry is a line of a log, or a message about one.
type LogEntry struct {
	Kind     LogKind `json:"kind"`
	Resource string  `json:"resource"` // a primitive, or an instance of a unique clone
	Node     string  `json:"node,omitempty"`
	Text     string  `json:"text"` // without control characters other than tabs
}

// LogKind is what a LogEntry is.
type LogKind string

// The kinds of entries.
const (
	LogLine   LogKind = "line"
	LogNotice LogKind = "notice" // which log follows, that the resource has stopped, or that lines were skipped
	LogError  LogKind = "error"  // a log cannot be read
)

// Logs calls take for each entry. It needs the admin role.
func (c *Client) Logs(ctx context.Context, r LogRequest, take func(*LogEntry) error) error {
	query := url.Values{"lines": {strconv.Itoa(r.Lines)}}
	if r.Node != "" {
		query.Set("node", r.Node)
	}
	if r.Follow {
		query.Set("follow", "1")
	}
	return c.do(ctx, "GET", "/v1/resources/"+url.PathEscape(r.Resource)+"/logs?"+query.Encode(), nil, lines(take))
}

// LogQuestion asks a node for a part of its log of one resource.
type LogQuestion struct {
	Resource string        `json:"resource"`
	Lines    int           `json:"lines"`            // at most this many, the last ones
	After    string        `json:"after,omitempty"`  // the cursor of the previous answer
	Within   time.Duration `json:"within,omitempty"` // without a cursor: omit what is known to be older
	Follow   bool          `json:"follow,omitempty"` // a line that is still being written can wait
}

// LogPart answers a LogQuestion.
type LogPart struct {
	Source  string   `json:"source"` // the file or the unit
	Lines   []string `json:"lines,omitempty"`
	Cursor  string   `json:"cursor"`
	Missing bool     `json:"missing,omitempty"` // there is no such log
	Skipped bool     `json:"skipped,omitempty"` // requested lines before these were left out, or rotated away
}
