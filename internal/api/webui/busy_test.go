package webui_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"sync"
	"time"

	"linuxha/internal/testbed/lab/labtest"
)

// throttle stands in front of a node. It refuses one request, and notes when that path is requested next.
type throttle struct {
	node http.Handler

	mu      sync.Mutex
	path    string
	status  int
	refused time.Time
	pause   time.Duration // until the next request
}

// retryAfter is longer than any pause that the web UI would make by itself.
const retryAfter = 3 * time.Second

func (p *throttle) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if status := p.refusal(r.URL.Path); status != 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(retryAfter.Seconds())))
		http.Error(w, "busy", status)
		return
	}
	p.node.ServeHTTP(w, r)
}

func (p *throttle) refusal(path string) (status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case path != p.path:
	case p.refused.IsZero():
		p.refused = time.Now()
		return p.status
	case p.pause == 0:
		p.pause = time.Since(p.refused)
	}
	return 0
}

func (p *throttle) refuseNext(path string, status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.path, p.status, p.refused, p.pause = path, status, time.Time{}, 0
}

func (p *throttle) observedPause() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pause
}

// proxyTo returns a reverse proxy for a node, and the fragment of a URL that signs in there.
func (v visit) proxyTo(node string) (proxy *httputil.ReverseProxy, fragment string) {
	address, err := url.Parse(v.ha(node, "web"))
	must(v.t, err)
	proxy = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: address.Host})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.Transport = &http.Transport{
		DialContext:     func(ctx context.Context, _, to string) (net.Conn, error) { return v.lab.Dial(ctx, to) },
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // the lab's own node
	}
	return proxy, address.Fragment
}

func (v visit) busyNode() {
	proxy, fragment := v.proxyTo("host1")
	front := &throttle{node: proxy}
	server := httptest.NewServer(front)
	defer server.Close()
	v.open(server.URL + "/#" + fragment)
	v.sees("header", "live from host1")

	waited := func(what string) {
		labtest.Eventually(v.t, patience, what+" is repeated", func() bool { return front.observedPause() > 0 })
		if pause := front.observedPause(); pause < retryAfter {
			v.t.Errorf("%s was repeated after %v, despite Retry-After: %v", what, pause, retryAfter)
		}
	}
	front.refuseNext("/v1/news", http.StatusServiceUnavailable)
	waited("the request for news")

	v.press("mail")
	v.press("Maintenance…")
	front.refuseNext("/v1/orders", http.StatusTooManyRequests)
	v.give("Begin maintenance of mail")
	waited("the change")
	v.press("End maintenance…")
	v.give("End maintenance of mail")
}
