package client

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
)

// SocketPath is where the daemon of the host listens; root is "" for the real
// one, else the directory that all fixed paths are moved below.
func SocketPath(root string) string { return filepath.Join("/", root, "run/ha/ha.sock") }

// ExitNote is the file in which the daemon of a socket explains that a disk fault has ended it.
func ExitNote(socket string) string { return filepath.Join(filepath.Dir(socket), "exit-reason") }

// RestartNote is the file that exists from just before a restarting daemon closes its socket until
// its successor is ready.
func RestartNote(socket string) string { return filepath.Join(filepath.Dir(socket), "restarting") }

// Client talks to one daemon.
type Client struct {
	http   http.Client
	socket string // "": over the network
	base   string
	token  string
	person string
	agent  bool
}

// ForHeader names the person for whom root acts.
const ForHeader = "Ha-For"

// For has the changes of a client that runs as root logged under a person's name.
func (c *Client) For(person string) *Client {
	c.person = url.PathEscape(person)
	return c
}

// AgentHeader marks the requests of a resource agent.
const AgentHeader = "Ha-Agent"

// AsAgent has the client's changes limited together with those of resource agents, and apart
// from those of administrators.
func (c *Client) AsAgent() *Client {
	c.agent = true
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

// MaxBody bounds what a client may send, in bytes.
const MaxBody = 16 << 20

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
		resp, err := c.sendAcrossRestart(ctx, method, path, data)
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

const (
	// restartTime is for how long after the end of a restarting daemon its successor is expected.
	restartTime  = 3 * time.Second
	restartPause = 20 * time.Millisecond
)

// restarting reports whether the local daemon has just announced a successor.
func (c *Client) restarting() bool {
	if c.socket == "" {
		return false
	}
	note, err := os.Stat(RestartNote(c.socket))
	return err == nil && time.Since(note.ModTime()).Abs() < restartTime
}

// sendAcrossRestart repeats a request that fails while the local daemon restarts, except a change
// that may have reached the daemon.
func (c *Client) sendAcrossRestart(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	for {
		announced := c.restarting() // the successor may remove the note right after the attempt has failed
		resp, err := c.send(ctx, method, path, body)
		if err == nil {
			return resp, nil
		}
		if method != http.MethodGet && !nobodyListens(err) || !announced && !c.restarting() {
			return nil, c.explain(err)
		}
		select {
		case <-time.After(restartPause):
		case <-ctx.Done():
			return nil, c.explain(err)
		}
	}
}

func nobodyListens(err error) bool {
	return errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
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
		req.Header.Set(ForHeader, c.person)
	}
	if c.agent {
		req.Header.Set(AgentHeader, "1")
	}
	if IsRestoring(ctx) {
		req.Header.Set(RestoreHeader, "1")
	}
	return c.http.Do(req)
}

// ErrNoRoute is the error for a request that the daemon's version does not know.
var ErrNoRoute = errors.New("the daemon answered 404 Not Found: it may run an older version of ha")

// refusalIn reads and closes an answer that is not a success.
func refusalIn(resp *http.Response) error {
	defer resp.Body.Close()
	var a Answer
	data, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	switch refused := json.Unmarshal(data, &a) == nil && a.Error != nil; {
	case (!refused || a.Error.Kind == RefusedNoRoute) && resp.StatusCode == http.StatusNotFound:
		return ErrNoRoute
	case !refused:
		return fmt.Errorf("the daemon answered %s", resp.Status)
	case len(a.Problems) > 0:
		return &Invalid{a.Error, a.Problems}
	}
	return a.Error
}

// answerTime is how long a daemon may take for what it only has to look up: longer
// than one that has just started waits for its first state.
var answerTime = 20 * time.Second

var errSilent = errors.New("the local daemon is not responding (hung or overloaded); check 'journalctl -u ha', and run 'ha status' on another node")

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
	case nobodyListens(err):
		if note, _ := os.ReadFile(ExitNote(c.socket)); len(note) > 0 {
			return fmt.Errorf("no daemon is running here: %s; repair that disk, and run 'ha status' on another node", bytes.TrimSpace(note))
		}
		return fmt.Errorf("no daemon is running here (%s); start it with 'systemctl start ha' or 'ha daemon', or create a cluster with 'ha init'", c.socket)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("permission denied for the daemon's socket (%s); run this as root", c.socket)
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
