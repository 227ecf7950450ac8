package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"syscall"
	"time"
)

// systemSocket is that of the Docker engine which runs as root.
const systemSocket = "/var/run/docker.sock"

// enginePatience is how long the engine may take for a question that it answers from memory.
const enginePatience = 5 * time.Second

// errStopped and errSilent are the two ways in which the engine does not answer. Only a silent one may still
// carry out an earlier request.
var (
	errStopped = errors.New("the Docker engine is not running")
	errSilent  = errors.New("the Docker engine is not responding")
)

// refusal is an answer of the engine that reports an error.
type refusal struct {
	status  int
	Message string
}

func (r refusal) Error() string { return r.Message }

func hasStatus(err error, status int) bool {
	r, isRefusal := errors.AsType[refusal](err)
	return isRefusal && r.status == status
}

func isNotFound(err error) bool { return hasStatus(err, http.StatusNotFound) }

// engine is a client of the Engine API. Its paths name no version, because each engine refuses some of
// those, and the fields that it reads are in all.
type engine struct {
	socket string
	client *http.Client
}

func newEngine(socket string) engine {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
		if errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ECONNREFUSED) {
			return nil, errStopped
		}
		return conn, err
	}
	return engine{socket, &http.Client{Transport: &http.Transport{DialContext: dial, IdleConnTimeout: time.Minute}}}
}

// open returns the body of an answer.
func (e engine) open(ctx context.Context, method, path string, question any) (io.ReadCloser, error) {
	var body bytes.Buffer
	if question != nil {
		if err := json.NewEncoder(&body).Encode(question); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://docker"+path, &body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := e.client.Do(request)
	switch {
	case errors.Is(err, errStopped):
		return nil, errStopped
	case err != nil:
		return nil, errSilent
	case response.StatusCode >= http.StatusBadRequest:
		defer response.Body.Close()
		r := refusal{status: response.StatusCode, Message: response.Status}
		_ = json.NewDecoder(response.Body).Decode(&r) // The status is all that is known then.
		return nil, r
	}
	return response.Body, nil
}

// do sends a request that may take long, and whose answer has no content of interest.
func (e engine) do(ctx context.Context, method, path string, question any) error {
	body, err := e.open(ctx, method, path, question)
	if err != nil {
		return err
	}
	defer body.Close()
	_, _ = io.Copy(io.Discard, body) // This only frees the connection for the next request.
	return nil
}

// get asks a question that the engine answers from memory.
func (e engine) get(ctx context.Context, path string, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	body, err := e.open(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	if err != nil {
		return errSilent
	}
	return json.Unmarshal(text, answer)
}

// filters returns that parameter of a query.
func filters(by map[string][]string) string {
	text, _ := json.Marshal(by) // Strings always encode.
	return "filters=" + url.QueryEscape(string(text))
}

// checkKind fails for an engine whose containers the agent could not control.
func (e engine) checkKind(ctx context.Context) error {
	var info struct {
		SecurityOptions []string
		Swarm           struct{ LocalNodeState string }
	}
	if err := e.get(ctx, "/info", &info); err != nil {
		return err
	}
	switch {
	case slices.Contains(info.SecurityOptions, "name=rootless"):
		return errRootless
	case info.Swarm.LocalNodeState != "" && info.Swarm.LocalNodeState != "inactive":
		return errors.New("the Docker engine is in Swarm mode, which is not supported, because Swarm starts containers by itself")
	}
	return nil
}

var errRootless = errors.New("rootless Docker is not supported; run the project with the system's engine, as root")

// engineEvent is a change of a container or an image.
type engineEvent struct {
	Type, Action string
	Actor        struct {
		ID         string
		Attributes map[string]string // a container's labels, and the signal of a kill
	}
}

// followEvents calls connected, and then take for each event, until the connection or ctx ends. It leaves
// out the commands of health checks, which would wake the daemon three times each.
func (e engine) followEvents(ctx context.Context, connected func(), take func(engineEvent)) {
	actions := []string{
		"create", "start", "kill", "die", "destroy", "rename", "pause", "unpause", "update", "health_status",
		"pull", "load", "import", "tag", "untag", "delete",
	}
	query := filters(map[string][]string{"type": {"container", "image"}, "event": actions})
	body, err := e.open(ctx, http.MethodGet, "/events?"+query, nil)
	if err != nil {
		return
	}
	defer body.Close()
	connected()
	for events := json.NewDecoder(body); ; {
		var x engineEvent
		if events.Decode(&x) != nil {
			return
		}
		take(x)
	}
}
