package webui

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func get(path string, header http.Header) *httptest.ResponseRecorder {
	mux := http.NewServeMux()
	Mount(mux, func(*http.Request) []string { return []string{"https://192.0.2.1:694", "https://[2001:db8::1]:694"} })
	r, w := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
	r.Header = header
	mux.ServeHTTP(w, r)
	return w
}

func TestFilesAreSmallAndCached(t *testing.T) {
	total := 0
	for name, f := range files() {
		path := strings.TrimSuffix(name, "index.html")
		packed := get(path, http.Header{"Accept-Encoding": {"gzip"}})
		total += packed.Body.Len()
		if h := packed.Header(); strings.HasPrefix(h.Get("Content-Type"), ";") || strings.Contains(h.Get("Cache-Control"), "immutable") != strings.HasPrefix(path, "/assets/") {
			t.Errorf("%s: %v", path, h)
		}
		if get(path, nil).Body.String() != string(f.plain) {
			t.Errorf("%s does not come plain to who asks so", path)
		}
		if code := get(path, http.Header{"If-None-Match": {packed.Header().Get("ETag")}}).Code; code != http.StatusNotModified {
			t.Errorf("%s again: %d", path, code)
		}
	}
	if total == 0 || total > 120_000 {
		t.Errorf("the page has %d bytes", total)
	}
	if code := get("/assets/", nil).Code; code != http.StatusNotFound {
		t.Errorf("a directory: %d", code)
	}
}

func TestThePolicyNamesTheNodes(t *testing.T) {
	policy := get("/", nil).Header().Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") || !strings.Contains(policy, "connect-src 'self' https://192.0.2.1:694 https://*:694;") {
		t.Error(policy)
	}
}
