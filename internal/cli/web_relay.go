package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/api/webui"
	"linuxha/internal/testbed/lab"
)

// relayPort is fixed, so that ssh can be told to forward it before the relay runs.
const relayPort = 6940

// labEntrance has a node of a lab make the code.
func labEntrance(ctx context.Context, name string, asked client.SignIn) (*entrance, error) {
	l, err := lab.Open(name)
	if err != nil {
		return nil, err
	}
	said := ""
	for _, node := range l.Nodes() {
		e := &entrance{remote: client.Remote{Authority: l.HostDir(node, "etc-ha", "authority.crt"), Dial: l.Dial}}
		stdout, stderr, err := l.Output(ctx, node, "ha", "web", "--json", "--role", string(asked.Role), "--for", cmp.Or(asked.For, api.SessionTime).String())
		if err != nil {
			said = cmp.Or(strings.TrimSpace(strings.TrimPrefix(stderr, "ha: ")), err.Error())
			continue
		}
		if e.nodes, err = labNodes(ctx, l, node); err != nil {
			said = err.Error()
			continue
		}
		return e, json.Unmarshal([]byte(stdout), &e.Code)
	}
	return nil, fmt.Errorf("cannot sign in to any node of lab %s: %s", name, said)
}

// labNodes asks a host for the nodes of its cluster, whose names need not be those of the hosts.
func labNodes(ctx context.Context, l *lab.Lab, host string) ([]client.Node, error) {
	stdout, stderr, err := l.Output(ctx, host, "ha", "status", "--json")
	if err != nil {
		return nil, fmt.Errorf("read the status of %s: %w: %s", host, err, strings.TrimSpace(stderr))
	}
	var status client.Status
	err = json.Unmarshal([]byte(stdout), &status)
	return status.Nodes, err
}

// listen takes a port on the loopback address only: what passes there is not encrypted.
func (e *entrance) listen(port uint16) (net.Listener, error) {
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, fmt.Errorf("%w; choose another port with --port, or any with --port 0", err)
	}
	e.setOrigin("http://" + l.Addr().String())
	return l, nil
}

func (e *entrance) relay() *webui.Relay {
	r := &webui.Relay{Nodes: []string{e.Node}}
	r.Dial = func(ctx context.Context, node string) (net.Conn, error) { return e.connect(ctx, e.addresses(node)...) }
	for _, n := range e.nodes {
		if n.Name != e.Node {
			r.Nodes = append(r.Nodes, n.Name)
		}
	}
	return r
}

func explainRelay(w io.Writer, l net.Listener) {
	if os.Getenv("SSH_CONNECTION") != "" {
		fmt.Fprintf(w, "Forward the port with ssh: -L %d:%s\n", l.Addr().(*net.TCPAddr).Port, l.Addr())
	}
	fmt.Fprintln(w, "The web UI is served until you press Ctrl-C, which also signs you out.")
}

// showLab relays the page of a lab until ctx ends, and returns when somebody has opened it.
func showLab(ctx context.Context, name string, w io.Writer) error {
	e, err := labEntrance(ctx, name, client.SignIn{})
	if err != nil {
		return err
	}
	l, err := e.listen(relayPort)
	if err != nil {
		if l, err = e.listen(0); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "\nOpen this URL to start the failures:\n\n  %s\n\n", e.URL)
	explainRelay(w, l)
	r, ended := e.relay(), make(chan error, 2)
	r.Opened = sync.OnceFunc(func() { ended <- nil })
	go func() { ended <- cmp.Or(r.Serve(ctx, l), ctx.Err()) }()
	return <-ended
}
