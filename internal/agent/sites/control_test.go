package sites

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
)

func TestAPageIsTriedAgainstAControl(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/api/health":
			for name, values := range r.URL.Query() {
				w.Header()[name] = values
			}
			fmt.Fprint(w, "ok")
		case strings.HasPrefix(r.URL.Path, "/api/"):
			http.NotFound(w, r)
		default:
			fmt.Fprint(w, "a single page")
		}
	}))
	defer server.Close()
	at := netip.MustParseAddrPort(server.Listener.Addr().String())
	for page, want := range map[string]string{
		"/":                                   "true false",
		"/health":                             "true false",
		"/api/health":                         "false false",
		"/api/health?Age=0&X-Varnish=7":       "false false",
		"/api/health?X-Cache=MISS+from+white": "false false",
		"/api/health?Age=3":                   "false true",
		"/api/health?Age=0&X-Varnish=7+5":     "false true",
		"/api/health?X-Cache-Status=HIT":      "false true",
	} {
		u, _ := url.Parse(server.URL + page)
		site := Survey{Virtual: at.Addr(), Control: true, URLs: []*url.URL{u}}.Run(t.Context())[0]
		if got := fmt.Sprint(site.Fallback, site.Cached); got != want {
			t.Errorf("%s: fallback and cached are %s, want %s", page, got, want)
		}
	}
}
