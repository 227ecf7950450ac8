package api

import (
	"compress/gzip"
	"net"
	"net/http"
	"path"
	"strings"

	"linuxha/client"
)

// forBrowsers lets the page of one node go on with another, and refuses changes that any other
// page sends. A session's token is no cookie: a request that has it was made by who knows it.
// A certificate, though, a browser shows by itself, whichever page makes the request.
func forBrowsers(next http.Handler) http.Handler {
	protected := http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		switch {
		case r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "": // a preflight
			h.Set("Access-Control-Allow-Origin", "*") // which browsers never accept for requests with a certificate
			h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type")
			h.Set("Access-Control-Allow-Methods", "GET, POST, DELETE")
			h.Set("Access-Control-Max-Age", "7200")
			w.WriteHeader(http.StatusNoContent)
		case strings.HasPrefix(bearer(r), sessionPrefix):
			h.Set("Access-Control-Allow-Origin", "*")
			h.Set("Access-Control-Expose-Headers", "Retry-After")
			next.ServeHTTP(w, r)
		default:
			protected.ServeHTTP(w, r)
		}
	})
}

// forLoadBalancers keeps a health check from passing by accident: HAProxy asks with OPTIONS by
// default, and counts every 2xx and 3xx as healthy.
func forLoadBalancers(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p := r.URL.EscapedPath(); strings.Contains(p, "/v1/") && p != path.Clean(p) { // ServeMux would redirect it
			http.NotFound(w, r)
			return
		}
		if r.Method == http.MethodOptions {
			r = r.Clone(r.Context())
			r.Method = http.MethodGet
		}
		next.ServeHTTP(w, r)
	})
}

// wantsGzip tells whether a request comes from the web UI, and accepts compressed answers.
func wantsGzip(r *http.Request) bool {
	return strings.HasPrefix(bearer(r), sessionPrefix) && strings.Contains(r.Header.Get("Accept-Encoding"), "gzip")
}

// slowLine is the way to a browser. Long answers are compressed for it.
type slowLine struct{ http.ResponseWriter }

func (l slowLine) Unwrap() http.ResponseWriter { return l.ResponseWriter }

// send writes a whole answer.
func send(w http.ResponseWriter, code int, body []byte) {
	if d, is := w.(discreet); is {
		w = d.ResponseWriter
	}
	const onePacket = 1400
	if _, is := w.(slowLine); !is || len(body) < onePacket {
		w.WriteHeader(code)
		w.Write(body)
		return
	}
	w.Header().Set("Content-Encoding", "gzip")
	w.WriteHeader(code)
	packed := gzip.NewWriter(w)
	packed.Write(body)
	packed.Close()
}

// origins lists them for all members. Who has reached alpha as alpha.example.org is offered
// beta.example.org first: an administrator's own certificates are for such names.
func (s *server) origins(r *http.Request) (out []client.Origin) {
	state, local := s.State()
	asked, _, _ := net.SplitHostPort(r.Host)
	domain, byName := strings.CutPrefix(asked, strings.ToLower(local.Node))
	byName = byName && (domain == "" || domain[0] == '.') && strings.Trim(domain, "abcdefghijklmnopqrstuvwxyz0123456789.-") == ""
	for i := range state.Members {
		m := &state.Members[i]
		for k, link := range m.Links {
			if _, port, _ := net.SplitHostPort(client.WithPort(link)); byName && k == 0 {
				out = append(out, client.Origin{Node: m.Name, URL: "https://" + strings.ToLower(m.Name) + domain + ":" + port})
			}
			out = append(out, client.Origin{Node: m.Name, URL: "https://" + client.WithPort(link)})
		}
	}
	return out
}

func (s *server) originURLs(r *http.Request) (urls []string) {
	for _, o := range s.origins(r) {
		urls = append(urls, o.URL)
	}
	return urls
}
