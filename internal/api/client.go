package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// SocketPath is where the daemon of the host listens; root is "" for the real
// one, else the directory that all fixed paths are moved below.
func SocketPath(root string) string { return filepath.Join("/", root, "run/ha/ha.sock") }

// Client talks to one daemon.
type Client struct {
	http   http.Client
	socket string // "": over the network
	base   string
	token  string
	person string
}

// forHeader names the person for whom root acts.
const forHeader = "Ha-For"

// For has the changes of a client that runs as root logged under a person's name.
func (c *Client) For(person string) *Client {
	c.person = url.PathEscape(person)
	return c
}

// NewClient returns a client of the daemon at the unix socket.
func NewClient(socket string) *Client {
	c := &Client{socket: socket, base: "http://ha"}
	c.http.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, "unix", socket)
	}}
	return c
}

// busyTime is for how long a client repeats a request that the daemon is too busy to start.
const busyTime = time.Minute

// do sends a request and hands the body of a good answer to read.
func (c *Client) do(ctx context.Context, method, path string, body any, read func(io.Reader) error) (err error) {
	var data []byte
	if body != nil {
		if data, err = json.Marshal(body); err != nil {
			return fmt.Errorf("encode request: %w", err)
		}
	}
	var refused error // the last answer, if it was "busy"
	for end := time.Now().Add(busyTime); ; {
		resp, err := c.send(ctx, method, path, data)
		switch {
		case err != nil && ctx.Err() != nil && refused != nil && method == http.MethodGet:
			return refused // a change, though, may have begun
		case err != nil:
			return err
		case resp.StatusCode == http.StatusOK:
			defer resp.Body.Close()
			return read(resp.Body)
		}
		refused = refusalIn(resp)
		seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
		pause := time.Duration(max(seconds, 1))*time.Second + rand.N(time.Second/2) // so that clients do not return together
		if resp.StatusCode != http.StatusTooManyRequests || time.Until(end) < pause {
			return refused
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return refused
		}
	}
}

func (c *Client) send(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if c.person != "" {
		req.Header.Set(forHeader, c.person)
	}
	if restores(ctx) {
		req.Header.Set(restoreHeader, "1")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.explain(err)
	}
	return resp, nil
}

// refusalIn reads and closes an answer that is not a success.
func refusalIn(resp *http.Response) error {
	defer resp.Body.Close()
	var a Answer
	data, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	switch {
	case json.Unmarshal(data, &a) != nil || a.Error == nil:
		return fmt.Errorf("the daemon answered %s", resp.Status)
	case len(a.Problems) > 0:
		return &Invalid{a.Error, a.Problems}
	}
	return a.Error
}

// answerTime is how long a daemon may take for what it only has to look up: longer
// than one that has just started waits for its first state.
var answerTime = 2 * stateTime

var errSilent = errors.New("the daemon here does not answer: it stands still, or its host has no time for it; look at its process and its log, and at the cluster from another node")

// get reads one answer.
func (c *Client) get(ctx context.Context, path string, v any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, answerTime, errSilent)
	defer cancel()
	err := c.do(ctx, "GET", path, nil, into(v))
	if _, refused := errors.AsType[*Refusal](err); err != nil && !refused && context.Cause(ctx) == errSilent {
		return errSilent
	}
	return err
}

// explain turns a failed connection into what to do about it.
func (c *Client) explain(err error) error {
	switch {
	case c.socket == "":
		return errors.Unwrap(err) // the URL around it names no real host
	case errors.Is(err, os.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("no daemon is running here (%s); start it with 'systemctl start ha' or 'ha daemon', or make a cluster with 'ha init'", c.socket)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("you may not talk to the daemon (%s); become root", c.socket)
	}
	return err
}

func into(v any) func(io.Reader) error {
	return func(r io.Reader) error { return json.NewDecoder(r).Decode(v) }
}

// lines hands each line of a followed answer to take, until it ends.
func lines[T any](take func(*T) error) func(io.Reader) error {
	return func(r io.Reader) error {
		in := bufio.NewScanner(r)
		in.Buffer(nil, MaxBody)
		for in.Scan() {
			v := new(T)
			if err := json.Unmarshal(in.Bytes(), v); err != nil {
				return fmt.Errorf("read the daemon's answer: %w", err)
			}
			if err := take(v); err != nil {
				return err
			}
		}
		return in.Err()
	}
}

// Status returns the cluster as the daemon sees it.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	var s Status
	return &s, c.get(ctx, "/v1/status", &s)
}

// WatchStatus calls take now and whenever something changed, until take fails
// or ctx ends.
func (c *Client) WatchStatus(ctx context.Context, take func(*Status) error) error {
	return c.do(ctx, "GET", "/v1/status?watch=1", nil, lines(take))
}

// Events calls take for each event numbered from on; with follow it goes on.
func (c *Client) Events(ctx context.Context, from uint64, follow bool, take func(*cluster.Event) error) error {
	path := "/v1/events?from=" + strconv.FormatUint(from, 10)
	if follow {
		path += "&follow=1"
	}
	return c.do(ctx, "GET", path, nil, lines(take))
}

// State returns the whole replicated state.
func (c *Client) State(ctx context.Context) (*cluster.State, error) {
	var s cluster.State
	return &s, c.get(ctx, "/v1/state", &s)
}

// Config returns the running configuration.
func (c *Client) Config(ctx context.Context) (*ConfigView, error) {
	var v ConfigView
	return &v, c.get(ctx, "/v1/config", &v)
}

// Plan asks what cfg would change.
func (c *Client) Plan(ctx context.Context, cfg *cluster.Config) (*Plan, error) {
	var p Plan
	return &p, c.do(ctx, "POST", "/v1/plan", cfg, into(&p))
}

// Request has something done, and returns the log index at which it was.
func (c *Client) Request(ctx context.Context, r event.Request) (uint64, error) {
	var a Answer
	err := c.do(ctx, "POST", "/v1/request", r, into(&a))
	return a.Index, err
}

// ForceQuorum makes the answering node the only voter, and tells who is left out and what
// may be lost with them. With ask it only tells.
func (c *Client) ForceQuorum(ctx context.Context, by string, ask bool) (off []string, lost string, err error) {
	var a Answer
	err = c.do(ctx, "POST", "/v1/request", event.Request{By: by, ForceQuorum: true, Ask: ask}, into(&a))
	return a.Off, a.Lost, err
}
