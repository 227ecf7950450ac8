package webui

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"sync"
	"time"
)

// Relay serves the page by plain HTTP on a loopback address, and passes its requests on to the
// nodes. It checks their certificates in the browser's place. It has no right of its own, so other
// users of the machine gain nothing by it.
type Relay struct {
	Nodes []string // their names; the first is the one at which the browser signs in
	// Dial makes a TLS connection to a node.
	Dial func(ctx context.Context, node string) (net.Conn, error)
	// Opened, if set, is called when a browser has signed in.
	Opened func()

	sessions sync.Map // the values of Authorization that nodes have accepted
}

// Serve answers until ctx ends. Then it ends the sessions that it has carried: an open page
// would hand its token to whichever program gets this port next.
func (r *Relay) Serve(ctx context.Context, l net.Listener) error {
	transport := &http.Transport{
		ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: 3 * time.Second, PingTimeout: 5 * time.Second},
		DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			node, _, _ := net.SplitHostPort(address)
			return r.Dial(ctx, node)
		},
	}
	defer transport.CloseIdleConnections()
	mux := http.NewServeMux()
	Mount(mux, func(*http.Request) []string { return nil })
	mux.Handle("/v1/", r.to(r.Nodes[0], transport))
	for _, node := range r.Nodes {
		mux.Handle("/via/"+node+"/v1/", http.StripPrefix("/via/"+node, r.to(node, transport)))
	}
	server := &http.Server{Handler: http.NewCrossOriginProtection().Handler(mux), ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() {
		r.signOut(transport)
		server.Close()
	})()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (r *Relay) to(node string, transport http.RoundTripper) http.Handler {
	return &httputil.ReverseProxy{
		Transport: transport, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(p *httputil.ProxyRequest) { p.Out.URL.Scheme, p.Out.URL.Host = "https", node },
		ModifyResponse: func(answer *http.Response) error {
			if answer.StatusCode == http.StatusOK && answer.Request.URL.Path == "/v1/news" {
				if _, known := r.sessions.Swap(answer.Request.Header.Get("Authorization"), true); !known && r.Opened != nil {
					r.Opened()
				}
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
	}
}

// signOut asks all nodes at once, since some may be gone.
func (r *Relay) signOut(transport http.RoundTripper) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	var asking sync.WaitGroup
	for session := range r.sessions.Range {
		for _, node := range r.Nodes {
			asking.Go(func() {
				request, err := http.NewRequestWithContext(ctx, http.MethodDelete, "https://"+node+"/v1/session", nil)
				if err != nil {
					return
				}
				request.Header.Set("Authorization", session.(string))
				if answer, err := transport.RoundTrip(request); err == nil {
					answer.Body.Close()
				}
			})
		}
	}
	asking.Wait()
}
